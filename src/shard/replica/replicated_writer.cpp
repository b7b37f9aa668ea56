// SPDX-License-Identifier: Apache-2.0
#include "shard/replica/replicated_writer.hpp"

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/replication/serving_lease.hpp>
#include <qdrantd/shard/unmerged_writes.hpp>

namespace qdrantd::shard {

namespace {

using replication::Role;
using BarrierState = ReadBarrier::State;

constexpr Duration kOneMs = std::chrono::milliseconds(1);
/// How often the free disk space is checked while there are no writes.
constexpr std::uint32_t kSpaceCheckTicks = 4;
/// A strand without a step for this long is stalled. Steps come with every tick, or every two
/// seconds while the replica is quiescent.
constexpr Duration kStallTimeout = std::chrono::seconds(5);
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

Error merge_timed_out() {
    return {ErrorCode::kTimeout, "the merge did not commit in time; it may still take effect"};
}

replication::Config config_of(const ReplicationOptions& options) {
    auto config = options.limits;
    config.self = options.self;
    config.start = options.start;
    config.tick_early_ms = static_cast<std::uint32_t>(
        (TickClock::max_early(std::chrono::milliseconds(config.tick_ms)) + kOneMs - Duration(1)) /
        kOneMs);
    return config;
}

ReplicatedInbox::Options inbox_options(const replication::Config& config,
                                       std::function<Status()> wake) {
    ReplicatedInbox::Options options;
    options.wake = std::move(wake);
    options.tick = std::chrono::milliseconds(config.tick_ms);
    options.reads_max = config.waiting_reads_max;
    return options;
}

}  // namespace

ReplicatedWriter::ReplicatedWriter(Options options)
    : options_(std::move(options)),
      config_(config_of(options_.replication)),
      inbox_(std::make_shared<ReplicatedInbox>(
          inbox_options(config_,
                        [this] { return options_.run_between_batches([this] { run_step({}); }); }),
          options_.replication.set)),
      store_(options_.durability, options_.space, options_.replication.boot_id,
             options_.replication.replaces_lost_files),
      updates_(options_.limits.mutation) {
    QD_ASSERT(options_.replication.port != nullptr);
    QD_ASSERT(config_.validate().empty());
}

void ReplicatedWriter::install(std::shared_ptr<ShardData> data, Error rejection) {
    bool start = false;
    {
        const std::lock_guard lock(mutex_);
        const bool installed = data && std::exchange(installed_, false);
        pending_install_ = PendingInstall{std::move(data), std::move(rejection), installed};
        start = !std::exchange(ticking_, true);
    }
    if (start) inbox_->start();
    // Make reads wait for the first step, instead of rejecting them because the replica is not
    // serving.
    if (start && options_.replication.resumes_term)
        inbox_->read_barrier().publish(0, BarrierState::kPending);
    inbox_->wake();
}

void ReplicatedWriter::expect_installed() {
    const std::lock_guard lock(mutex_);
    installed_ = true;
}

void ReplicatedWriter::set_params(const model::CollectionParams& params) {
    auto shared = std::make_shared<const model::CollectionParams>(params);
    const std::lock_guard lock(mutex_);
    params_ = std::move(shared);
}

/// A primary whose strand is stalled, for example on a hung disk, reports that it is resigning.
std::optional<replication::ReplicaReport> ReplicatedWriter::report() const {
    const auto now = SystemClock::instance().now();
    const std::lock_guard lock(mutex_);
    auto report = report_;
    if (report && is_primary_ && now - reported_at_ >= kStallTimeout) report->resigning = true;
    return report;
}

bool ReplicatedWriter::idle(const ShardData& data) const {
    const std::lock_guard lock(mutex_);
    return !pending_install_ && report_ && !report_->fenced && !report_->resigning &&
           report_->applied == report_->appended.seq && data.log().last().seq == report_->applied;
}

void ReplicatedWriter::commit(std::vector<PendingUpdate> group) { run_step(std::move(group)); }

void ReplicatedWriter::run_step(std::vector<PendingUpdate> group) {
    try {
        if (const auto done = process_inputs(std::move(group)); !done.ok())
            fail_replica(done.error());
    } catch (const std::bad_alloc&) {
        // In-memory state may be partially updated, so it is rebuilt from the disk.
        fail_replica(out_of_memory());
    }
    inbox_->finish_step(quiesce_ticks());
}

Status ReplicatedWriter::process_inputs(std::vector<PendingUpdate> group) {
    take_install();
    if (replica_) replica_->set_cluster_time(options_.replication.port->now());
    take_inputs();
    if (!group.empty()) store_.space().poll_if_low();
    for (auto& update : group)
        take_update(std::move(update));
    if (!replica_) return {};
    QD_TRY(pump());
    QD_TRY(remove_marker_if_merged());
    report_state();
    return {};
}

/// Returns the number of ticks after which the next step is due if no input arrives.
std::uint32_t ReplicatedWriter::quiesce_ticks() const {
    if (!replica_ || applying_ || disk_full_ || store_.waits() || !replica_->is_quiescent())
        return 1;
    if (replica_->role() == Role::kFollower) return kFollowerQuiesceTicks;
    return std::clamp(config_.unresponsive_ticks * 2 / 5, 1U, kPrimaryQuiesceTicks);
}

/// Switches to the data of the latest install(), which may be null.
void ReplicatedWriter::take_install() {
    std::optional<PendingInstall> pending;
    {
        const std::lock_guard lock(mutex_);
        pending = std::exchange(pending_install_, std::nullopt);
    }
    if (!pending) return;
    release_data(pending->rejection.message);
    rejection_ = pending->rejection;
    if (!pending->data) return;
    if (const auto created = make_replica(*pending); !created.ok()) {
        pending->data.reset();
        fail_replica(created.error());
    }
}

Status ReplicatedWriter::make_replica(const PendingInstall& pending) {
    QD_ASSIGN(auto state, store_.open(pending.data, pending.installed));
    QD_TRY(load_marker());
    const auto known = *inbox_->newer_set(std::nullopt);
    generation_ = known.generation;
    state.set = known.set;
    // An earlier incarnation may have sent entries of its epoch that never reached the disk, so the
    // term can continue only if that incarnation closed cleanly as the only replica.
    const bool resumes_term = first_incarnation_ && options_.replication.resumes_term;
    const bool was_primary = state.set.primary == config_.self &&
                             state.set.primary_start == config_.start &&
                             state.hard_state.epoch >= state.set.epoch;
    if (!first_incarnation_ || (was_primary && !resumes_term))
        config_.start = replication::ProcessStart(Random::entropy() | 1);
    first_incarnation_ = false;
    role_ = Role::kFollower;
    log_first_ = state.log_first;
    // Deliver the set after the cluster time, because it may start a primary term.
    state.set.version = replication::SetVersion(0);
    replica_.emplace(config_, state);
    replica_->set_cluster_time(options_.replication.port->now());
    replica_->set_quorum_available(quorum_);
    replica_->on_replica_set_changed(known.set);
    write_times_rotated_at_ = SystemClock::instance().now();
    request_lease_releases(known.set);
    log_debug("shard", "replica_state", "directory={} epoch={} log={}..{} applied={}",
              store_.data()->directory(), state.hard_state.epoch.value, state.log_first.value,
              state.log_last.seq.value, state.applied.value);
    return {};
}

/// Lease releases that removed replicas sent before this Replica existed were lost. Without them,
/// writes would wait for those leases to expire, as if the removal had just happened.
void ReplicatedWriter::request_lease_releases(const replication::ReplicaSet& set) {
    for (const auto& replica : set.replicas) {
        if (replica.in_sync || replica.lease_ms == 0 || replica.peer == config_.self) continue;
        replication::Message request;
        request.kind = replication::MessageKind::kReleaseRequest;
        request.from = config_.self;
        request.to = replica.peer;
        request.epoch = set.epoch;
        options_.replication.port->send(std::move(request));
    }
}

void ReplicatedWriter::take_set() {
    auto newer = inbox_->newer_set(generation_);
    if (!newer || !replica_) return;
    const auto forced = replica_->set().forced_promotions;
    replica_->on_replica_set_changed(newer->set);
    generation_ = newer->generation;
    if (replica_->set().forced_promotions > forced) store_.forget_times();
}

/// Forgets write times once no replica can have a divergent log that lacks those writes.
void ReplicatedWriter::maintain_write_times() {
    const auto now = SystemClock::instance().now();
    if (now - write_times_rotated_at_ < kWriteTimesRotation || store_.write_times_idle()) return;
    if (!options_.replication.port->lease_valid()) return;
    take_set();
    // Writes accepted without quorum exist on one replica only, even after quorum is restored.
    if (replica_->report().divergence || !all_in_sync(replica_->set())) return;
    if (!options_.replication.port->may_forget_times()) return;
    write_times_rotated_at_ = now;
    store_.rotate_write_times();
}

Status ReplicatedWriter::load_marker() {
    marker_.reset();
    const auto found = read_unmerged_marker(store_.data()->directory());
    if (found.ok()) marker_ = found->mark;
    // The store decides: older versions write no marker, and a corrupt one is replaced.
    if (const auto mark = store_.divergence()) return write_marker(*mark);
    if (found.ok() || found.error().code == ErrorCode::kNotFound) return {};
    if (found.error().code == ErrorCode::kIo) return found.error();
    return remove_unmerged_marker(store_.data()->directory());
}

Status ReplicatedWriter::write_marker(const replication::DivergenceMarker& mark) {
    if (marker_ == mark) return {};
    QD_TRY(write_unmerged_marker(store_.data()->directory(),
                                 {mark, options_.replication.port->ring()}));
    marker_ = mark;
    return {};
}

Status ReplicatedWriter::remove_marker_if_merged() {
    if (!marker_ || store_.divergence() || replica_->report().divergence) return {};
    // A forced promotion of another replica supersedes the writes. The marker stays, so that the
    // resync quarantines these files instead of deleting them.
    const auto& set = replica_->set();
    if (set.forced_promotions > marker_->forced_promotions && !set.in_sync(config_.self)) return {};
    QD_TRY(remove_unmerged_marker(store_.data()->directory()));
    marker_.reset();
    return {};
}

void ReplicatedWriter::take_inputs() {
    auto inputs = inbox_->take();
    quorum_ = inputs.quorum.value_or(quorum_);
    if (inputs.ticks > ticks_until_space_check_) {
        ticks_until_space_check_ = kSpaceCheckTicks;
        store_.space().poll();
    } else {
        ticks_until_space_check_ -= inputs.ticks;
    }
    // Tick first, because timeouts that the following inputs start count from the last tick.
    for (auto left = inputs.ticks; replica_ && left > 0; --left)
        replica_->tick();
    take_set();
    if (replica_) {
        if (const auto first = store_.data()->log().first(); first != log_first_) {
            log_first_ = first;
            replica_->on_log_compacted(first);
        }
        if (inputs.quorum) replica_->set_quorum_available(*inputs.quorum);
        if (inputs.ticks > 0) maintain_write_times();
        for (const auto& message : inputs.messages) {
            const auto stepped = replica_->step(message);
            if (!stepped.ok())
                log_warn("shard", "replication_message_rejected", "from={} error={:?}",
                         message.from.value, describe(stepped.error()));
        }
    }
    for (auto& read : inputs.reads)
        take_read(std::move(read));
    for (auto& task : inputs.tasks)
        task(replica_ ? &*replica_ : nullptr);
}

void ReplicatedWriter::take_read(ReplyGuard<bool> read) {
    const auto barrier = replica_ ? replica_->begin_read_barrier() : std::nullopt;
    const bool leased = options_.replication.port->lease_valid();
    // The lease may have been granted after a set that the replica has not seen yet.
    take_set();
    if (!barrier || !(leased || replica_->degraded_mode())) return read.complete(false);
    const auto ticket = next_read_++;
    if (!replica_->await_read(ticket, *barrier).ok()) return read.complete(false);
    reads_.emplace(ticket, std::move(read));
}

void ReplicatedWriter::take_update(PendingUpdate update) {
    if (!replica_) {
        update.waiter->respond(
            WriteFailure{WriteFailure::Kind::kRejected, replication::kNoPeer, rejection_.message}
                .to_error());
        return;
    }
    if (replica_->role() == Role::kPrimary) {
        auto admitted = store_.space().admit(update.operation, update.bytes);
        // A retry of a write that the previous primary appended needs no space and must succeed.
        if (!admitted.ok() && store_.data()->log().find(update.id)) admitted = {};
        // Another replica may have space, and the controller then makes it the primary.
        if (!admitted.ok() && replica_->set().in_sync_count() > 1) {
            const bool quota = admitted.error().code == ErrorCode::kInsufficientStorage;
            admitted = WriteFailure{quota ? WriteFailure::Kind::kOverQuota
                                          : WriteFailure::Kind::kCannotLog,
                                    config_.self, admitted.error().message}
                           .to_error();
        }
        if (!admitted.ok()) return update.waiter->respond(std::move(admitted).error());
    }
    ReplicatedUpdates::Params params;
    {
        const std::lock_guard lock(mutex_);
        params = params_;
    }
    updates_.take(std::move(update), *replica_, *store_.data(), params);
}

/// Processes Ready until the replica has no more work.
Status ReplicatedWriter::pump() {
    // Retry an application that failed because the disk was full.
    if (applying_) QD_TRY(apply());
    std::optional<replication::Write> to_write;
    while (true) {
        if (replica_->has_ready()) {
            auto ready = replica_->ready();
            // Publish before sending anything that depends on the new entries.
            publish();
            // Write last because it is slow, so that committed entries are applied and acknowledged
            // first.
            if (ready.write) to_write = std::move(ready.write);
            QD_TRY(process_ready(std::move(ready)));
            continue;
        }
        publish();
        if (!to_write) break;
        QD_TRY(write(*std::exchange(to_write, std::nullopt)));
    }
    store_.expire_trigger();
    store_.data()->retain_log_from(replica_->retain_log_from());
    return {};
}

Status ReplicatedWriter::process_ready(replication::Ready ready) {
    auto& port = *options_.replication.port;
    send(std::move(ready.messages));
    for (const auto& change : ready.proposals)
        port.propose(change);
    for (const auto& need : ready.transfers)
        port.transfer_needed(need);
    if (ready.apply) {
        applying_ = std::move(ready.apply);
        QD_TRY(apply());
    }
    for (const auto& response : ready.responses)
        updates_.respond(response);
    for (const auto& done : ready.reads) {
        if (auto node = reads_.extract(done.ticket); !node.empty())
            node.mapped().complete(done.settled);
    }
    if (!ready.resolve) return {};
    ReplicatedUpdates::Params params;
    {
        const std::lock_guard lock(mutex_);
        params = params_;
    }
    return updates_.resolve(*ready.resolve, *replica_, *store_.data(), params);
}

void ReplicatedWriter::send(std::vector<replication::Message> messages) {
    for (auto& message : messages) {
        if (message.fill_through.value != 0) {
            const auto filled = store_.fill(message, config_.message_bytes_max);
            if (!filled.ok()) {
                const auto& error = filled.error();
                log_debug("shard", "log_read_failed", "error={:?}", describe(error));
                if (error.code == ErrorCode::kChecksum) options_.hooks.on_corruption(error);
            }
            if (!filled.ok() || !*filled) continue;
        }
        options_.replication.port->send(std::move(message));
    }
}

Status ReplicatedWriter::write(const replication::Write& write) {
    Status status;
    // A primary checks the space before it appends, and has already sent these entries.
    if (!write.entries.empty() && replica_->role() == Role::kFollower) {
        store_.space().poll_if_low();
        if (!store_.space().admit(write.entries).ok())
            status = Error{ErrorCode::kInsufficientStorage, "the disk is nearly full"};
    }
    // The marker must be durable before the first write without quorum is acknowledged.
    if (status.ok() && write.hard_state && write.hard_state->divergence)
        status = write_marker(*write.hard_state->divergence);
    if (status.ok()) status = store_.write(write);
    const bool full = !status.ok() && status.error().code == ErrorCode::kInsufficientStorage;
    if (full != disk_full_) {
        disk_full_ = full;
        log_warn("shard", full ? "disk_full" : "disk_space_recovered", "folder={}",
                 store_.data()->directory());
    }
    if (full) {
        replica_->on_write_failed();
        return {};
    }
    QD_TRY(status);
    replica_->written();
    if (write.apply_with_write) options_.hooks.on_applied();
    return {};
}

Status ReplicatedWriter::apply() {
    const auto applied = store_.apply(*applying_);
    // The entries are in the log, so the next tick retries.
    if (!applied.ok() && applied.error().code == ErrorCode::kInsufficientStorage) return {};
    QD_TRY(applied);
    const auto last = applying_->last;
    applying_.reset();
    replica_->applied(last);
    options_.hooks.on_applied();
    return {};
}

/// Publishes to reads whether any entry that may have been acknowledged is not applied yet.
void ReplicatedWriter::publish() {
    degraded_.store(replica_->degraded_mode());
    const auto barrier = replica_->begin_read_barrier();
    const auto caught_up = barrier && barrier->barrier_seq <= store_.data()->applied().seq;
    inbox_->read_barrier().publish(*generation_, !barrier    ? BarrierState::kNotServing
                                                 : caught_up ? BarrierState::kCaughtUp
                                                             : BarrierState::kPending);
}

void ReplicatedWriter::report_state() {
    const auto role = replica_->role();
    if (role != role_) {
        role_ = role;
        log_info("shard", role == Role::kPrimary ? "became_primary" : "stepped_down",
                 "directory={} epoch={}", store_.data()->directory(), replica_->set().epoch.value);
    }
    const auto degraded = current_degraded_status();
    auto report = replica_->report();
    report.full = store_.space().is_low();
    const auto now = SystemClock::instance().now();
    const std::lock_guard lock(mutex_);
    report_ = report;
    is_primary_ = role == Role::kPrimary;
    reported_at_ = now;
    degraded_status_ = degraded;
    divergent_log_ = replica_->divergence();
    update_catch_up_progress(replica_->catching_up_replicas());
}

std::optional<DegradedStatus> ReplicatedWriter::current_degraded_status() {
    const auto mark = store_.divergence();
    if (!replica_->degraded_mode() || !mark) return std::nullopt;
    const auto& log = store_.data()->log();
    auto status = degraded_mode().value_or(DegradedStatus{});
    if (status.since == replication::WriteTime()) {
        const OpSeq first(mark->applied.value + 1);
        const auto times = log.times(first, first);
        status.since = times.ok() ? times->front() : replication::WriteTime();
    }
    status.operations = log.last().seq.value - mark->applied.value;
    return status;
}

std::optional<DegradedStatus> ReplicatedWriter::degraded_mode() const {
    const std::lock_guard lock(mutex_);
    return degraded_status_;
}

std::optional<replication::DivergentRange> ReplicatedWriter::divergence() const {
    const std::lock_guard lock(mutex_);
    return divergent_log_;
}

/// REQUIRES: `mutex_` is held.
void ReplicatedWriter::update_catch_up_progress(
    const std::vector<replication::CatchUpProgress>& current) {
    auto previous = std::exchange(catching_up_replicas_, {});
    for (const auto& replica : current) {
        const auto known =
            std::find_if(previous.begin(), previous.end(), [&](const CatchUpTracker& other) {
                return other.progress.peer == replica.peer && other.from <= replica.match;
            });
        CatchUpTracker tracker = known != previous.end()
                                     ? *known
                                     : CatchUpTracker{{replica.peer, reported_at_}, replica.match};
        tracker.progress.done = replica.match.value - tracker.from.value;
        tracker.progress.all = replica.last.value - tracker.from.value;
        catching_up_replicas_.push_back(tracker);
    }
}

std::vector<CatchUpProgress> ReplicatedWriter::catching_up_replicas() const {
    const std::lock_guard lock(mutex_);
    std::vector<CatchUpProgress> replicas;
    for (const auto& tracker : catching_up_replicas_)
        replicas.push_back(tracker.progress);
    return replicas;
}

void ReplicatedWriter::release_data(const std::string& reason) {
    if (generation_) inbox_->read_barrier().publish(*generation_, BarrierState::kNotServing);
    {
        const std::lock_guard lock(mutex_);
        report_.reset();
        degraded_status_.reset();
        divergent_log_.reset();
        catching_up_replicas_.clear();
    }
    replica_.reset();
    applying_.reset();
    store_.close();
    updates_.fail_all({WriteFailure::Kind::kUnknown, replication::kNoPeer, reason});
    for (auto& [ticket, read] : std::exchange(reads_, {}))
        read.complete(false);
}

void ReplicatedWriter::fail_replica(const Error& error) {
    rejection_ = {ErrorCode::kUnavailable, "the shard is being reopened"};
    // Release the store first, so that it can be closed and reopened.
    release_data(rejection_.message);
    options_.hooks.on_failure(error);
}

void ReplicatedWriter::wait_until_applied(Reply<bool> reply) {
    const auto& barrier_state = inbox_->read_barrier();
    const auto first = barrier_state.poll();
    if (first.state != BarrierState::kPending) {
        const bool leased = first.state == BarrierState::kCaughtUp &&
                            (degraded_.load() || options_.replication.port->lease_valid());
        // If the set changed meanwhile, the lease may belong to the new one, so use the strand.
        if (barrier_state.poll().generation == first.generation) return reply(leased);
    }
    inbox_->put_read(std::move(reply));
}

void ReplicatedWriter::merge(std::vector<replication::Entry> entries, OperationId id,
                             Deadline deadline, Reply<MergeOutcome> reply) {
    ReplicatedUpdates::Merge merge;
    merge.entries = std::move(entries);
    merge.outcome = std::make_shared<MergeOutcome>();
    merge.id = id;
    merge.waiter =
        std::make_shared<UpdateWaiter>(true, [outcome = merge.outcome, reply = std::move(reply)](
                                                 Result<model::UpdateResult> result) mutable {
            if (result.ok()) return reply(std::move(*outcome));
            reply(std::move(result).error());
        });
    merge.waiter->start_timer(deadline, merge_timed_out());
    auto task = [this, merge = std::move(merge)](replication::Replica* replica) mutable {
        if (replica == nullptr) return merge.waiter->respond(rejection_);
        std::size_t bytes = 0;
        for (const auto& entry : merge.entries)
            bytes += replication::entry_bytes(entry);
        if (const auto admitted = store_.space().admit(bytes); !admitted.ok()) {
            return merge.waiter->respond(
                WriteFailure{WriteFailure::Kind::kCannotLog, config_.self, admitted.error().message}
                    .to_error());
        }
        updates_.take(std::move(merge), *replica, *store_.data());
    };
    ignore_result(inbox_->put(std::move(task)), "a dropped task reports its own failure");
}

void ReplicatedWriter::begin_install(replication::SnapshotPosition position, Reply<void> reply) {
    auto task = [this, position = std::move(position), guard = ReplyGuard<void>(std::move(reply))](
                    replication::Replica* replica) mutable {
        if (replica == nullptr) return guard.complete(rejection_);
        if (auto begun = replica->begin_install(position); !begun.ok())
            return guard.complete(std::move(begun));
        // The replica has no state that is not on disk, so it can be rebuilt after the
        // installation.
        rejection_ = {ErrorCode::kUnavailable, "the shard is being replaced"};
        release_data(rejection_.message);
        guard.complete({});
    };
    ignore_result(inbox_->put(std::move(task)), "a dropped task reports its own failure");
}

void ReplicatedWriter::stop() {
    inbox_->close();
    {
        const std::lock_guard lock(mutex_);
        pending_install_.reset();
    }
    release_data("the shard stopped");
}

}  // namespace qdrantd::shard
