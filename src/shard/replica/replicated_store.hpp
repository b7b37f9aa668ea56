// SPDX-License-Identifier: Apache-2.0
// The disk of a replica: carries out what Ready asks of it, over the shard's log, segment and meta
// rows. How to use: open() the shard's data, which gives what a Replica starts from; then write()
// and apply() as Ready says; note_clean_stop() once the shard is closed in order. Thread safety:
// the writer's lane. Ownership: shares the data until close(). Errors: kInsufficientStorage:
// nothing of a write was done, and of an application whole entries at most, so that it may be tried
// again; after any other the data must be opened anew. Format: docs/formats/shard-store.md.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/replication/replica.hpp>

#include "shard/shard_data.hpp"
#include "shard/shard_meta.hpp"
#include "shard/write/space_guard.hpp"

namespace qdrantd::shard {

class ReplicatedStore {
  public:
    /// `fence_if_new`: files without a replica's row may lack what was acknowledged.
    ReplicatedStore(Durability durability, SpaceGuard space, std::string boot_id, bool fence_if_new);

    /// `installed`: the files are a state of another copy, whose doubts are not this one's. The
    /// set is left to the caller.
    Result<replication::StartState> open(std::shared_ptr<ShardData> data, bool installed);
    void close() {
        trigger_.reset();
        data_.reset();
    }
    [[nodiscard]] const std::shared_ptr<ShardData>& data() const { return data_; }

    [[nodiscard]] SpaceGuard& space() { return space_; }
    Status write(const replication::Write& write);
    Status apply(const replication::Apply& apply);
    /// Puts in what Message::fill_through asks for; false: drop the message.
    [[nodiscard]] Result<bool> fill(replication::Message& message, std::size_t bytes_max) const;
    /// See ReplicatedWriter. REQUIRES: it is open.
    void run_at_seq(OpSeq seq, Deadline until, Task task);
    /// To be called now and then, for what never comes.
    void expire_trigger();
    /// See WriteTimes. A failure is told in the log: the next turn forgets the same, and more.
    [[nodiscard]] bool write_times_idle() const;
    void rotate_write_times();
    void forget_times();
    /// What this copy took alone, by what the disk has.
    [[nodiscard]] std::optional<replication::DivergenceMarker> divergence() const { return row_.hard.divergence; }
    /// Everything is synced: the next start has nothing to doubt.
    Status note_clean_stop(ShardData& data);

    /// Somebody waits for a moment: run_at_seq().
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
    ReplicaRow row_;  // as the disk has it
    std::uint32_t format_ = kReplicatedFormatVersion;
    storage::WriteBatch batch_;
    std::optional<SeqTrigger> trigger_;  // somebody waits for
};

}  // namespace qdrantd::shard
