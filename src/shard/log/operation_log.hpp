// SPDX-License-Identifier: Apache-2.0
// A shard's operations in order, stored as rows of the log column family. A record is applied
// either in the batch that appends it (with a single replica) or later, once it is committed.
// Usage: append() records to a batch and write it. Then call publish(), or discard() on failure.
// Thread safety: one writer modifies the log, and any thread may read it.
// Ownership: borrows the store and the clock.
// Errors: kChecksum and kFormat for corrupt records, and kNotFound for compacted ones.
// Invariants: sequence numbers have no gaps, and epochs never decrease. The last applied record is
// never compacted. The epoch history and the operation ids survive compaction.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <vector>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/storage/kv_store.hpp>

#include "shard/log/log_record.hpp"
#include "shard/log/recent_operations.hpp"

namespace qdrantd::shard {

using EpochStart = replication::EpochStart;

/// Summarizes the records up to `through`, so that opening need not read them. Their operation ids
/// are stored in separate rows.
struct LogSummary {
    /// The cumulative size of the log at one record.
    struct SizeSample {
        OpSeq seq;
        std::uint64_t bytes_until = 0;  // of records up to and including seq
        bool operator==(const SizeSample&) const = default;
    };
    std::uint64_t identity = 0;  // of the shard
    OpSeq through;
    std::vector<SizeSample> sizes;
    WriteTime latest = {};  // the highest time ever logged
    bool operator==(const LogSummary&) const = default;
};

class OperationLog {
  public:
    /// Visits the records after `covered` while the log is opened. An error aborts the opening.
    struct Replay {
        OpSeq covered;
        std::function<Status(const LogRecordView&)> visit;
    };
    /// `identity` is that of the shard, and `applied` its applied position. Reads and verifies the
    /// records after `replay.covered`, as well as earlier ones that no summary covers.
    static Result<std::unique_ptr<OperationLog>> open(storage::KvStore& store,
                                                      std::uint64_t identity, OpSeq applied,
                                                      const Clock& clock = SystemClock::instance(),
                                                      const Replay& replay = {});

    // Methods for the writer.
    /// Adds the next record to `batch`. REQUIRES: `position` directly follows the last record,
    /// including staged ones, and its epoch is not lower.
    void append(LogPosition position, OperationId id, std::string_view mutation,
                storage::WriteBatch& batch, WriteTime time = {});
    /// Makes the staged changes visible after the batch has been written.
    void publish();
    void discard();
    /// Sets the applied position, below which truncate_after() must not reach.
    void set_applied(OpSeq applied);
    /// Durably removes the records after `seq` and forgets their ids. REQUIRES: `seq` is not below
    /// the applied position, and nothing is staged.
    Status truncate_after(OpSeq seq);
    /// Stages the same truncation in `batch`, ahead of any appends.
    void truncate_after(OpSeq seq, storage::WriteBatch& batch);
    /// Adds a LogSummary of the records up to `covered` to `batch`. Call summarized() once the
    /// batch is written. REQUIRES: `covered` is applied.
    void summarize(OpSeq covered, storage::WriteBatch& batch) const;
    void summarized(OpSeq covered);
    /// Durably compacts the records before `seq`, except the last applied one. Their ids and epochs
    /// are preserved.
    Status trim_before(OpSeq seq);

    // Methods for any thread.
    /// Reads records from `first` on, until they reach `bytes_max`, but at least one if any exists.
    [[nodiscard]] Result<std::vector<LogRecord>> read_from(OpSeq first,
                                                           std::size_t bytes_max) const;
    /// Returns the times of records `first` to `last`, or of a prefix if the range is long. Returns
    /// kNotFound like read_from().
    [[nodiscard]] Result<std::vector<WriteTime>> times(OpSeq first, OpSeq last) const;
    /// Returns the highest time that was ever logged.
    [[nodiscard]] WriteTime latest() const;
    /// Returns the last published position, or {0, 0} for an empty log.
    [[nodiscard]] LogPosition last() const;
    /// Returns the first retained sequence number, or last + 1 for an empty log.
    [[nodiscard]] OpSeq first() const;
    [[nodiscard]] std::vector<EpochStart> epoch_history() const;
    /// Returns the operation that was logged with this id, if it is still remembered.
    [[nodiscard]] std::optional<OpSeq> find(OperationId id) const;
    /// Returns the size of the records after `seq`, accurate to 256 KiB.
    [[nodiscard]] std::uint64_t bytes_after(OpSeq seq) const;
    /// Returns the start of the longest suffix that fits into `bytes`, accurate to 256 KiB.
    [[nodiscard]] OpSeq start_of_tail(std::uint64_t bytes) const;

  private:
    using SizeSample = LogSummary::SizeSample;
    struct Staged {
        LogPosition position;
        OperationId id;
        std::size_t bytes = 0;
        WriteTime time;
    };
    struct Truncation {
        LogPosition kept;
        std::vector<EpochStart> epochs;
    };
    struct State {
        LogPosition last;
        OpSeq first{1};
        OpSeq applied;
        OpSeq ids_persisted_until;  // records up to here have rows for their ids
        std::vector<EpochStart> epochs;
        std::uint64_t bytes = 0;          // counted since opening
        std::uint64_t bytes_trimmed = 0;  // the part of `bytes` before `first`
        std::deque<SizeSample> sizes;
        WriteTime latest;
        RecentOperations recent;
        explicit State(const Clock& clock) : recent(clock) {}
        void count(const Staged& logged);
        void truncate(Truncation truncation);
    };

    OperationLog(storage::KvStore& store, std::uint64_t identity, const Clock& clock);
    Status load(const Replay& replay);
    Status load_ids();
    Status load_summary(OpSeq first, OpSeq covered);
    void persist_ids(OpSeq through, storage::WriteBatch& batch) const;

    storage::KvStore& store_;
    const std::uint64_t identity_;
    mutable std::mutex mutex_;
    State state_;
    // Only the writer uses these members.
    std::optional<Truncation> staged_truncation_;
    std::vector<Staged> staged_;
    std::string scratch_;
};

}  // namespace qdrantd::shard
