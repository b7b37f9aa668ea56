// SPDX-License-Identifier: Apache-2.0
// Commits the updates of a replicated shard, by connecting replication::Replica to the shard's
// storage. Each step takes all pending inputs and then processes Ready until it is empty: it sends
// messages, writes one durable batch, applies committed entries and responds to clients. Inputs
// that arrive meanwhile share the next batch. See docs/internals/replication.md.
// Usage: add inputs to inbox(), and call wake() whenever the shard has opened or closed.
// Thread safety: as Committer. The other public methods are thread-safe.
// Ownership: borrows the options and the port.
// Errors: as Committer. The Replica is then discarded, and the next open() rebuilds it from the
// disk alone, without resuming its primary term.
#pragma once

#include <atomic>
#include <map>

#include "shard/replica/replica_status.hpp"
#include "shard/replica/replicated_inbox.hpp"
#include "shard/replica/replicated_store.hpp"
#include "shard/replica/replicated_updates.hpp"
#include "shard/write/committer.hpp"

namespace qdrantd::shard {

class ReplicatedCommitter final : public Committer {
  public:
    /// `schedule_step` must not block. REQUIRES: `options.replication` is set.
    ReplicatedCommitter(WriterContext writer, const ShardOptions& options,
                        std::function<Status()> schedule_step);

    Status open() override;
    void close(const Error& reason) override;
    void begin_step(bool has_updates) override;
    Status screen(const PendingUpdate& update, Status admitted) override;
    Status commit(PendingUpdate update) override;
    Status flush() override;
    void end_step() override { inbox_->finish_step(quiesce_ticks()); }

    /// Schedules a step. The first call also starts the clock.
    void wake();
    [[nodiscard]] ReplicatedInbox& inbox() { return *inbox_; }
    [[nodiscard]] ReplicaStatus status() const { return status_.get(); }
    /// Returns whether the whole log is written and applied.
    [[nodiscard]] bool idle(const ShardData& shard_data) const;
    [[nodiscard]] const Error& commit_timed_out() const { return commit_timed_out_; }

    // Shard documents the following four methods.
    void wait_until_applied(Reply<bool> reply);
    [[nodiscard]] bool has_unapplied_entries() const {
        return inbox_->read_barrier().poll().state == ReadBarrier::State::kPending;
    }
    void merge(std::vector<replication::Entry> entries, OperationId id, Deadline deadline,
               Reply<MergeOutcome> reply);
    /// Closes the replica if the snapshot may replace it. The reply comes on the strand, and must
    /// close the shard's data.
    void begin_install(replication::SnapshotPosition position, Reply<void> reply);
    /// Announces that the next data to open is a snapshot of another replica.
    void expect_snapshot() { expects_snapshot_ = true; }
    /// Runs `task` on the strand at operation `seq` (see ReplicatedStore::run_at_seq()).
    void run_at_seq(OpSeq seq, Deadline until, Task task);
    Status record_clean_stop(ShardData& closing) { return store_.record_clean_stop(closing); }

  private:
    [[nodiscard]] ShardData& data() const { return *writer_.batch.data(); }
    [[nodiscard]] std::uint32_t quiesce_ticks() const;
    void request_lease_releases(const replication::ReplicaSet& set);
    void deliver(const ReplicaInputs& inputs);
    void deliver_set();
    void begin_read(ReplyGuard<bool> read);
    [[nodiscard]] bool has_write_times() const;
    void maintain_write_times();
    Status process_ready(replication::Ready ready);
    void send(replication::Message message);
    Status write(const replication::Write& write);
    Status apply();
    void publish_read_barrier();
    void publish_status();

    const WriterContext writer_;
    const ReplicationOptions& options_;
    ReplicationPort& port_;
    const Error commit_timed_out_;
    replication::Config config_;
    const std::shared_ptr<ReplicatedInbox> inbox_;
    PublishedReplicaStatus status_;
    std::atomic<bool> started_{false};
    std::atomic<bool> expects_snapshot_{false};
    /// Whether this is a degraded primary, whose reads need no lease. It is set before the
    /// ReadBarrier state that depends on it.
    std::atomic<bool> degraded_{false};

    // Only the strand uses these members.
    ReplicatedStore store_;
    ReplicatedUpdates updates_;
    std::optional<replication::Replica> replica_;
    bool first_incarnation_ = true;
    replication::Role role_ = replication::Role::kFollower;
    std::optional<std::uint64_t> generation_;  // of the set that replica_ has
    OpSeq log_first_;                          // as last reported to replica_
    std::optional<replication::Apply> applying_;
    bool disk_full_ = false;
    bool quorum_ = true;
    TimePoint write_times_rotated_at_{};
    std::uint32_t ticks_until_space_check_ = 0;
    std::uint64_t next_read_ = 1;
    std::map<std::uint64_t, ReplyGuard<bool>> reads_;
};

}  // namespace qdrantd::shard
