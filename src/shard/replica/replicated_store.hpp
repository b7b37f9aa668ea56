// SPDX-License-Identifier: Apache-2.0
// The storage of a replica. It carries out the writes and applications of replication::Ready on the
// shard's log, segment and metadata rows.
// Usage: open() returns the state from which a Replica starts. Then call write() and apply() as
// Ready requests, and record_clean_stop() after an orderly shutdown.
// Thread safety: only the writer's strand may use it.
// Ownership: shares the shard's data until close().
// Errors: kInsufficientStorage is retryable: a write has had no effect, and an application has
// covered only whole entries. After any other error, the shard must be reopened.
// Format: docs/formats/shard-store.md.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/replication/replica.hpp>

#include "shard/shard_data.hpp"
#include "shard/shard_meta.hpp"
#include "shard/write/space_guard.hpp"

namespace qdrantd::shard {

class ReplicatedStore {
  public:
    /// With `fence_if_new`, a store without a replica row is fenced, because it may lack
    /// acknowledged writes.
    ReplicatedStore(Durability durability, SpaceGuard space, std::string boot_id,
                    bool fence_if_new);

    /// `installed` means that the files are another replica's snapshot, whose fence and divergence
    /// do not carry over. The caller fills in the replica set.
    Result<replication::StartState> open(std::shared_ptr<ShardData> data, bool installed);
    void close() {
        trigger_.reset();
        data_.reset();
    }
    [[nodiscard]] const std::shared_ptr<ShardData>& data() const { return data_; }

    [[nodiscard]] SpaceGuard& space() { return space_; }
    Status write(const replication::Write& write);
    Status apply(const replication::Apply& apply);
    /// Adds the entries up to Message::fill_through. Returns false if the message should be
    /// dropped.
    [[nodiscard]] Result<bool> fill(replication::Message& message, std::size_t bytes_max) const;
    /// See ReplicatedWriter::run_at_seq(). REQUIRES: the store is open.
    void run_at_seq(OpSeq seq, Deadline until, Task task);
    /// Runs or drops the trigger if it is due. Call it periodically, in case `seq` never comes.
    void expire_trigger();
    /// See WriteTimes. A failure is only logged, because the next rotation makes up for it.
    [[nodiscard]] bool write_times_idle() const;
    void rotate_write_times();
    void forget_times();
    /// Returns the stored marker of the writes that this replica accepted without quorum.
    [[nodiscard]] std::optional<replication::DivergenceMarker> divergence() const {
        return row_.hard.divergence;
    }
    /// Records that everything is synced, so that the next start need not fence the replica.
    Status record_clean_stop(ShardData& data);

    /// Returns whether a task of run_at_seq() is pending.
    [[nodiscard]] bool waits() const { return trigger_.has_value(); }

  private:
    Status write_row(ShardData& data, const ReplicaRow& row);
    Status stage_write(const replication::Write& write, LogPosition& last);
    Status stage_mutation(segment::Segment& segment, OpSeq seq, std::string_view mutation,
                          WriteTime time);
    Status flush_applied(segment::Segment& segment, LogPosition position);
    Status apply_records(segment::Segment& segment, OpSeq through);
    void publish_applied(segment::Segment& segment, LogPosition applied);
    [[nodiscard]] bool is_trigger_seq(OpSeq seq) const { return trigger_ && trigger_->seq == seq; }

    struct SeqTrigger {
        OpSeq seq;
        Deadline until;
        Task task;
    };

    const Durability durability_;
    SpaceGuard space_;
    const std::string boot_id_;
    const bool fence_if_new_;
    std::shared_ptr<ShardData> data_;
    ReplicaRow row_;  // as stored
    std::uint32_t format_ = kReplicatedFormatVersion;
    storage::WriteBatch batch_;
    std::optional<SeqTrigger> trigger_;
};

}  // namespace qdrantd::shard
