// SPDX-License-Identifier: Apache-2.0
// The writer of a replicated shard, which connects replication::Replica to the shard's storage. It
// runs on the update queue's strand. Each step takes all pending inputs and then processes Ready
// until it is empty: it sends messages, writes one durable batch, applies committed entries and
// responds to clients. Inputs that arrive meanwhile share the next batch. See
// docs/internals/replication.md. Usage: as ShardWriter. Add inputs to inbox(), and call stop() once
// the strand has ended. Thread safety: as ShardWriter. report() and wait_until_applied() are
// thread-safe. Ownership: shares the shard's data and borrows the port. Errors: reported to
// WriterHooks::on_failure. The Replica is then discarded, and the next install() rebuilds it from
// the disk alone, without resuming its primary term.
#pragma once

#include <atomic>
#include <mutex>

#include <qdrantd/shard/degraded_writes.hpp>
#include <qdrantd/shard/replication_port.hpp>

#include "shard/replica/replicated_inbox.hpp"
#include "shard/replica/replicated_store.hpp"
#include "shard/replica/replicated_updates.hpp"
#include "shard/reply_guard.hpp"
#include "shard/write/shard_writer.hpp"

namespace qdrantd::shard {

class ReplicatedWriter final : public ShardWriter {
  public:
    struct Options {
        ReplicationOptions replication;
        Durability durability = Durability::kDisk;
        SpaceGuard space;
        WriterHooks hooks;
        WriterLimits limits;
        std::function<Status(Task)> run_between_batches;  // runs a task on the strand
    };
    explicit ReplicatedWriter(Options options);
    ~ReplicatedWriter() override { stop(); }

    void install(std::shared_ptr<ShardData> data, Error rejection) override;
    void set_params(const model::CollectionParams& params) override;
    void commit(std::vector<PendingUpdate> group) override;
    /// Fails all pending work. REQUIRES: the strand has ended.
    void stop();
    Status record_clean_stop(ShardData& data) { return store_.record_clean_stop(data); }

    [[nodiscard]] ReplicatedInbox& inbox() { return *inbox_; }
    [[nodiscard]] std::optional<replication::ReplicaReport> report() const;
    [[nodiscard]] std::vector<CatchUpProgress> catching_up_replicas() const;
    /// Returns whether the whole log is written and applied.
    [[nodiscard]] bool idle(const ShardData& data) const;
    void wait_until_applied(Reply<bool> reply);
    [[nodiscard]] std::optional<DegradedStatus> degraded_mode() const;
    [[nodiscard]] std::optional<replication::DivergentRange> divergence() const;
    /// See Shard::merge().
    void merge(std::vector<replication::Entry> entries, OperationId id, Deadline deadline,
               Reply<MergeOutcome> reply);
    [[nodiscard]] bool has_unapplied_entries() const {
        return inbox_->read_barrier().poll().state == ReadBarrier::State::kPending;
    }
    /// Releases the replica and its data if the snapshot may replace them, and replies on the
    /// strand. The next install() brings the replacement.
    void begin_install(replication::SnapshotPosition position, Reply<void> reply);
    /// Runs `task` on the strand when exactly the operations up to `seq` are applied. Destroys it
    /// if `seq` has passed or comes too late, the shard closes, or another task replaces it.
    /// REQUIRES: called on the strand.
    void run_at_seq(OpSeq seq, Deadline until, Task task) {
        store_.run_at_seq(seq, until, std::move(task));
    }
    /// Announces that the next install() brings a snapshot of another replica.
    void expect_installed();

  private:
    struct PendingInstall {
        std::shared_ptr<ShardData> data;
        Error rejection;
        bool installed = false;
    };
    void run_step(std::vector<PendingUpdate> group);
    Status process_inputs(std::vector<PendingUpdate> group);
    [[nodiscard]] std::uint32_t quiesce_ticks() const;
    void take_install();
    Status make_replica(const PendingInstall& pending);
    void request_lease_releases(const replication::ReplicaSet& set);
    void take_inputs();
    void take_set();
    void take_read(ReplyGuard<bool> read);
    void take_update(PendingUpdate update);
    Status pump();
    Status process_ready(replication::Ready ready);
    Status write(const replication::Write& write);
    Status apply();
    void send(std::vector<replication::Message> messages);
    void publish();
    void report_state();
    [[nodiscard]] std::optional<DegradedStatus> current_degraded_status();
    void maintain_write_times();
    Status load_marker();
    Status write_marker(const replication::DivergenceMarker& mark);
    Status remove_marker_if_merged();
    void update_catch_up_progress(const std::vector<replication::CatchUpProgress>& current);
    /// Fails the pending updates and reads, and releases the data.
    void release_data(const std::string& reason);
    void fail_replica(const Error& error);

    const Options options_;
    replication::Config config_;
    const std::shared_ptr<ReplicatedInbox> inbox_;

    mutable std::mutex mutex_;  // guards the members up to divergent_log_
    std::optional<PendingInstall> pending_install_;
    bool installed_ = false;
    bool ticking_ = false;
    ReplicatedUpdates::Params params_;
    std::optional<replication::ReplicaReport> report_;
    bool is_primary_ = false;  // as of report_
    TimePoint reported_at_{};  // the end of the last step
    struct CatchUpTracker {
        CatchUpProgress progress;
        OpSeq from;
    };
    std::vector<CatchUpTracker> catching_up_replicas_;
    std::optional<DegradedStatus> degraded_status_;
    std::optional<replication::DivergentRange> divergent_log_;
    /// Whether this is a degraded primary, whose reads need no lease. It is set before the
    /// ReadBarrier state that depends on it.
    std::atomic<bool> degraded_{false};

    // Only the strand uses these members.
    ReplicatedStore store_;
    ReplicatedUpdates updates_;
    std::optional<replication::Replica> replica_;
    Error rejection_;
    bool first_incarnation_ = true;
    replication::Role role_ = replication::Role::kFollower;
    std::optional<std::uint64_t> generation_;  // of the set that replica_ has
    OpSeq log_first_;                          // as last reported to replica_
    std::optional<replication::Apply> applying_;
    std::optional<replication::DivergenceMarker> marker_;  // the content of the marker file
    bool disk_full_ = false;
    bool quorum_ = true;
    TimePoint write_times_rotated_at_{};
    std::uint32_t ticks_until_space_check_ = 0;
    std::uint64_t next_read_ = 1;
    std::map<std::uint64_t, ReplyGuard<bool>> reads_;
};

}  // namespace qdrantd::shard
