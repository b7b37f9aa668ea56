// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/replication_world.hpp"

#include <cstdio>

#include <fmt/format.h>

#include <qdrantd/replication/describe.hpp>
#include <qdrantd/replication/lease_release.hpp>

#include "replication/core.hpp"

namespace qdrantd::replication::sim {

namespace {
constexpr std::uint32_t kQuiescentTicksMax = 20;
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
        auto& node = peer(PeerId(i));
        node.id = PeerId(i);
        node.rate = plan_.skew ? 0.92 + random_.unit() * 0.18 : 1.0;
        node.clock_ms += random_.unit() * 5000;
        ids.push_back(node.id);
        if (i > plan_.replicas) continue;
        ReplicaRecord replica;
        replica.peer = node.id;
        replica.in_sync = i <= plan_.members;
        replica.state = replica.in_sync ? ReplicaState::kActive : ReplicaState::kCatchingUp;
        set.replicas.push_back(replica);
    }
    set.primary_start = ProcessStart(1);
    Consensus::Environment environment;
    environment.running = [this](PeerId id) { return running(id); };
    environment.linked = [this](PeerId from, PeerId to) { return !cut_.contains({from, to}); };
    environment.clock = [this](PeerId id) { return clock(peer(id)); };
    environment.applied = [this](PeerId id) { return peer(id).index; };
    environment.committed = [this](const SetChange& change, bool done) {
        trace_line(fmt::format("consensus {} {}", describe(change), done ? "done" : "void"));
        if (!done || change.kind != ChangeKind::kForcePromote) return;
        check_longest(change.peer);
        checker_.on_forced(peer(change.peer).disk, consensus_->newest().epoch);
    };
    consensus_.emplace(ids, set, random_, environment);
    for (auto& node : peers_)
        start(node);
}

void World::trace_line(const std::string& line) const {
    if (trace_) std::printf("%lu %s\n", now_, line.c_str());
}

bool World::running(PeerId id) const {
    const auto& node = peer(id);
    const bool process_alive = node.replica.has_value() || node.without_shard_until > now_;
    return process_alive && node.paused_until <= now_;
}

TimePoint World::clock(const Peer& node) const {
    return TimePoint(std::chrono::microseconds(static_cast<std::int64_t>(node.clock_ms * 1000)));
}

void World::start(Peer& node) {
    auto config = plan_.limits;
    config.self = node.id;
    node.start = config.start = ProcessStart(next_start_++);
    StartState state;
    state.hard_state = node.disk.hard;
    state.log_first = node.disk.first;
    state.log_last = node.disk.last();
    state.history = node.disk.history.starts();
    state.applied = node.disk.applied;
    state.set = consensus_->state(node.index);
    state.may_have_lost_entries = node.lost_tail;
    node.lease = LeaseHolder();
    node.replica.emplace(config, state);
    node.tick_at = node.clock_ms + 100;
    node.ticks_due = 0;
    node.committed = node.disk.applied;
    trace_line(fmt::format("start {}", describe(*node.replica)));
}

/// Everything that was not durable is lost. An outstanding write may or may not have become
/// durable.
void World::crash(Peer& node, bool power, std::uint64_t turns) {
    if (!node.replica) return;
    if (node.write && random_.chance(0.5)) {
        node.disk.write(*node.write);
        if (node.write->apply_with_write) {
            checker_.on_apply(node.disk, node.disk.last().seq);
            node.disk.apply_through(node.disk.last().seq);
        }
    }
    for (auto& transfer : transfers_) {
        // The snapshot is installed atomically, either before the crash or not at all.
        if (transfer.target != node.id || transfer.end_at == 0) continue;
        if (random_.chance(0.5)) {
            node.disk.install(transfer.position, transfer.content, transfer.ids);
            node.synced = node.disk;
        }
        transfer.end_at = 0;
    }
    if (power && !plan_.disk_durability) {
        // The boot id shows that the machine went down, but not whether anything was lost.
        node.disk = node.synced;
        node.lost_tail = true;
    }
    node.replica.reset();
    node.write.reset();
    node.apply.reset();
    node.resolve.reset();
    node.tickets.clear();
    node.reads.clear();
    node.backlog.clear();
    node.paused_until = 0;
    node.up_at = now_ + turns;
    trace_line(fmt::format("crash {}{}", node.id.value, power ? " power" : ""));
}

