// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/replication_world.hpp"

#include <cstdio>

#include <fmt/format.h>

#include <qdrantd/replication/describe.hpp>
#include <qdrantd/replication/lease_release.hpp>

#include "replication/core.hpp"

namespace qdrantd::replication::sim {

namespace {
constexpr std::uint32_t kRestTicks = 20;
}  // namespace

World::World(std::uint64_t seed, std::uint64_t turns, bool trace)
    : random_(seed),
      plan_(Plan::draw(random_, turns)),
      quiesces_(seed >= kFirstQuiescingSeed),
      trace_(trace) {
    ReplicaSet set;
    set.primary = PeerId(1);
    set.write_consistency_factor = plan_.factor;
    std::vector<PeerId> ids;
    peers_.resize(plan_.peers);
    for (std::uint64_t i = 1; i <= plan_.peers; ++i) {
        auto& one = peer(PeerId(i));
        one.id = PeerId(i);
        one.rate = plan_.skew ? 0.92 + random_.unit() * 0.18 : 1.0;
        one.clock_ms += random_.unit() * 5000;
        ids.push_back(one.id);
        if (i > plan_.replicas) continue;
        ReplicaRecord copy;
        copy.peer = one.id;
        copy.in_sync = i <= plan_.members;
        copy.state = copy.in_sync ? ReplicaState::kActive : ReplicaState::kCatchingUp;
        set.replicas.push_back(copy);
    }
    set.primary_start = ProcessStart(1);
    Consensus::Environment around;
    around.running = [this](PeerId id) { return running(id); };
    around.linked = [this](PeerId from, PeerId to) { return !cut_.contains({from, to}); };
    around.clock = [this](PeerId id) { return clock(peer(id)); };
    around.applied = [this](PeerId id) { return peer(id).index; };
    around.committed = [this](const SetChange& change, bool done) {
        trace_line(fmt::format("consensus {} {}", describe(change), done ? "done" : "void"));
        if (!done || change.kind != ChangeKind::kForcePromote) return;
        check_longest(change.peer);
        checker_.on_forced(peer(change.peer).disk, consensus_->newest().epoch);
    };
    consensus_.emplace(ids, set, random_, around);
    for (auto& one : peers_)
        start(one);
}

void World::trace_line(const std::string& line) const {
    if (trace_) std::printf("%lu %s\n", now_, line.c_str());
}

bool World::running(PeerId id) const {
    const auto& one = peer(id);
    const bool point_exists = one.replica.has_value() || one.without_shard_until > now_;
    return point_exists && one.paused_until <= now_;
}

TimePoint World::clock(const Peer& one) const {
    return TimePoint(std::chrono::microseconds(static_cast<std::int64_t>(one.clock_ms * 1000)));
}

void World::start(Peer& one) {
    auto config = plan_.limits;
    config.self = one.id;
    one.start = config.start = ProcessStart(next_start_++);
    StartState state;
    state.hard_state = one.disk.hard;
    state.log_first = one.disk.first;
    state.log_last = one.disk.last();
    state.history = one.disk.history.starts();
    state.applied = one.disk.applied;
    state.set = consensus_->state(one.index);
    state.may_have_lost_entries = one.lost_tail;
    one.lease = LeaseHolder();
    one.replica.emplace(config, state);
    one.tick_at = one.clock_ms + 100;
    one.ticks_due = 0;
    one.committed = one.disk.applied;
    trace_line(fmt::format("start {}", describe(*one.replica)));
}

/// Whatever was not durable is gone; a write that was out may have become durable or not.
void World::crash(Peer& one, bool power, std::uint64_t turns) {
    if (!one.replica) return;
    if (one.write && random_.chance(0.5)) {
        one.disk.write(*one.write);
        if (one.write->apply_with_write) {
            checker_.on_apply(one.disk, one.disk.last().seq);
            one.disk.apply_through(one.disk.last().seq);
        }
    }
    for (auto& transfer : transfers_) {
        // The swap to the new state is atomic, before or after the crash.
        if (transfer.target != one.id || transfer.end_at == 0) continue;
        if (random_.chance(0.5)) {
            one.disk.install(transfer.mark, transfer.content, transfer.ids);
            one.synced = one.disk;
        }
        transfer.end_at = 0;
    }
    if (power && !plan_.disk_durability) {
        // The boot id tells that the machine went down, not whether anything is missing.
        one.disk = one.synced;
        one.lost_tail = true;
    }
    one.replica.reset();
    one.write.reset();
    one.apply.reset();
    one.resolve.reset();
    one.tickets.clear();
    one.reads.clear();
    one.backlog.clear();
    one.paused_until = 0;
    one.up_at = now_ + turns;
    trace_line(fmt::format("crash {}{}", one.id.value, power ? " power" : ""));
}

void World::apply_consensus(Peer& one) {
    if (one.index >= consensus_->commit()) return;
    const auto leader = consensus_->leader();
    if (leader == kNoPeer) return;
    if (leader != one.id && (!running(leader) || cut_.contains({leader, one.id}))) return;
    if (faults_ && random_.chance(plan_.consensus_lag)) return;
    ++one.index;
    if (!one.replica) return;
    wake(one);
    one.replica->on_replica_set_changed(consensus_->state(one.index));
    for (auto& message :
         release_messages(consensus_->state(one.index - 1), consensus_->state(one.index), one.id))
        send(one.id, message.to, message);
    pump(one);
}

void World::finish_write(Peer& one) {
    const bool full = one.disk_full_until > now_;
    const auto write = *std::exchange(one.write, std::nullopt);
    if (full) {
        trace_line(fmt::format("{} cannot write", one.id.value));
        one.replica->on_write_failed();
        return;
    }
    one.disk.write(write);
    if (write.apply_with_write && !write.entries.empty()) {
        checker_.on_apply(one.disk, write.entries.back().position.seq);
        one.disk.apply_through(write.entries.back().position.seq);
        checker_.on_applied(one.disk);
    }
    if (write.hard_state) {
        // The hard state is always synced, and with it all that was written before.
        one.synced = one.disk;
        if (!write.hard_state->fenced && !one.replica->core().hard_state().fenced)
            one.lost_tail = false;
    }
    one.replica->written();
    // The only copy confirmed it when the write began.
    if (write.apply_with_write) one.committed = one.replica->core().committed();
}

void World::finish_apply(Peer& one) {
    const auto apply = *std::exchange(one.apply, std::nullopt);
    checker_.on_apply(one.disk, apply.last);
    one.disk.apply_through(apply.last);
    checker_.on_applied(one.disk);
    one.replica->applied(apply.last);
}

void World::process_ready(Peer& one, Ready& ready) {
    steps_ += 1;
    if (ready.write) {
        if (one.write) throw Violation("0 two writes are out");
        trace_line(fmt::format("{} {}", one.id.value, describe(*ready.write)));
        one.write = std::move(ready.write);
        const bool slow = faults_ && random_.chance(plan_.slow_disk);
        one.write_at = now_ + (slow ? 1 + random_.below(20) : random_.below(2));
    }
    if (ready.apply) {
        if (one.apply) throw Violation("0 two applications are out");
        trace_line(fmt::format("{} {}", one.id.value, describe(*ready.apply)));
        one.apply = std::move(ready.apply);
        one.apply_at = now_ + random_.below(2);
    }
    if (ready.resolve) one.resolve = ready.resolve;
    for (auto& message : ready.messages) {
        if (message.fill_through.value != 0) {
            // From the disk, as much as is there.
            const auto low = next(message.previous.seq);
            if (!one.disk.has(low)) continue;
            const auto most = 1 + random_.below(4);
            for (auto seq = low;
                 seq <= message.fill_through && one.disk.has(seq) && message.entries.size() < most;
                 seq = next(seq))
                message.entries.push_back(one.disk.at(seq));
            message.fill_through = OpSeq(0);
        }
        send(one.id, message.to, message);
    }
    for (const auto& change : ready.proposals)
        send(one.id, kNoPeer, change);
    for (const auto& need : ready.transfers)
        make_transfer(one.id, need);
    handle_responses(one, ready);
}

/// What a primary confirms is on as many disks as the write consistency factor asks, counting the
/// copies that are known to follow its log.
void World::check_factor(Peer& one) {
    const auto& core = one.replica->core();
    const auto before = std::exchange(one.committed, core.committed());
    if (!core.primary_term() || core.committed() <= before || core.committed() < core.primary_term()->first ||
        !plan_.disk_durability)
        return;
    std::size_t able = 1;
    for (const auto& [id, progress] : core.primary_term()->replicas) {
        const auto state = core.set().find(id)->state;
        const bool catching_up_replicas = state == ReplicaState::kActive || state == ReplicaState::kCatchingUp;
        if (catching_up_replicas && progress.log_matches && progress.state != ProgressState::kTransfer) ++able;
    }
    std::size_t holders = 0;
    for (const auto& other : peers_)
        holders += other.disk.last().seq >= core.committed() ? 1U : 0U;
    if (holders < std::min<std::size_t>(plan_.factor, able))
        throw Violation("9 confirmed below the write consistency factor");
}

void World::pump(Peer& one) {
    for (int i = 0; one.replica && one.replica->has_ready() && i < 50; ++i) {
        auto ready = one.replica->ready();
        process_ready(one, ready);
        const auto& core = one.replica->core();
        if (core.primary_term() && core.primary_term()->epoch != one.last_primary_epoch) {
            one.last_primary_epoch = core.primary_term()->epoch;
            checker_.on_primary_elected(one.last_primary_epoch, one.id, one.start);
        }
        if (core.applied() > core.committed() || core.committed() > core.log().durable())
            throw Violation("0 applied <= confirmed <= logged does not hold");
        check_factor(one);
        if (core.primary_term() &&
            core.primary_term()->uncommitted.size() > plan_.limits.uncommitted_operations_max + 1)
            throw Violation("9 more operations are unconfirmed than allowed");
        if (core.primary_term()) {
            for (const auto& [id, progress] : core.primary_term()->replicas) {
                if (progress.inflight.size() > plan_.limits.inflight_messages_max)
                    throw Violation("9 more messages are under way than allowed");
            }
        }
    }
}

/// The ticks that are due come before any other input.
void World::wake(Peer& one) {
    for (; one.ticks_due > 0; --one.ticks_due)
        one.replica->tick();
}

void World::step_peer(Peer& one) {
    one.clock_ms += static_cast<double>(kTurnMs) * one.rate;
    if (!one.replica) {
        if (one.without_shard_until > now_) {
            apply_consensus(one);
            if (one.clock_ms < one.tick_at) return;
            one.tick_at = one.clock_ms + 100;
            send(one.id, kNoPeer, Report{std::nullopt});
        } else if (one.up_at <= now_) {
            start(one);
            pump(one);
        }
        return;
    }
    if (one.paused_until > now_) return;
    for (const auto& packet : std::exchange(one.backlog, {}))
        take(one, packet);
    if (one.write && one.write_at <= now_) finish_write(one);
    pump(one);
    if (one.apply && one.apply_at <= now_) finish_apply(one);
    pump(one);
    if (one.resolve && random_.chance(0.5)) {
        const auto ticket = *std::exchange(one.resolve, std::nullopt);
        // The operation may have been answered meanwhile, with the end of the reign.
        const auto id = one.tickets.find(ticket);
        const auto write = id == one.tickets.end() ? writes_.end() : writes_.find(id->second);
        Mutation mutation;
        if (write != writes_.end()) mutation = one.disk.content.add_one(write->second.asked.point);
        one.replica->resolved(ticket, mutation);
    }
    apply_consensus(one);
    one.replica->set_quorum_available(consensus_->majority());
    // Ticks that a pause kept back do not come later.
    if (one.clock_ms >= one.tick_at) {
        ++one.ticks_due;
        if (!quiesces_ || !one.replica->is_quiescent() || one.ticks_due >= kRestTicks) wake(one);
        one.tick_at = one.clock_ms + 100;
        send(one.id, kNoPeer, Report{one.replica->report()});
    }
    if (one.clock_ms >= one.lease_at) {
        one.lease_at = one.clock_ms + 250;
        send(one.id, kNoPeer, one.lease.make_request(one.id, clock(one), one.index));
    }
    pump(one);
    continue_reads(one);
    pump(one);
    if (!plan_.disk_durability && now_ % plan_.sync_turns == 0) one.synced = one.disk;
}

void World::check() {
    checker_.check_members(consensus_->newest(), [this](PeerId id) -> const Disk* {
        const auto& one = peer(id);
        return one.lost_tail ? nullptr : &one.disk;
    });
}

void World::turn() {
    ++now_;
    if (faults_) {
        inject_faults();
        run_operator_actions();
    }
    deliver_due();
    for (auto& one : peers_)
        step_peer(one);
    consensus_->turn(now_, [this](PeerId to, LeaseGrant grant) {
        if (consensus_->leader() != kNoPeer) send(consensus_->leader(), to, grant);
    });
    controller();
    step_transfers();
    clients();
    check();
}

void World::run() {
    while (now_ < plan_.turns)
        turn();
    heal();
    require_progress();
    require_removal();
    require_failover();
}

}  // namespace qdrantd::replication::sim
