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
        auto& one = peer(PeerId(i));
        one.id = PeerId(i);
        one.wall_us = (random_.unit() * 2 - 1) * plan_.clock_skew_s * 1e6;
        ids.push_back(one.id);
        if (i > plan_.replicas) continue;
        ReplicaRecord copy;
        copy.peer = one.id;
        copy.in_sync = true;
        copy.state = ReplicaState::kActive;
        set.replicas.push_back(copy);
    }
    Consensus::Environment around;
    around.running = [this](PeerId id) { return running(id); };
    around.linked = [this](PeerId from, PeerId to) { return linked(from, to); };
    around.clock = [this](PeerId) { return clock(); };
    around.applied = [this](PeerId id) { return peer(id).index; };
    around.committed = [this](const SetChange& change, bool done) {
        trace_line(fmt::format("consensus {} {}", describe(change), done ? "done" : "void"));
    };
    around.was_partitioned = [this](PeerId id) {
        const auto& one = peer(id);
        return !one.leased_at || now_ - *one.leased_at >= 60;
    };
    consensus_.emplace(ids, set, random_, around);
    for (auto& one : peers_)
        start(one);
}

void World::trace_line(const std::string& line) const {
    if (trace_) std::printf("%lu %s\n", now_, line.c_str());
}

TimePoint World::clock() const {
    return TimePoint(std::chrono::milliseconds(static_cast<std::int64_t>(10'000 + now_ * kTurnMs)));
}

bool World::reaches(PeerId one, PeerId other) const {
    return one == other || (running(other) && linked(one, other) && linked(other, one));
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
    state.latest = one.disk.latest;
    state.set = consensus_->state(one.index);
    one.lease = LeaseHolder();
    one.leased_at.reset();
    one.ahead_us.reset();
    one.leader_contact_at = now_;
    one.asked = 0;
    one.forget_next = OpSeq(0);
    one.replica.emplace(config, state);
    one.replica->set_cluster_time(time_of(one));
    trace_line(fmt::format("start {}", describe(*one.replica)));
}

/// A write that was out may have become durable or not.
void World::crash(Peer& one, std::uint64_t turns) {
    if (!one.replica) return;
    if (one.write && random_.chance(0.5)) one.disk.write(*one.write);
    for (auto& transfer : transfers_) {
        // The swap to the new state is atomic, before or after the crash.
        if (transfer.target != one.id || transfer.end_at == 0) continue;
        if (random_.chance(0.5)) {
            one.disk.install(transfer.mark, transfer.state);
            one.was_degraded_primary = false;
        }
        transfer.end_at = 0;
    }
    one.replica.reset();
    one.write.reset();
    one.apply.reset();
    one.resolve.reset();
    one.merging.reset();
    one.tickets.clear();
    one.reads.clear();
    one.up_at = now_ + turns;
    trace_line(fmt::format("crash {} until {}", one.id.value, one.up_at));
}

void World::apply_consensus(Peer& one) {
    if (one.index >= consensus_->commit()) return;
    const auto leader = consensus_->leader();
    if (leader == kNoPeer || (leader != one.id && (!running(leader) || !linked(leader, one.id))))
        return;
    if (faults_ && random_.chance(plan_.consensus_lag)) return;
    ++one.index;
    one.replica->on_replica_set_changed(consensus_->state(one.index));
    for (auto& message :
         release_messages(consensus_->state(one.index - 1), consensus_->state(one.index), one.id))
        send(one.id, message.to, message);
    pump(one);
}

void World::finish_write(Peer& one) {
    one.disk.write(*std::exchange(one.write, std::nullopt));
    one.replica->written();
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
        one.apply = std::move(ready.apply);
        const bool slow = faults_ && random_.chance(plan_.slow_apply);
        one.apply_at = now_ + random_.below(slow ? 40 : 2);
    }
    if (ready.resolve) one.resolve = ready.resolve;
    for (auto& message : ready.messages) {
        if (message.fill_through.value != 0) {
            auto seq = next(message.previous.seq);
            if (!one.disk.has(seq)) continue;
            for (; seq <= message.fill_through && one.disk.has(seq); seq = next(seq))
                message.entries.push_back(one.disk.at(seq));
            message.fill_through = OpSeq(0);
        }
        send(one.id, message.to, message);
    }
    for (const auto& change : ready.proposals)
        send(one.id, kNoPeer, change);
    for (const auto& need : ready.transfers)
        make_transfer(one.id, need);
    answer(one, ready);
}

void World::answer(Peer& one, const Ready& ready) {
    for (const auto& answer : ready.responses) {
        const auto at = one.tickets.find(answer.ticket);
        if (at == one.tickets.end()) throw Violation("0 a ticket is answered twice");
        const auto ticket = at->second;
        one.tickets.erase(at);
        const bool done = answer.kind == WriteStatus::kDone;
        if (ticket.merge) {
            send(one.id, ticket.from, MergeReply{ticket.merge->caller, ticket.id, done});
            continue;
        }
        const auto write = writes_.find(ticket.id);
        if (done && write != writes_.end() && one.disk.has(answer.seq)) {
            trace_line(fmt::format("{} acknowledges {} at {}", one.id.value, write->second.client_op.operation,
                            answer.seq.value));
            // What a change found there, or a merge left of it.
            const auto& entry = one.disk.at(answer.seq);
            if (entry.mutation) checker_.on_done(decode(entry.mutation), entry.time);
            if (!faults_) ++done_after_heal_;
        }
        send(one.id, ticket.from, WriteReply{ticket.id, answer.kind});
    }
    for (const auto& read : ready.reads) {
        const auto at = one.reads.find(read.ticket);
        if (at == one.reads.end()) continue;
        if (read.settled) checker_.check(one.disk.rows, at->second.acknowledged, "S7");
        one.reads.erase(at);
    }
}

/// Evaluated by the state that is applied.
void World::resolve(Peer& one) {
    const auto number = *std::exchange(one.resolve, std::nullopt);
    const auto ticket = one.tickets.find(number);
    // It may have been answered meanwhile, with the end of the reign.
    if (ticket == one.tickets.end()) return;
    if (ticket->second.merge) {
        auto merged = one.disk.decide(ticket->second.merge->entries);
        trace_line(fmt::format("{} merges {} of {}", one.id.value, merged.size(),
                        ticket->second.merge->entries.size()));
        one.replica->merged(number, std::move(merged));
        return;
    }
    const auto write = writes_.find(ticket->second.id);
    Mutation mutation;
    if (write != writes_.end()) {
        auto client_op = write->second.client_op;
        std::erase_if(client_op.actions,
                      [&](const Action& action) { return !one.disk.point_exists(action.point); });
        if (!client_op.actions.empty()) mutation = encode(client_op);
    }
    one.replica->resolved(number, mutation);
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
    }
}

void World::step_peer(Peer& one) {
    if (!one.replica) {
        if (one.up_at > now_) return;
        start(one);
    }
    one.replica->set_cluster_time(time_of(one));
    if (one.write && one.write_at <= now_) finish_write(one);
    pump(one);
    if (one.apply && one.apply_at <= now_) {
        const auto through = std::exchange(one.apply, std::nullopt)->last;
        one.disk.apply_through(through);
        one.replica->applied(through);
    }
    pump(one);
    if (one.resolve && random_.chance(0.7)) resolve(one);
    apply_consensus(one);
    one.replica->set_quorum_available(consensus_->majority());
    if (now_ % 2 == 0) one.replica->tick();
    const auto leader = consensus_->leader();
    if (now_ % 5 == one.id.value && leader != kNoPeer && running(leader) &&
        linked(leader, one.id)) {
        send(one.id, kNoPeer, Report{one.replica->report()});
        const auto request = one.lease.make_request(one.id, clock(), one.index);
        one.asked = request.number;
        send(one.id, kNoPeer, TimedLeaseRequest{request, time_of(one)});
        if (!mutant(Mutant::kDegradedRightAfterReport)) one.leader_contact_at = now_;
    }
    if (one.lease.valid(clock(), one.index)) one.leader_contact_at = *(one.leased_at = now_);
    pump(one);
    merge(one);
    if (!one.write && random_.chance(plan_.cut_log)) {
        one.disk.compact_before(one.replica->retain_log_from());
        one.replica->on_log_compacted(one.disk.first);
    }
    if (mutant(Mutant::kForgottenByOldSet) && all_in_set(one))
        one.disk.forgotten = one.disk.applied;
    if (random_.chance(plan_.read / static_cast<double>(plan_.peers))) read(one);
    pump(one);
}

void World::turn() {
    ++now_;
    if (faults_) inject_faults();
    deliver_due();
    for (auto& one : peers_)
        step_peer(one);
    consensus_->turn(now_, [this](PeerId to, LeaseGrant grant) {
        const auto leader = consensus_->leader();
        if (leader != kNoPeer) send(leader, to, TimedLeaseGrant{grant, time_of(peer(leader))});
    });
    controller();
    step_transfers();
    clients();
    // Later writes would hide what is lost.
    if (now_ % 10 == 0 && convergence_problem().empty()) check_all();
}

void World::check_all() {
    for (const auto& copy : consensus_->newest().replicas)
        checker_.check(peer(copy.peer).disk.rows, checker_.acknowledged(), "S1");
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

}  // namespace qdrantd::replication::sim::alone
