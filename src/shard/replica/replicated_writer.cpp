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

using Kind = WriteFailure::Kind;
using replication::Role;
using State = ReadBarrier::State;

constexpr Duration kOneMs = std::chrono::milliseconds(1);
/// At the free space of the disk, where nobody writes.
constexpr std::uint32_t kTicksBetweenLooks = 4;
/// Without a turn of the lane. A turn comes with every tick, and where a copy rests every two
/// seconds.
constexpr Duration kStandsStill = std::chrono::seconds(5);
/// A primary that rests says so often that it is there; in ticks. A copy that does not answer is
/// asked again with every usual sign of life, before it counts as silent.
constexpr std::uint32_t kPrimaryRests = 20;
/// The others are woken by that, and have nothing to tell by themselves.
constexpr std::uint32_t kFollowerRests = 50;
/// Between two turns of the times. A lease that holds after it was asked for behind the one before.
constexpr Duration kTimesTurn = 5 * replication::kLeaseDurationWithDrift;

/// Whether nobody is outside of the set who may have taken writes alone.
bool all_in_sync(const replication::ReplicaSet& set) {
    return std::all_of(set.replicas.begin(), set.replicas.end(), [](const auto& copy) {
        return copy.in_sync || copy.state == replication::ReplicaState::kDropped ||
               copy.state == replication::ReplicaState::kListener;
    });
}

Error not_merged() {
    return {ErrorCode::kTimeout, "the merge was not confirmed in time; it may still be done"};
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
          inbox_options(config_, [this] { return options_.run_between_batches([this] { run_step({}); }); }),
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
        next_ = Next{std::move(data), std::move(rejection), installed};
        start = !std::exchange(ticking_, true);
    }
    if (start) inbox_->start();
    // Reads wait for the lane rather than being told that this copy does not serve.
    if (start && options_.replication.resumes_term) inbox_->mark().publish(0, State::kPending);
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

/// A lane that stands still, as one whose disk neither writes nor fails, serves nobody.
std::optional<replication::ReplicaReport> ReplicatedWriter::report() const {
    const auto now = SystemClock::instance().now();
    const std::lock_guard lock(mutex_);
    auto report = report_;
    if (report && is_primary_ && now - reported_at_ >= kStandsStill) report->resigning = true;
    return report;
}

bool ReplicatedWriter::idle(const ShardData& data) const {
    const std::lock_guard lock(mutex_);
    return !next_ && report_ && !report_->fenced && !report_->resigning &&
           report_->applied == report_->appended.seq && data.log().last().seq == report_->applied;
}

void ReplicatedWriter::commit(std::vector<PendingUpdate> group) { run_step(std::move(group)); }

void ReplicatedWriter::run_step(std::vector<PendingUpdate> group) {
    try {
        if (const auto done = process_inputs(std::move(group)); !done.ok()) fail_replica(done.error());
    } catch (const std::bad_alloc&) {
        // What is in memory may be half changed; the disk knows what is true.
        fail_replica(out_of_memory());
    }
    inbox_->finish_step(quiesce_ticks());
}

