// SPDX-License-Identifier: Apache-2.0
#include "shard/replica/replicated_committer.hpp"

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/replication/serving_lease.hpp>

namespace qdrantd::shard {

namespace {

using replication::Role;
using BarrierState = ReadBarrier::State;

/// How often the free disk space is checked while there are no writes.
constexpr std::uint32_t kSpaceCheckTicks = 4;
/// The heartbeat interval of a quiescent primary, in ticks. A replica that does not respond gets
/// heartbeats at the normal rate before it counts as unresponsive.
constexpr std::uint32_t kPrimaryQuiesceTicks = 20;
/// Quiescent followers have nothing to send, and the primary's heartbeats wake them.
constexpr std::uint32_t kFollowerQuiesceTicks = 50;
/// The time between rotations of WriteTimes. It is long enough that a lease which is valid at one
/// rotation was requested after the previous one.
constexpr Duration kWriteTimesRotation = 5 * replication::kLeaseDurationWithDrift;

/// Returns whether no replica outside the in-sync set may hold writes accepted without quorum.
bool all_in_sync(const replication::ReplicaSet& set) {
    return std::all_of(set.replicas.begin(), set.replicas.end(), [](const auto& replica) {
        return replica.in_sync || replica.state == replication::ReplicaState::kDropped ||
               replica.state == replication::ReplicaState::kListener;
    });
}

/// A failure is only logged, because the next rotation makes up for it.
void log_prune_failure(const ShardData& data, const Status& status) {
    if (!status.ok())
        log_warn("shard", "write_times_not_pruned", "{} error={:?}", data.log_fields(),
                 describe(status.error()));
}

replication::Config config_of(const ReplicationOptions& options) {
    using std::chrono::milliseconds;
    auto config = options.limits;
    config.self = options.self;
    config.start = options.start;
    const auto early = TickClock::max_early(milliseconds(config.tick_ms));
    config.tick_early_ms =
        static_cast<std::uint32_t>(std::chrono::ceil<milliseconds>(early).count());
    return config;
}

}  // namespace

ReplicatedCommitter::ReplicatedCommitter(WriterContext writer, const ShardOptions& options,
                                         std::function<Status()> schedule_step)
    : writer_(writer),
      options_(*options.replication),
      port_(*options_.port),
      commit_timed_out_{ErrorCode::kTimeout,
                        fmt::format("the replicas of {} did not acknowledge the write in time; it "
                                    "may still take effect",
                                    writer.shard.name().text())},
      config_(config_of(options_)),
      inbox_(std::make_shared<ReplicatedInbox>(
          ReplicatedInbox::Options{.wake = std::move(schedule_step),
                                   .tick = std::chrono::milliseconds(config_.tick_ms),
                                   .reads_max = config_.waiting_reads_max},
          options_.set)),
      store_(writer.batch, options),
      updates_(writer.shard) {
    QD_ASSERT(config_.validate().empty());
}

void ReplicatedCommitter::wake() {
    if (!started_.exchange(true)) {
        // Make reads wait for the first step, instead of rejecting them because the replica is not
        // serving.
        if (options_.resumes_term) inbox_->read_barrier().publish(0, BarrierState::kPending);
        inbox_->start();
    }
    inbox_->wake();
}

Status ReplicatedCommitter::open() {
    QD_ASSIGN(auto state, store_.open(expects_snapshot_.exchange(false)));
    const auto known = *inbox_->newer_set(std::nullopt);
    generation_ = known.generation;
    state.set = known.set;
    // An earlier incarnation may have sent entries of its epoch that never reached the disk, so the
    // term can continue only if that incarnation closed cleanly as the only replica.
    const bool was_primary = state.set.primary == config_.self &&
                             state.set.primary_start == config_.start &&
                             state.hard_state.epoch >= state.set.epoch;
    if (!first_incarnation_ || (was_primary && !options_.resumes_term))
        config_.start = replication::ProcessStart(Random::entropy() | 1);
    first_incarnation_ = false;
    role_ = Role::kFollower;
    log_first_ = state.log_first;
    // Deliver the set after the cluster time, because it may start a primary term.
    state.set.version = replication::SetVersion(0);
    replica_.emplace(config_, state);
    replica_->set_cluster_time(port_.now());
    replica_->set_quorum_available(quorum_);
    replica_->on_replica_set_changed(known.set);
    write_times_rotated_at_ = SystemClock::instance().now();
    request_lease_releases(known.set);
    log_debug("shard", "replica_state", "{} epoch={} log={}..{} applied={}", data().log_fields(),
              state.hard_state.epoch.value, state.log_first.value, state.log_last.seq.value,
              state.applied.value);
    return {};
}

/// Lease releases that removed replicas sent before this Replica existed were lost. Without them,
/// writes would wait for those leases to expire, as if the removal had just happened.
void ReplicatedCommitter::request_lease_releases(const replication::ReplicaSet& set) {
    for (const auto& replica : set.replicas) {
        if (replica.in_sync || replica.lease_ms == 0 || replica.peer == config_.self) continue;
        replication::Message request;
        request.kind = replication::MessageKind::kReleaseRequest;
        request.from = config_.self;
        request.to = replica.peer;
        request.epoch = set.epoch;
        port_.send(std::move(request));
    }
}

void ReplicatedCommitter::close(const Error& reason) {
    if (generation_) inbox_->read_barrier().publish(*generation_, BarrierState::kNotServing);
    status_.clear();
    replica_.reset();
    applying_.reset();
    store_.close();
    writer_.batch.reset(nullptr);
    updates_.fail_all({WriteFailure::Kind::kUnknown, replication::kNoPeer, reason.message});
    for (auto& [ticket, read] : std::exchange(reads_, {}))
        read.complete(false);
}

void ReplicatedCommitter::begin_step(bool has_updates) {
    if (replica_) replica_->set_cluster_time(port_.now());
    auto inputs = inbox_->take();
    quorum_ = inputs.quorum.value_or(quorum_);
    if (inputs.ticks > ticks_until_space_check_) {
        ticks_until_space_check_ = kSpaceCheckTicks;
        writer_.space.poll();
    } else {
        ticks_until_space_check_ -= inputs.ticks;
        if (has_updates) writer_.space.poll_if_low();
    }
    if (replica_) deliver(inputs);
    for (auto& read : inputs.reads)
        begin_read(std::move(read));
    for (auto& task : inputs.tasks)
        task(replica_ ? &*replica_ : nullptr);
}

void ReplicatedCommitter::deliver(const ReplicaInputs& inputs) {
    // Tick first, because timeouts that the following inputs start count from the last tick.
    for (auto left = inputs.ticks; left > 0; --left)
        replica_->tick();
    deliver_set();
    if (const auto first = data().log().first(); first != log_first_) {
        log_first_ = first;
        replica_->on_log_compacted(first);
    }
    if (inputs.quorum) replica_->set_quorum_available(*inputs.quorum);
    if (inputs.ticks > 0) maintain_write_times();
    for (const auto& message : inputs.messages) {
        if (const auto stepped = replica_->step(message); !stepped.ok())
            log_warn("shard", "replication_message_rejected", "{} from={} error={:?}",
                     data().log_fields(), message.from.value, describe(stepped.error()));
    }
}

void ReplicatedCommitter::deliver_set() {
    const auto newer = inbox_->newer_set(generation_);
    if (!newer || !replica_) return;
    const auto forced = replica_->set().forced_promotions;
    replica_->on_replica_set_changed(newer->set);
    generation_ = newer->generation;
    if (replica_->set().forced_promotions > forced && has_write_times())
        log_prune_failure(data(), data().times().forget(data().applied().seq));
}

bool ReplicatedCommitter::has_write_times() const {
    return data().log().latest() != WriteTime() &&
           !data().times().is_up_to_date(data().applied().seq);
}

/// Forgets write times once no replica can have a divergent log that lacks those writes.
void ReplicatedCommitter::maintain_write_times() {
    const auto now = SystemClock::instance().now();
    if (now - write_times_rotated_at_ < kWriteTimesRotation || !has_write_times()) return;
    if (!port_.lease_valid()) return;
    deliver_set();
    // Writes accepted without quorum exist on one replica only, even after quorum is restored.
    if (replica_->report().divergence || !all_in_sync(replica_->set())) return;
    if (!port_.may_forget_times()) return;
    write_times_rotated_at_ = now;
    log_prune_failure(data(), data().times().rotate(data().applied().seq));
}

void ReplicatedCommitter::begin_read(ReplyGuard<bool> read) {
    const auto barrier = replica_ ? replica_->begin_read_barrier() : std::nullopt;
    const bool leased = port_.lease_valid();
    // The lease may have been granted after a set that the replica has not seen yet.
    deliver_set();
    if (!barrier || !(leased || replica_->degraded_mode())) return read.complete(false);
    const auto ticket = next_read_++;
    if (!replica_->await_read(ticket, *barrier).ok()) return read.complete(false);
    reads_.emplace(ticket, std::move(read));
}

Status ReplicatedCommitter::screen(const PendingUpdate& update, Status admitted) {
    using Kind = WriteFailure::Kind;
    if (!replica_)
        return WriteFailure{Kind::kRejected, replication::kNoPeer, admitted.error().message}
            .to_error();
    // A follower names the primary instead. A retry of a write that the previous primary appended
    // needs no space and must succeed.
    if (admitted.ok() || replica_->role() != Role::kPrimary || data().log().find(update.id))
        return {};
    if (replica_->set().in_sync_count() <= 1) return admitted;
    // Another replica may have space, and the controller then makes it the primary.
    const bool quota = admitted.error().code == ErrorCode::kInsufficientStorage;
    return WriteFailure{quota ? Kind::kOverQuota : Kind::kCannotLog, config_.self,
                        admitted.error().message}
        .to_error();
}

Status ReplicatedCommitter::commit(PendingUpdate update) {
    updates_.propose(std::move(update), *replica_, data());
    return {};
}

/// Processes Ready until the replica has no more work.
Status ReplicatedCommitter::flush() {
    if (!replica_) return {};
    // Retry an application that failed because the disk was full.
    if (applying_) QD_TRY(apply());
    std::optional<replication::Write> to_write;
    while (true) {
        if (replica_->has_ready()) {
            auto ready = replica_->ready();
            // Publish before sending anything that depends on the new entries.
            publish_read_barrier();
            // Write last because it is slow, so that committed entries are applied and acknowledged
            // first.
            if (ready.write) to_write = std::move(ready.write);
            QD_TRY(process_ready(std::move(ready)));
            continue;
        }
        publish_read_barrier();
        if (!to_write) break;
        QD_TRY(write(*std::exchange(to_write, std::nullopt)));
    }
    store_.expire_trigger();
    data().retain_log_from(replica_->retain_log_from());
    QD_TRY(store_.remove_marker_if_merged(*replica_));
    publish_status();
    return {};
}

Status ReplicatedCommitter::process_ready(replication::Ready ready) {
    for (auto& message : ready.messages)
        send(std::move(message));
    for (const auto& change : ready.proposals)
        port_.propose(change);
    for (const auto& request : ready.transfers)
        port_.transfer_needed(request);
    if (ready.apply) {
        applying_ = std::move(ready.apply);
        QD_TRY(apply());
    }
    for (const auto& response : ready.responses)
        updates_.respond(response);
    for (const auto& done : ready.reads) {
        if (auto node = reads_.extract(done.ticket); !node.empty())
            node.mapped().complete(done.caught_up);
    }
    return ready.resolve ? updates_.resolve(*ready.resolve, *replica_, data()) : Status();
}

void ReplicatedCommitter::send(replication::Message message) {
    if (const auto last = std::exchange(message.fill_through, OpSeq(0)); last != OpSeq(0)) {
        auto entries = store_.read(message.previous.seq, last, config_.message_bytes_max);
        if (!entries.ok()) {
            const auto& error = entries.error();
            log_debug("shard", "log_read_failed", "{} peer={} error={:?}", data().log_fields(),
                      message.to.value, describe(error));
            if (error.code == ErrorCode::kChecksum) writer_.shard.report_corruption(error);
        }
        if (!entries.ok() || entries->empty()) return;
        message.entries = *std::move(entries);
    }
    port_.send(std::move(message));
}

Status ReplicatedCommitter::write(const replication::Write& write) {
    bool full = false;
    // A primary checks the space before it appends, and has already sent these entries.
    if (!write.entries.empty() && replica_->role() == Role::kFollower) {
        writer_.space.poll_if_low();
        full = !writer_.space.admit(write.entries).ok();
    }
    if (auto written = full ? Status() : store_.write(write); !written.ok()) {
        if (written.error().code != ErrorCode::kInsufficientStorage) return written;
        full = true;
    }
    if (std::exchange(disk_full_, full) != full)
        log_warn("shard", full ? "disk_full" : "disk_space_recovered", "{} folder={}",
                 data().log_fields(), data().directory());
    if (full) {
        replica_->on_write_failed();
        return {};
    }
    replica_->written();
    if (write.apply_with_write) writer_.shard.on_applied();
    return {};
}

Status ReplicatedCommitter::apply() {
    const auto applied = store_.apply(*applying_);
    // The entries are in the log, so the next tick retries.
    if (!applied.ok() && applied.error().code == ErrorCode::kInsufficientStorage) return {};
    QD_TRY(applied);
    replica_->applied(std::exchange(applying_, std::nullopt)->last);
    writer_.shard.on_applied();
    return {};
}

/// Publishes to reads whether any entry that may have been acknowledged is not applied yet.
void ReplicatedCommitter::publish_read_barrier() {
    degraded_.store(replica_->degraded_mode());
    const auto barrier = replica_->begin_read_barrier();
    const auto caught_up = barrier && barrier->barrier_seq <= data().applied().seq;
    inbox_->read_barrier().publish(*generation_, !barrier    ? BarrierState::kNotServing
                                                 : caught_up ? BarrierState::kCaughtUp
                                                             : BarrierState::kPending);
}

void ReplicatedCommitter::publish_status() {
    if (const auto role = replica_->role(); std::exchange(role_, role) != role)
        log_info("shard", role == Role::kPrimary ? "became_primary" : "stepped_down", "{} epoch={}",
                 data().log_fields(), replica_->set().epoch.value);
    std::optional<DegradedStatus> degraded;
    if (const auto& marker = store_.divergence(); marker && replica_->degraded_mode()) {
        degraded = status().degraded.value_or(DegradedStatus{});
        if (degraded->since == WriteTime()) {
            const auto first = replication::next(marker->applied);
            const auto times = data().log().times(first, first);
            if (times.ok()) degraded->since = times->front();
        }
        degraded->operations = data().log().last().seq.value - marker->applied.value;
    }
    status_.update(*replica_, writer_.space.is_low(), degraded);
}

/// Returns the number of ticks after which the next step is due if no input arrives.
std::uint32_t ReplicatedCommitter::quiesce_ticks() const {
    if (!replica_ || applying_ || disk_full_ || store_.has_trigger() || !replica_->is_quiescent())
        return 1;
    if (replica_->role() == Role::kFollower) return kFollowerQuiesceTicks;
    return std::clamp(config_.unresponsive_ticks * 2 / 5, 1U, kPrimaryQuiesceTicks);
}

bool ReplicatedCommitter::idle(const ShardData& shard_data) const {
    const auto report = status().report;
    return report && !report->fenced && !report->resigning &&
           report->applied == report->appended.seq &&
           shard_data.log().last().seq == report->applied;
}

void ReplicatedCommitter::wait_until_applied(Reply<bool> reply) {
    const auto& barrier = inbox_->read_barrier();
    const auto first = barrier.poll();
    if (first.state != BarrierState::kPending) {
        const bool leased =
            first.state == BarrierState::kCaughtUp && (degraded_.load() || port_.lease_valid());
        // If the set changed meanwhile, the lease may belong to the new one, so use the strand.
        if (barrier.poll().generation == first.generation) return reply(leased);
    }
    inbox_->put_read(std::move(reply));
}

void ReplicatedCommitter::merge(std::vector<replication::Entry> entries, OperationId id,
                                Deadline deadline, Reply<MergeOutcome> reply) {
    ReplicatedUpdates::Merge merge{std::move(entries), std::make_shared<MergeOutcome>()};
    auto waiter =
        std::make_shared<UpdateWaiter>(true, [outcome = merge.outcome, reply = std::move(reply)](
                                                 Result<model::UpdateResult> result) mutable {
            if (result.ok()) return reply(std::move(*outcome));
            reply(std::move(result).error());
        });
    waiter->start_timer(deadline, commit_timed_out_);
    inbox_->put([this, id, merge = std::move(merge),
                 waiter = std::move(waiter)](replication::Replica* replica) mutable {
        if (replica == nullptr) return waiter->respond(writer_.shard.state().failure());
        std::size_t bytes = 0;
        for (const auto& entry : merge.entries)
            bytes += replication::entry_bytes(entry);
        if (const auto admitted = writer_.space.admit(bytes); !admitted.ok()) {
            return waiter->respond(
                WriteFailure{WriteFailure::Kind::kCannotLog, config_.self, admitted.error().message}
                    .to_error());
        }
        updates_.propose(std::move(merge), id, std::move(waiter), *replica, data());
    });
}

void ReplicatedCommitter::begin_install(replication::SnapshotPosition position, Reply<void> reply) {
    inbox_->put([this, position = std::move(position), guard = ReplyGuard<void>(std::move(reply))](
                    replication::Replica* replica) mutable {
        if (replica == nullptr) return guard.complete(writer_.shard.state().failure());
        auto begun = replica->begin_install(position);
        // The replica has no state that is not on disk, so it can be rebuilt afterwards.
        if (begun.ok()) close(writer_.shard.name().unavailable("is being replaced"));
        guard.complete(std::move(begun));
    });
}

void ReplicatedCommitter::run_at_seq(OpSeq seq, Deadline until, Task task) {
    inbox_->put([this, seq, until, task = std::move(task)](replication::Replica* replica) mutable {
        if (replica != nullptr) store_.run_at_seq(seq, until, std::move(task));
    });
}

}  // namespace qdrantd::shard