void World::apply_consensus(Peer& node) {
    if (node.index >= consensus_->commit()) return;
    const auto leader = consensus_->leader();
    if (leader == kNoPeer) return;
    if (leader != node.id && (!running(leader) || cut_.contains({leader, node.id}))) return;
    if (faults_ && random_.chance(plan_.consensus_lag)) return;
    ++node.index;
    if (!node.replica) return;
    wake(node);
    node.replica->on_replica_set_changed(consensus_->state(node.index));
    for (auto& message : release_messages(consensus_->state(node.index - 1),
                                          consensus_->state(node.index), node.id))
        send(node.id, message.to, message);
    pump(node);
}

void World::finish_write(Peer& node) {
    const bool full = node.disk_full_until > now_;
    const auto write = *std::exchange(node.write, std::nullopt);
    if (full) {
        trace_line(fmt::format("{} cannot write", node.id.value));
        node.replica->on_write_failed();
        return;
    }
    node.disk.write(write);
    if (write.apply_with_write && !write.entries.empty()) {
        checker_.on_apply(node.disk, write.entries.back().position.seq);
        node.disk.apply_through(write.entries.back().position.seq);
        checker_.on_applied(node.disk);
    }
    if (write.hard_state) {
        // The hard state is always synced, which also syncs all earlier writes.
        node.synced = node.disk;
        if (!write.hard_state->fenced && !node.replica->core().hard_state().fenced)
            node.lost_tail = false;
    }
    node.replica->written();
    // As the sole replica, it committed the entries when the write began.
    if (write.apply_with_write) node.committed = node.replica->core().committed();
}

void World::finish_apply(Peer& node) {
    const auto apply = *std::exchange(node.apply, std::nullopt);
    checker_.on_apply(node.disk, apply.last);
    node.disk.apply_through(apply.last);
    checker_.on_applied(node.disk);
    node.replica->applied(apply.last);
}

void World::process_ready(Peer& node, Ready& ready) {
    steps_ += 1;
    if (ready.write) {
        if (node.write) throw Violation("0 two writes are outstanding");
        trace_line(fmt::format("{} {}", node.id.value, describe(*ready.write)));
        node.write = std::move(ready.write);
        const bool slow = faults_ && random_.chance(plan_.slow_disk);
        node.write_at = now_ + (slow ? 1 + random_.below(20) : random_.below(2));
    }
    if (ready.apply) {
        if (node.apply) throw Violation("0 two applies are outstanding");
        trace_line(fmt::format("{} {}", node.id.value, describe(*ready.apply)));
        node.apply = std::move(ready.apply);
        node.apply_at = now_ + random_.below(2);
    }
    if (ready.resolve) node.resolve = ready.resolve;
    for (auto& message : ready.messages) {
        if (message.fill_through.value != 0) {
            // Read the entries from the disk, as far as they exist.
            const auto low = next(message.previous.seq);
            if (!node.disk.has(low)) continue;
            const auto entries_max = 1 + random_.below(4);
            for (auto seq = low; seq <= message.fill_through && node.disk.has(seq) &&
                                 message.entries.size() < entries_max;
                 seq = next(seq))
                message.entries.push_back(node.disk.at(seq));
            message.fill_through = OpSeq(0);
        }
        send(node.id, message.to, message);
    }
    for (const auto& change : ready.proposals)
        send(node.id, kNoPeer, change);
    for (const auto& resync : ready.transfers)
        make_transfer(node.id, resync);
    handle_responses(node, ready);
}

/// A committed entry must be on as many disks as the write consistency factor requires, capped at
/// the replicas whose logs are known to match the primary's.
void World::check_factor(Peer& node) {
    const auto& core = node.replica->core();
    const auto before = std::exchange(node.committed, core.committed());
    if (!core.primary_term() || core.committed() <= before ||
        core.committed() < core.primary_term()->first || !plan_.disk_durability)
        return;
    std::size_t eligible = 1;
    for (const auto& [id, progress] : core.primary_term()->replicas) {
        const auto state = core.set().find(id)->state;
        const bool replicating =
            state == ReplicaState::kActive || state == ReplicaState::kCatchingUp;
        if (replicating && progress.log_matches && progress.state != ProgressState::kTransfer)
            ++eligible;
    }
    std::size_t holders = 0;
    for (const auto& other : peers_)
        holders += other.disk.last().seq >= core.committed() ? 1U : 0U;
    if (holders < std::min<std::size_t>(plan_.factor, eligible))
        throw Violation("9 committed below the write consistency factor");
}