Status ReplicatedWriter::process_inputs(std::vector<PendingUpdate> group) {
    take_next();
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

/// In how many ticks the copy wants to be looked at again, if nothing comes.
std::uint32_t ReplicatedWriter::quiesce_ticks() const {
    if (!replica_ || applying_ || disk_full_ || store_.waits() || !replica_->is_quiescent()) return 1;
    if (replica_->role() == Role::kFollower) return kFollowerRests;
    return std::clamp(config_.unresponsive_ticks * 2 / 5, 1U, kPrimaryRests);
}

/// Another opening of the shard's files, or none.
void ReplicatedWriter::take_next() {
    std::optional<Next> next;
    {
        const std::lock_guard lock(mutex_);
        next = std::exchange(next_, std::nullopt);
    }
    if (!next) return;
    release_data(next->rejection.message);
    rejection_ = next->rejection;
    if (!next->data) return;
    if (const auto made = make_replica(*next); !made.ok()) {
        next->data.reset();
        fail_replica(made.error());
    }
}

Status ReplicatedWriter::make_replica(const Next& next) {
    QD_ASSIGN(auto state, store_.open(next.data, next.installed));
    QD_TRY(load_marker());
    const auto known = *inbox_->newer_set(std::nullopt);
    generation_ = known.generation;
    state.set = known.set;
    // An earlier life of this copy may have sent entries of the epoch that the disk never had,
    // unless it ended with all it had on the disk, and had nobody to send to.
    const bool resumes_term = first_incarnation_ && options_.replication.resumes_term;
    const bool reigned = state.set.primary == config_.self &&
                         state.set.primary_start == config_.start &&
                         state.hard_state.epoch >= state.set.epoch;
    if (!first_incarnation_ || (reigned && !resumes_term))
        config_.start = replication::ProcessStart(Random::entropy() | 1);
    first_incarnation_ = false;
    role_ = Role::kFollower;
    log_first_ = state.log_first;
    // Told after the time, for a reign may begin with it.
    state.set.version = replication::SetVersion(0);
    replica_.emplace(config_, state);
    replica_->set_cluster_time(options_.replication.port->now());
    replica_->set_quorum_available(majority_);
    replica_->on_replica_set_changed(known.set);
    write_times_rotated_at_ = SystemClock::instance().now();
    propose_self_removals(known.set);
    log_debug("shard", "replica", "folder={} epoch={} log={}..{} applied={}",
              store_.data()->directory(), state.hard_state.epoch.value, state.log_first.value,
              state.log_last.seq.value, state.applied.value);
    return {};
}

/// What removed copies told before this replica began went to nobody. Without it, writes wait until
/// their leases have run out, as if they had been removed just now.
void ReplicatedWriter::propose_self_removals(const replication::ReplicaSet& set) {
    for (const auto& copy : set.replicas) {
        if (copy.in_sync || copy.lease_ms == 0 || copy.peer == config_.self) continue;
        replication::Message asked;
        asked.kind = replication::MessageKind::kReleaseRequest;
        asked.from = config_.self;
        asked.to = copy.peer;
        asked.epoch = set.epoch;
        options_.replication.port->send(std::move(asked));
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

/// Forgets what only a merge would ask for, once no copy can have a branch that does not know it.
void ReplicatedWriter::maintain_write_times() {
    const auto now = SystemClock::instance().now();
    if (now - write_times_rotated_at_ < kTimesTurn || store_.write_times_idle()) return;
    if (!options_.replication.port->lease_valid()) return;
    take_set();
    // What was taken alone has one copy, also once consensus is back.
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
    QD_TRY(
        write_unmerged_marker(store_.data()->directory(), {mark, options_.replication.port->ring()}));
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
    majority_ = inputs.majority.value_or(majority_);
    if (inputs.ticks > ticks_until_space_check_) {
        ticks_until_space_check_ = kTicksBetweenLooks;
        store_.space().poll();
    } else {
        ticks_until_space_check_ -= inputs.ticks;
    }
    // First, for times of what comes now count from the last of them.
    for (auto left = inputs.ticks; replica_ && left > 0; --left)
        replica_->tick();
    take_set();
    if (replica_) {
        if (const auto first = store_.data()->log().first(); first != log_first_) {
            log_first_ = first;
            replica_->on_log_compacted(first);
        }
        if (inputs.majority) replica_->set_quorum_available(*inputs.majority);
        if (inputs.ticks > 0) maintain_write_times();
        for (const auto& message : inputs.messages) {
            const auto taken = replica_->step(message);
            if (!taken.ok())
                log_warn("shard", "message", "from={} error={:?}", message.from.value,
                         describe(taken.error()));
        }
    }
    for (auto& read : inputs.reads)
        consume_read_options(std::move(read));
    for (auto& task : inputs.tasks)
        task(replica_ ? &*replica_ : nullptr);
}

void ReplicatedWriter::consume_read_options(ReplyGuard<bool> read) {
    const auto note = replica_ ? replica_->begin_read_barrier() : std::nullopt;
    const bool leased = options_.replication.port->lease_valid();
    // The lease may be one that was given after a set that is not known here yet.
    take_set();
    if (!note || !(leased || replica_->degraded_mode())) return read.complete(false);
    const auto ticket = next_read_++;
    if (!replica_->await_read(ticket, *note).ok()) return read.complete(false);
    reads_.emplace(ticket, std::move(read));
}

void ReplicatedWriter::take_update(PendingUpdate update) {
    if (!replica_) {
        update.waiter->answer(
            WriteFailure{Kind::kRejected, replication::kNoPeer, rejection_.message}.to_error());
        return;
    }
    if (replica_->role() == Role::kPrimary) {
        auto admitted = store_.space().admit(update.operation, update.bytes);
        // What another primary has logged before it made way is done, and is told so.
        if (!admitted.ok() && store_.data()->log().find(update.id)) admitted = {};
        // Another copy may have room; the controller lets it reign then.
        if (!admitted.ok() && replica_->set().in_sync_count() > 1) {
            const bool quota = admitted.error().code == ErrorCode::kInsufficientStorage;
            admitted = WriteFailure{quota ? Kind::kOverQuota : Kind::kCannotLog, config_.self,
                                    admitted.error().message}
                           .to_error();
        }
        if (!admitted.ok()) return update.waiter->answer(std::move(admitted).error());
    }
    ReplicatedUpdates::Params params;
    {
        const std::lock_guard lock(mutex_);
        params = params_;
    }
    updates_.take(std::move(update), *replica_, *store_.data(), params);
}

/// Carries out what the replica asks for until it asks for nothing.
Status ReplicatedWriter::pump() {
    // What a full disk kept back.
    if (applying_) QD_TRY(apply());
    std::optional<replication::Write> to_write;
    while (true) {
        if (replica_->has_ready()) {
            auto ready = replica_->ready();
            // Before anything leaves that rests on what was logged.
            publish();
            // Last, for everything else takes no time: what is confirmed is applied and told first.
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
    for (const auto& answer : ready.responses)
        updates_.answer(answer);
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
                log_debug("shard", "fill", "error={:?}", describe(error));
                if (error.code == ErrorCode::kChecksum) options_.hooks.on_corruption(error);
            }
            if (!filled.ok() || !*filled) continue;
        }
        options_.replication.port->send(std::move(message));
    }
}

Status ReplicatedWriter::write(const replication::Write& write) {
    Status status;
    // A primary's clients were refused before; what it sent is on its way to the others.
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
        log_warn("shard", full ? "disk_full" : "disk_takes_writes", "folder={}",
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
    // The log has it; tried again with the next tick.
    if (!applied.ok() && applied.error().code == ErrorCode::kInsufficientStorage) return {};
    QD_TRY(applied);
    const auto last = applying_->last;
    applying_.reset();
    replica_->applied(last);
    options_.hooks.on_applied();
    return {};
}

/// Tells reads whether anything that may have been acknowledged waits to be applied.
void ReplicatedWriter::publish() {
    degraded_.store(replica_->degraded_mode());
    const auto note = replica_->begin_read_barrier();
    const auto settled = note && note->barrier_seq <= store_.data()->applied().seq;
    inbox_->mark().publish(*generation_, !note     ? State::kNotServing
                                         : settled ? State::kCaughtUp
                                                   : State::kPending);
}

void ReplicatedWriter::report_state() {
    const auto role = replica_->role();
    if (role != role_) {
        role_ = role;
        log_info("shard", role == Role::kPrimary ? "is_primary" : "is_primary_no_more",
                 "folder={} epoch={}", store_.data()->directory(), replica_->set().epoch.value);
    }
    const auto stand_in = current_degraded_status();
    auto report = replica_->report();
    report.full = store_.space().is_low();
    const auto now = SystemClock::instance().now();
    const std::lock_guard lock(mutex_);
    report_ = report;
    is_primary_ = role == Role::kPrimary;
    reported_at_ = now;
    degraded_status_ = stand_in;
    divergent_log_ = replica_->divergence();
    update_catch_up_progress(replica_->catching_up_replicas());
}

std::optional<DegradedStatus> ReplicatedWriter::current_degraded_status() {
    const auto mark = store_.divergence();
    if (!replica_->degraded_mode() || !mark) return std::nullopt;
    const auto& log = store_.data()->log();
    auto now = degraded_mode().value_or(DegradedStatus{});
    if (now.since == replication::WriteTime()) {
        const OpSeq first(mark->applied.value + 1);
        const auto times = log.times(first, first);
        now.since = times.ok() ? times->front() : replication::WriteTime();
    }
    now.operations = log.last().seq.value - mark->applied.value;
    return now;
}

std::optional<DegradedStatus> ReplicatedWriter::degraded_mode() const {
    const std::lock_guard lock(mutex_);
    return degraded_status_;
}

std::optional<replication::DivergentRange> ReplicatedWriter::divergence() const {
    const std::lock_guard lock(mutex_);
    return divergent_log_;
}

/// REQUIRES: the lock is held.
void ReplicatedWriter::update_catch_up_progress(const std::vector<replication::CatchUpProgress>& now) {
    auto before = std::exchange(catching_up_replicas_, {});
    for (const auto& one : now) {
        const auto known = std::find_if(before.begin(), before.end(), [&](const CatchUpTracker& other) {
            return other.copy.peer == one.peer && other.from <= one.match;
        });
        CatchUpTracker catching_up_replicas = known != before.end() ? *known : CatchUpTracker{{one.peer, reported_at_}, one.match};
        catching_up_replicas.copy.done = one.match.value - catching_up_replicas.from.value;
        catching_up_replicas.copy.all = one.last.value - catching_up_replicas.from.value;
        catching_up_replicas_.push_back(catching_up_replicas);
    }
}

std::vector<CatchUpProgress> ReplicatedWriter::catching_up_replicas() const {
    const std::lock_guard lock(mutex_);
    std::vector<CatchUpProgress> replicas;
    for (const auto& one : catching_up_replicas_)
        replicas.push_back(one.copy);
    return replicas;
}

void ReplicatedWriter::release_data(const std::string& why) {
    if (generation_) inbox_->mark().publish(*generation_, State::kNotServing);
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
    updates_.fail_all({Kind::kUnknown, replication::kNoPeer, why});
    for (auto& [ticket, read] : std::exchange(reads_, {}))
        read.complete(false);
}

void ReplicatedWriter::fail_replica(const Error& error) {
    rejection_ = {ErrorCode::kUnavailable, "the shard is being reopened"};
    // What holds the store is let go first, so that it can be closed and opened anew.
    release_data(rejection_.message);
    options_.hooks.on_failure(error);
}

void ReplicatedWriter::wait_until_applied(Reply<bool> reply) {
    const auto& mark = inbox_->mark();
    const auto first = mark.poll();
    if (first.state != State::kPending) {
        const bool leased = first.state == State::kCaughtUp &&
                            (degraded_.load() || options_.replication.port->lease_valid());
        // A set that came between, and with it perhaps the lease, is looked at on the lane.
        if (mark.poll().generation == first.generation) return reply(leased);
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
    merge.waiter->start_timer(deadline, not_merged());
    auto task = [this, merge = std::move(merge)](replication::Replica* replica) mutable {
        if (replica == nullptr) return merge.waiter->answer(rejection_);
        std::size_t bytes = 0;
        for (const auto& entry : merge.entries)
            bytes += replication::entry_bytes(entry);
        if (const auto room = store_.space().admit(bytes); !room.ok()) {
            return merge.waiter->answer(
                WriteFailure{Kind::kCannotLog, config_.self, room.error().message}.to_error());
        }
        updates_.take(std::move(merge), *replica, *store_.data());
    };
    ignore_result(inbox_->put(std::move(task)), "told by its end");
}

void ReplicatedWriter::begin_install(replication::SnapshotPosition mark, Reply<void> reply) {
    auto task = [this, mark = std::move(mark),
                 told = ReplyGuard<void>(std::move(reply))](replication::Replica* replica) mutable {
        if (replica == nullptr) return told.complete(rejection_);
        if (auto begun = replica->begin_install(mark); !begun.ok())
            return told.complete(std::move(begun));
        // It keeps no promise that the disk does not know of, so the next one is made anew.
        rejection_ = {ErrorCode::kUnavailable, "the shard is being replaced"};
        release_data(rejection_.message);
        told.complete({});
    };
    ignore_result(inbox_->put(std::move(task)), "told by its end");
}

void ReplicatedWriter::stop() {
    inbox_->close();
    {
        const std::lock_guard lock(mutex_);
        next_.reset();
    }
    release_data("the shard stopped");
}

}  // namespace qdrantd::shard
