// SPDX-License-Identifier: Apache-2.0
// A shard's operations in order: rows of the store's log family, numbered without gaps. Logging and
// application are apart: what is in the log may be applied in the same batch (one replica) or
// later, when it is confirmed (replication.md §2). How to use: append() any number into a batch,
// write the batch, then publish(), or discard() when the write failed. Thread safety:
// append/publish/discard/cut_* by one writer; the rest by any thread. Ownership: borrows the store
// and the clock. Errors: kChecksum and kFormat for damaged records, kNotFound for records that were
// cut. Invariants: sequence numbers have no gaps; epochs never fall; the record of the last applied
// operation is never cut; the epoch history and the table of operation ids outlive the cutting of
// the log.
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

/// Of the records up to `through`: their ids have rows of their own.
struct LogSummary {
    /// Cumulative size of the log at some records.
    struct SizeSample {
        OpSeq seq;
        std::uint64_t bytes_until = 0;  // of records up to and including seq
        bool operator==(const SizeSample&) const = default;
    };
    std::uint64_t identity = 0;  // of the shard
    OpSeq through;
    std::vector<SizeSample> sizes;
    WriteTime latest = {};  // of all operations that were ever logged
    bool operator==(const LogSummary&) const = default;
};

class OperationLog {
  public:
    /// Who needs the records behind `covered` sees them while the log is opened; the first error
    /// ends it.
    struct Replay {
        OpSeq covered;
        std::function<Status(const LogRecordView&)> visit;
    };
    /// `identity` is the shard's; `applied` what its state has reached. Reads and verifies the
    /// records behind `replay.covered`, and those in front that no summary is kept of.
    static Result<std::unique_ptr<OperationLog>> open(storage::KvStore& store, std::uint64_t identity,
                                                      OpSeq applied,
                                                      const Clock& clock = SystemClock::instance(),
                                                      const Replay& replay = {});

    // --- writer ---
    /// Puts the next record into `batch`. REQUIRES: position.seq follows the last one (staged ones
    /// included), its epoch is not lower.
    void append(LogPosition position, OperationId id, std::string_view mutation,
                storage::WriteBatch& batch, WriteTime time = {});
    /// The batch was written.
    void publish();
    void discard();
    /// Tells how far the shard's state has come, behind which truncate_after() may not reach.
    void set_applied(OpSeq applied);
    /// Cuts what was logged behind `seq`, durably; their ids are forgotten. REQUIRES: seq is not
    /// below applied, nothing is staged.
    Status truncate_after(OpSeq seq);
    /// The same as a part of a batch, in front of what is appended to it.
    void truncate_after(OpSeq seq, storage::WriteBatch& batch);
    /// Puts into `batch` what an opening has to know of records up to `covered`, so that it need
    /// not read them; once it is written, summarized() says so. REQUIRES: covered is applied.
    void summarize(OpSeq covered, storage::WriteBatch& batch) const;
    void summarized(OpSeq covered);
    /// Cuts records in front of `seq` (the last applied one stays), durably; their ids and epochs
    /// are kept.
    Status cut_before(OpSeq seq);

    // --- any thread ---
    /// Records from `first` on, in order: at least one where there is one, then up to `bytes_max`.
    [[nodiscard]] Result<std::vector<LogRecord>> read_from(OpSeq first,
                                                           std::size_t bytes_max) const;
    /// Of the records from `first` to `last`; fewer where they are many. kNotFound as read_from().
    [[nodiscard]] Result<std::vector<WriteTime>> times(OpSeq first, OpSeq last) const;
    /// The highest time that was ever logged.
    [[nodiscard]] WriteTime latest() const;
    /// The last published record; {0, 0} for an empty log.
    [[nodiscard]] LogPosition last() const;
    /// Number of the first record still there; last + 1 for an empty log.
    [[nodiscard]] OpSeq first() const;
    [[nodiscard]] std::vector<EpochStart> epoch_history() const;
    /// The operation that was logged under this id, where it is still known.
    [[nodiscard]] std::optional<OpSeq> find(OperationId id) const;
    /// Bytes of records behind `seq`, to within a quarter of a MiB.
    [[nodiscard]] std::uint64_t bytes_after(OpSeq seq) const;
    /// The lowest number whose record and followers take no more than `bytes`, to within a quarter
    /// of a MiB.
    [[nodiscard]] OpSeq start_of_tail(std::uint64_t bytes) const;

  private:
    using SizeSample = LogSummary::SizeSample;
    struct Staged {
        LogPosition position;
        OperationId id;
        std::size_t bytes = 0;
        WriteTime time;
    };
    struct Cut {
        LogPosition kept;
        std::vector<EpochStart> epochs;
    };
    struct State {
        LogPosition last;
        OpSeq first{1};
        OpSeq applied;
        OpSeq ids_persisted_until;  // records up to here have rows for their ids
        std::vector<EpochStart> epochs;
        std::uint64_t bytes = 0;      // counted since opening
        std::uint64_t bytes_cut = 0;  // of those, in front of `first`
        std::deque<SizeSample> sizes;
        WriteTime latest;
        RecentOperations recent;
        explicit State(const Clock& clock) : recent(clock) {}
        void count(const Staged& logged);
        void cut(Cut cut);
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
    // The writer's own.
    std::optional<Cut> staged_cut_;
    std::vector<Staged> staged_;
    std::string scratch_;
};

}  // namespace qdrantd::shard
