// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/degraded_world.hpp"

#include <cstdio>

#include <fmt/format.h>

#include <qdrantd/replication/describe.hpp>
#include <qdrantd/replication/lease_release.hpp>

#include "replication/core.hpp"
#include "tests/sim/replication_disk.hpp"

namespace qdrantd::replication::sim::degraded {

World::World(std::uint64_t seed, std::uint64_t turns, bool trace)
    : random_(seed), plan_(Plan::draw(random_, turns)), trace_(trace) {
    begin();
}

World::World(const Plan& plan, std::uint64_t seed, bool trace)
    : random_(seed), plan_(plan), trace_(trace) {
    begin();
}

void World::begin() {
    ReplicaSet set;
    set.primary = PeerId(1);
    set.primary_start = ProcessStart(1);
    std::vector<PeerId> ids;
    peers_.resize(plan_.peers);
    for (std::uint64_t i = 1; i <= plan_.peers; ++i) {
        auto& node = peer(PeerId(i));
        node.id = PeerId(i);
        node.wall_us = (random_.unit() * 2 - 1) * plan_.clock_skew_s * 1e6;
        ids.push_back(node.id);
        if (i > plan_.replicas) continue;
        ReplicaRecord replica;
        replica.peer = node.id;
        replica.in_sync = true;
        replica.state = ReplicaState::kActive;
        set.replicas.push_back(replica);
    }
    Consensus::Environment environment;
    environment.running = [this](PeerId id) { return running(id); };
    environment.linked = [this](PeerId from, PeerId to) { return linked(from, to); };
    environment.clock = [this](PeerId) { return clock(); };
    environment.applied = [this](PeerId id) { return peer(id).index; };
    environment.committed = [this](const SetChange& change, bool done) {
        trace_line(fmt::format("consensus {} {}", describe(change), done ? "done" : "void"));
    };
    environment.was_partitioned = [this](PeerId id) {
        const auto& node = peer(id);
        return !node.leased_at || now_ - *node.leased_at >= 60;
    };
    consensus_.emplace(ids, set, random_, environment);
    for (auto& node : peers_)
        start(node);
}

void World::trace_line(const std::string& line) const {
    if (trace_) std::printf("%lu %s\n", now_, line.c_str());
}

TimePoint World::clock() const {
    return TimePoint(std::chrono::milliseconds(static_cast<std::int64_t>(10'000 + now_ * kTurnMs)));
}

bool World::reaches(PeerId from, PeerId to) const {
    return from == to || (running(to) && linked(from, to) && linked(to, from));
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
    state.latest = node.disk.latest;
    state.set = consensus_->state(node.index);
    node.lease = LeaseHolder();
    node.leased_at.reset();
    node.ahead_us.reset();
    node.leader_contact_at = now_;
    node.last_lease_request = 0;
    node.forget_next = OpSeq(0);
    node.replica.emplace(config, state);
    node.replica->set_cluster_time(cluster_time_of(node));
    trace_line(fmt::format("start {}", describe(*node.replica)));
}

/// An outstanding write may or may not have become durable.
void World::crash(Peer& node, std::uint64_t turns) {
    if (!node.replica) return;
    if (node.write && random_.chance(0.5)) node.disk.write(*node.write);
    for (auto& transfer : transfers_) {
        // The snapshot is installed atomically, either before the crash or not at all.
        if (transfer.target != node.id || transfer.end_at == 0) continue;
        if (random_.chance(0.5)) {
            node.disk.install(transfer.position, transfer.state);
            node.was_degraded_primary = false;
        }
        transfer.end_at = 0;
    }
    node.replica.reset();
    node.write.reset();
    node.apply.reset();
    node.resolve.reset();
    node.merging.reset();
    node.tickets.clear();
    node.reads.clear();
    node.up_at = now_ + turns;
    trace_line(fmt::format("crash {} until {}", node.id.value, node.up_at));
}

void World::apply_consensus(Peer& node) {
    if (node.index >= consensus_->commit()) return;
    const auto leader = consensus_->leader();
    if (leader == kNoPeer || (leader != node.id && (!running(leader) || !linked(leader, node.id))))
        return;
    if (faults_ && random_.chance(plan_.consensus_lag)) return;
    ++node.index;
    node.replica->on_replica_set_changed(consensus_->state(node.index));
    for (auto& message : release_messages(consensus_->state(node.index - 1),
                                          consensus_->state(node.index), node.id))
        send(node.id, message.to, message);
    pump(node);
}

void World::finish_write(Peer& node) {
    node.disk.write(*std::exchange(node.write, std::nullopt));
    node.replica->written();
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
        node.apply = std::move(ready.apply);
        const bool slow = faults_ && random_.chance(plan_.slow_apply);
        node.apply_at = now_ + random_.below(slow ? 40 : 2);
    }
    if (ready.resolve) node.resolve = ready.resolve;
    for (auto& message : ready.messages) {
        if (message.fill_through.value != 0) {
            auto seq = next(message.previous.seq);
            if (!node.disk.has(seq)) continue;
            for (; seq <= message.fill_through && node.disk.has(seq); seq = next(seq))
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

void World::handle_responses(Peer& node, const Ready& ready) {
    for (const auto& response : ready.responses) {
        const auto it = node.tickets.find(response.ticket);
        if (it == node.tickets.end()) throw Violation("0 a ticket gets two responses");
        const auto ticket = it->second;
        node.tickets.erase(it);
        const bool done = response.kind == WriteStatus::kDone;
        if (ticket.merge) {
            send(node.id, ticket.from, MergeReply{ticket.merge->caller, ticket.id, done});
            continue;
        }
        const auto write = writes_.find(ticket.id);
        if (done && write != writes_.end() && node.disk.has(response.seq)) {
            trace_line(fmt::format("{} acknowledges {} at {}", node.id.value,
                                   write->second.client_op.operation, response.seq.value));
            // The entry holds what remained of the operation after it was resolved or merged.
            const auto& entry = node.disk.at(response.seq);
            if (entry.mutation) checker_.on_done(decode(entry.mutation), entry.time);
            if (!faults_) ++done_after_heal_;
        }
        send(node.id, ticket.from, WriteReply{ticket.id, response.kind});
    }
    for (const auto& read : ready.reads) {
        const auto it = node.reads.find(read.ticket);
        if (it == node.reads.end()) continue;
        if (read.caught_up) checker_.check(node.disk.rows, it->second.acknowledged, "S7");
        node.reads.erase(it);
    }
}

/// Evaluates a state-dependent operation against the applied state.
void World::resolve(Peer& node) {
    const auto number = *std::exchange(node.resolve, std::nullopt);
    const auto ticket = node.tickets.find(number);
    // The operation may have failed meanwhile, when the primary stepped down.
    if (ticket == node.tickets.end()) return;
    if (ticket->second.merge) {
        auto merged = node.disk.decide(ticket->second.merge->entries);
        trace_line(fmt::format("{} merges {} of {}", node.id.value, merged.size(),
                               ticket->second.merge->entries.size()));
        node.replica->merged(number, std::move(merged));
        return;
    }
    const auto write = writes_.find(ticket->second.id);
    Mutation mutation;
    if (write != writes_.end()) {
        auto client_op = write->second.client_op;
        std::erase_if(client_op.actions,
                      [&](const Action& action) { return !node.disk.point_exists(action.point); });
        if (!client_op.actions.empty()) mutation = encode(client_op);
    }
    node.replica->resolved(number, mutation);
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
    }
}

void World::step_peer(Peer& node) {
    if (!node.replica) {
        if (node.up_at > now_) return;
        start(node);
    }
    node.replica->set_cluster_time(cluster_time_of(node));
    if (node.write && node.write_at <= now_) finish_write(node);
    pump(node);
    if (node.apply && node.apply_at <= now_) {
        const auto through = std::exchange(node.apply, std::nullopt)->last;
        node.disk.apply_through(through);
        node.replica->applied(through);
    }
    pump(node);
    if (node.resolve && random_.chance(0.7)) resolve(node);
    apply_consensus(node);
    node.replica->set_quorum_available(consensus_->majority());
    if (now_ % 2 == 0) node.replica->tick();
    const auto leader = consensus_->leader();
    if (now_ % 5 == node.id.value && leader != kNoPeer && running(leader) &&
        linked(leader, node.id)) {
        send(node.id, kNoPeer, Report{node.replica->report()});
        const auto request = node.lease.make_request(node.id, clock(), node.index);
        node.last_lease_request = request.number;
        send(node.id, kNoPeer, TimedLeaseRequest{request, cluster_time_of(node)});
        if (!mutant(Mutant::kDegradedRightAfterReport)) node.leader_contact_at = now_;
    }
    if (node.lease.valid(clock(), node.index)) node.leader_contact_at = *(node.leased_at = now_);
    pump(node);
    merge(node);
    if (!node.write && random_.chance(plan_.compact_log)) {
        node.disk.compact_before(node.replica->retain_log_from());
        node.replica->on_log_compacted(node.disk.first);
    }
    if (mutant(Mutant::kForgottenByOldSet) && all_in_set(node))
        node.disk.forgotten = node.disk.applied;
    if (random_.chance(plan_.read / static_cast<double>(plan_.peers))) read(node);
    pump(node);
}

void World::turn() {
    ++now_;
    if (faults_) inject_faults();
    deliver_due();
    for (auto& node : peers_)
        step_peer(node);
    consensus_->turn(now_, [this](PeerId to, LeaseGrant grant) {
        const auto leader = consensus_->leader();
        if (leader != kNoPeer)
            send(leader, to, TimedLeaseGrant{grant, cluster_time_of(peer(leader))});
    });
    controller();
    step_transfers();
    clients();
    // Check now, because later writes would hide lost ones.
    if (now_ % 10 == 0 && convergence_problem().empty()) check_all();
}

void World::check_all() {
    for (const auto& replica : consensus_->newest().replicas)
        checker_.check(peer(replica.peer).disk.rows, checker_.acknowledged(), "S1");
}

void World::run() {
    while (now_ < plan_.turns)
        turn();
    settle();
}

void World::settle() {
    heal();
    const auto limit = now_ + 4000;
    while (!convergence_problem().empty()) {
        if (now_ >= limit) throw Violation("S5 " + convergence_problem());
        turn();
    }
    check_all();
}

}  // namespace qdrantd::replication::sim::degraded
