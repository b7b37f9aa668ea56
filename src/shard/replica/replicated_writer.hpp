// SPDX-License-Identifier: Apache-2.0
// The writer of a shard that is one of several copies: joins replication::Replica to the shard's
// disk. Everything happens on the update queue's lane: all inputs that wait are taken, then what
// the replica asks for is carried out until it asks for nothing: messages leave first, then one
// durable batch is written, then confirmed entries are applied, then clients are answered. What
// comes meanwhile shares the next batch. How to use: as ShardWriter; put() inputs into inbox();
// stop() when the lane has ended. Thread safety: as ShardWriter, report() and wait_until_applied() from any
// thread. Ownership: shares the shard's data, borrows the port. Errors: told to
// WriterHooks::on_failure; then the replica is given up, and made anew from the disk by the next
// install(): it counts only what it finds there, and does not go on with its reign.
// Source: docs/replication.md.
#pragma once

#include <atomic>
#include <mutex>

#include <qdrantd/shard/replication_port.hpp>
#include <qdrantd/shard/degraded_writes.hpp>

#include "shard/replica/replicated_inbox.hpp"
#include "shard/replica/replicated_store.hpp"
#include "shard/replica/replicated_updates.hpp"
#include "shard/write/shard_writer.hpp"
#include "shard/reply_guard.hpp"

namespace qdrantd::shard {

class ReplicatedWriter final : public ShardWriter {
  public:
    struct Options {
        ReplicationOptions replication;
        Durability durability = Durability::kDisk;
        SpaceGuard space;
        WriterHooks hooks;
        WriterLimits limits;
        std::function<Status(Task)> run_between_batches;  // runs a task on the lane
    };
    explicit ReplicatedWriter(Options options);
    ~ReplicatedWriter() override { stop(); }

    void install(std::shared_ptr<ShardData> data, Error rejection) override;
    void set_params(const model::CollectionParams& params) override;
    void commit(std::vector<PendingUpdate> group) override;
    /// Nothing is carried out any more. REQUIRES: the lane has ended.
    void stop();
    Status note_clean_stop(ShardData& data) { return store_.note_clean_stop(data); }

    [[nodiscard]] ReplicatedInbox& inbox() { return *inbox_; }
    [[nodiscard]] std::optional<replication::ReplicaReport> report() const;
    [[nodiscard]] std::vector<CatchUpProgress> catching_up_replicas() const;
    /// All that is logged is on the disk and applied.
    [[nodiscard]] bool idle(const ShardData& data) const;
    void wait_until_applied(Reply<bool> reply);
    [[nodiscard]] std::optional<DegradedStatus> degraded_mode() const;
    [[nodiscard]] std::optional<replication::DivergentRange> divergence() const;
    /// See Shard::merge().
    void merge(std::vector<replication::Entry> entries, OperationId id, Deadline deadline,
               Reply<MergeOutcome> reply);
    [[nodiscard]] bool has_unapplied_entries() const {
        return inbox_->mark().poll().state == ReadBarrier::State::kPending;
    }
    /// Gives up replica and data if the state may take their place; answers on the lane. The next
    /// install() is of what took it.
    void begin_install(replication::SnapshotPosition mark, Reply<void> reply);
    /// Runs `task` on the lane right after operation `seq` was applied, and nothing behind it;
    /// destroys it where that has passed, does not come in time, the shard closes or another task
    /// waits. REQUIRES: on the lane.
    void run_at_seq(OpSeq seq, Deadline until, Task task) {
        store_.run_at_seq(seq, until, std::move(task));
    }
    /// The files that install() brings next are a state of another copy.
    void expect_installed();

  private:
    struct Next {
        std::shared_ptr<ShardData> data;
        Error rejection;
        bool installed = false;
    };
    void run_step(std::vector<PendingUpdate> group);
    Status process_inputs(std::vector<PendingUpdate> group);
    [[nodiscard]] std::uint32_t quiesce_ticks() const;
    void take_next();
    Status make_replica(const Next& next);
    void propose_self_removals(const replication::ReplicaSet& set);
    void take_inputs();
    void take_set();
    void consume_read_options(ReplyGuard<bool> read);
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
    void update_catch_up_progress(const std::vector<replication::CatchUpProgress>& now);
    /// Clients and reads are told; the data are let go.
    void release_data(const std::string& why);
    void fail_replica(const Error& error);

    const Options options_;
    replication::Config config_;
    const std::shared_ptr<ReplicatedInbox> inbox_;

    mutable std::mutex mutex_;  // guards what follows
    std::optional<Next> next_;
    bool installed_ = false;
    bool ticking_ = false;
    ReplicatedUpdates::Params params_;
    std::optional<replication::ReplicaReport> report_;
    bool is_primary_ = false;      // as of the report
    TimePoint reported_at_{};  // by a turn of the lane
    struct CatchUpTracker {
        CatchUpProgress copy;
        OpSeq from;
    };
    std::vector<CatchUpTracker> catching_up_replicas_;
    std::optional<DegradedStatus> degraded_status_;
    std::optional<replication::DivergentRange> divergent_log_;
    /// Takes writes alone: what it has is all there is, and no lease tells anything. Set before the
    /// mark in the inbox that rests on it.
    std::atomic<bool> degraded_{false};

    // The lane's own.
    ReplicatedStore store_;
    ReplicatedUpdates updates_;
    std::optional<replication::Replica> replica_;
    Error rejection_;
    bool first_incarnation_ = true;
    replication::Role role_ = replication::Role::kFollower;
    std::optional<std::uint64_t> generation_;  // of the set that the replica knows
    OpSeq log_first_;                          // as the replica knows it
    std::optional<replication::Apply> applying_;
    std::optional<replication::DivergenceMarker> marker_;  // the content of the marker file
    bool disk_full_ = false;
    bool majority_ = true;
    TimePoint write_times_rotated_at_{};
    std::uint32_t ticks_until_space_check_ = 0;
    std::uint64_t next_read_ = 1;
    std::map<std::uint64_t, ReplyGuard<bool>> reads_;
};

}  // namespace qdrantd::shard
