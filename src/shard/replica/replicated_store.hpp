// SPDX-License-Identifier: Apache-2.0
// The storage of a replica. It carries out the writes and applications of replication::Ready, and
// keeps the replica's metadata row and its marker of unmerged writes.
// Usage: open() returns the state from which a Replica starts. Then call write() and apply() as
// Ready requests, and record_clean_stop() after an orderly shutdown.
// Thread safety: only the writer's strand may use it.
// Ownership: borrows the BatchWriter, whose data it works on, and the options.
// Errors: kInsufficientStorage is retryable: a write has had no effect, and an application has
// covered only whole entries. After any other error, the shard must be reopened.
// Format: docs/formats/shard-store.md.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/replication/replica.hpp>

#include "shard/shard_meta.hpp"
#include "shard/write/batch_writer.hpp"

namespace qdrantd::shard {

class ReplicatedStore {
  public:
    /// REQUIRES: `options.replication` is set.
    ReplicatedStore(BatchWriter& batch, const ShardOptions& options)
        : batch_(batch), durability_(options.durability), options_(*options.replication) {}

    /// `from_snapshot` means that the files are another replica's, whose fence and divergence do
    /// not carry over. The caller fills in the replica set.
    Result<replication::StartState> open(bool from_snapshot);
    void close() { trigger_.reset(); }
    /// Records that everything is synced, so that the next start need not fence the replica.
    /// REQUIRES: the strand has ended.
    Status record_clean_stop(ShardData& closing);

    Status write(const replication::Write& write);
    Status apply(const replication::Apply& apply);
    /// Reads the entries after `previous` up to `last`, or a prefix of about `bytes_max`.
    [[nodiscard]] Result<std::vector<replication::Entry>> read(OpSeq previous, OpSeq last,
                                                               std::size_t bytes_max) const;

    /// Returns the stored marker of the writes that this replica accepted without quorum.
    [[nodiscard]] const std::optional<replication::DivergenceMarker>& divergence() const {
        return row_.hard.divergence;
    }
    Status remove_marker_if_merged(const replication::Replica& replica);

    /// Runs `task` when exactly the operations up to `seq` are applied. Destroys it if `seq` has
    /// passed or comes too late, the store closes, or another task replaces it.
    void run_at_seq(OpSeq seq, Deadline until, Task task);
    /// Runs or drops that task if it is due. Call it periodically, in case `seq` never comes.
    void expire_trigger();
    [[nodiscard]] bool has_trigger() const { return trigger_.has_value(); }

  private:
    struct SeqTrigger {
        OpSeq seq;
        Deadline until;
        Task task;
    };

    [[nodiscard]] ShardData& data() const { return *batch_.data(); }
    /// Returns false if the shard has no replica row yet.
    Result<bool> load_row(const ShardData& source);
    Status write_row(ShardData& target, const ReplicaRow& row);
    Status load_marker();
    Status write_marker(const replication::DivergenceMarker& marker);
    Status stage(const replication::Write& write);
    Status apply_entries(const std::vector<replication::Entry>& entries);

    BatchWriter& batch_;
    const Durability durability_;
    const ReplicationOptions& options_;
    ReplicaRow row_;  // as stored
    std::uint32_t format_ = kReplicatedFormatVersion;
    std::optional<replication::DivergenceMarker> marker_;  // the content of the marker file
    std::optional<SeqTrigger> trigger_;
};

}  // namespace qdrantd::shard