void World::pump(Peer& node) {
    for (int i = 0; node.replica && node.replica->has_ready() && i < 50; ++i) {
        auto ready = node.replica->ready();
        process_ready(node, ready);
        const auto& core = node.replica->core();
        if (core.primary_term() && core.primary_term()->epoch != node.last_primary_epoch) {
            node.last_primary_epoch = core.primary_term()->epoch;
            checker_.on_primary_elected(node.last_primary_epoch, node.id, node.start);
        }
        if (core.applied() > core.committed() || core.committed() > core.log().durable())
            throw Violation("0 applied <= committed <= durable does not hold");
        check_factor(node);
        if (core.primary_term() &&
            core.primary_term()->uncommitted.size() > plan_.limits.uncommitted_operations_max + 1)
            throw Violation("9 more operations are uncommitted than allowed");
        if (core.primary_term()) {
            for (const auto& [id, progress] : core.primary_term()->replicas) {
                if (progress.inflight.size() > plan_.limits.inflight_messages_max)
                    throw Violation("9 more messages are in flight than allowed");
            }
        }
    }
}

/// Delivers the held-back ticks, which must precede any other input.
void World::wake(Peer& node) {
    for (; node.ticks_due > 0; --node.ticks_due)
        node.replica->tick();
}

void World::step_peer(Peer& node) {
    node.clock_ms += static_cast<double>(kTurnMs) * node.rate;
    if (!node.replica) {
        if (node.without_shard_until > now_) {
            apply_consensus(node);
            if (node.clock_ms < node.tick_at) return;
            node.tick_at = node.clock_ms + 100;
            send(node.id, kNoPeer, Report{std::nullopt});
        } else if (node.up_at <= now_) {
            start(node);
            pump(node);
        }
        return;
    }
    if (node.paused_until > now_) return;
    for (const auto& packet : std::exchange(node.backlog, {}))
        receive(node, packet);
    if (node.write && node.write_at <= now_) finish_write(node);
    pump(node);
    if (node.apply && node.apply_at <= now_) finish_apply(node);
    pump(node);
    if (node.resolve && random_.chance(0.5)) {
        const auto ticket = *std::exchange(node.resolve, std::nullopt);
        // The operation may have failed meanwhile, when the primary stepped down.
        const auto id = node.tickets.find(ticket);
        const auto write = id == node.tickets.end() ? writes_.end() : writes_.find(id->second);
        Mutation mutation;
        if (write != writes_.end())
            mutation = node.disk.content.add_one(write->second.client_op.point);
        node.replica->resolved(ticket, mutation);
    }
    apply_consensus(node);
    node.replica->set_quorum_available(consensus_->majority());
    // Ticks that were missed during a pause are not made up for.
    if (node.clock_ms >= node.tick_at) {
        ++node.ticks_due;
        if (!quiesces_ || !node.replica->is_quiescent() || node.ticks_due >= kQuiescentTicksMax)
            wake(node);
        node.tick_at = node.clock_ms + 100;
        send(node.id, kNoPeer, Report{node.replica->report()});
    }
    if (node.clock_ms >= node.lease_at) {
        node.lease_at = node.clock_ms + 250;
        send(node.id, kNoPeer, node.lease.make_request(node.id, clock(node), node.index));
    }
    pump(node);
    continue_reads(node);
    pump(node);
    if (!plan_.disk_durability && now_ % plan_.sync_turns == 0) node.synced = node.disk;
}

void World::check() {
    checker_.check_members(consensus_->newest(), [this](PeerId id) -> const Disk* {
        const auto& node = peer(id);
        return node.lost_tail ? nullptr : &node.disk;
    });
}

void World::turn() {
    ++now_;
    if (faults_) {
        inject_faults();
        run_operator_actions();
    }
    deliver_due();
    for (auto& node : peers_)
        step_peer(node);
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
