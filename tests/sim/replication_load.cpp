// SPDX-License-Identifier: Apache-2.0
// Clients that write and retry, readers, the controller's work, and the phase without faults.
#include <fmt/format.h>

#include <qdrantd/replication/describe.hpp>

#include "replication/core.hpp"
#include "tests/sim/replication_world.hpp"

namespace qdrantd::replication::sim {
namespace {
constexpr std::uint64_t kRetryTurns = 30;
constexpr std::uint64_t kAttempts = 12;
constexpr std::uint64_t kWritesMax = 24;
constexpr std::uint64_t kSettleTurns = 4000;
}  // namespace

void World::ask(ClientWrite& write) {
    write.attempts += 1;
    write.again_at = now_ + 1 + random_.below(kRetryTurns);
    // The coordinator knows the primary as its peer has applied the metadata.
    const auto& coordinator = peers_[random_.below(peers_.size())];
    if (!coordinator.replica) return;
    const auto primary = consensus_->state(coordinator.index).primary;
    send(coordinator.id, primary, WriteRequest{write.asked.id});
}

void World::clients() {
    for (auto& [id, write] : writes_) {
        if (write.again_at <= now_ && write.attempts < kAttempts) ask(write);
    }
    std::erase_if(writes_, [&](const auto& item) {
        // What is given up may still be in a log; its effect is kept by the checker.
        return item.second.attempts >= kAttempts && item.second.again_at + 400 < now_;
    });
    if (writes_.size() < (faults_ ? kWritesMax : 20 * kWritesMax) &&
        random_.chance(faults_ ? plan_.operation : 0.1)) {
        const OperationId id{7, next_operation_++};
        auto& write = writes_[id];
        write.asked.id = id;
        write.asked.point = static_cast<char>('a' + random_.below(4));
        write.wait = random_.chance(0.7);
        write.asked.adds_one = random_.chance(plan_.dependent);
        if (!write.asked.adds_one) {
            const std::string point(1, write.asked.point);
            write.asked.mutation = std::make_shared<const std::string>(
                random_.chance(plan_.erase) ? "d" + point
                                            : "s" + point + "=" + std::to_string(id.counter));
        }
        checker_.expect(write.asked);
        ask(write);
    }
    for (auto& one : peers_) {
        if (one.replica && one.paused_until <= now_ &&
            random_.chance(plan_.read / static_cast<double>(plan_.peers)))
            begin_read(one);
    }
}

void World::on_write_reply(const WriteReply& answer) {
    const auto at = writes_.find(answer.id);
    if (at == writes_.end()) return;
    if (answer.kind != WriteStatus::kDone) {
        at->second.again_at = std::min(at->second.again_at, now_ + 1 + random_.below(5));
        return;
    }
    if (!faults_) ++done_after_heal_;
    // Sometimes the client does not hear of it and asks again.
    if (at->second.attempts + 1 >= kAttempts || random_.chance(0.8)) {
        at->second.attempts = kAttempts;
        at->second.again_at = now_;
    }
}

void World::handle_responses(Peer& one, const Ready& ready) {
    for (const auto& answer : ready.responses) {
        const auto ticket = one.tickets.find(answer.ticket);
        if (ticket == one.tickets.end()) throw Violation("0 a ticket is answered twice");
        const auto id = ticket->second;
        if (answer.kind == WriteStatus::kDone) {
            const auto& core = one.replica->core();
            const auto write = writes_.find(id);
            if (write != writes_.end() && core.primary_term()) {
                trace_line(fmt::format("{} acknowledges {} at {}", one.id.value, id.counter,
                                answer.seq.value));
                checker_.on_done(write->second.asked, answer.seq, core.primary_term()->epoch, one.disk);
                check();
            }
        }
        send(one.id, one.id, WriteReply{id, answer.kind});
        one.tickets.erase(ticket);
    }
    for (const auto& done : ready.reads) {
        const auto at = one.reads.find(done.ticket);
        if (at == one.reads.end()) throw Violation("0 a read is answered twice");
        if (done.settled) checker_.on_read(one.disk.applied, at->second.floor, at->second.forced);
        one.reads.erase(at);
    }
}

void World::begin_read(Peer& one) {
    if (one.reads.size() > 20) return;
    ReadInFlight read;
    read.floor = checker_.read_floor();
    read.forced = checker_.forced();
    read.note = one.replica->begin_read_barrier();
    if (!read.note) return;
    one.reads[next_ticket_++] = read;
    if (faults_ && random_.chance(plan_.read_barrier_pause))
        one.paused_until = now_ + 1 + random_.below(60);
}

/// The lease is looked at after the note was taken, and nothing comes between it and the replica.
void World::continue_reads(Peer& one) {
    if (!one.replica || one.paused_until > now_) return;
    for (auto at = one.reads.begin(); at != one.reads.end();) {
        auto& [ticket, read] = *at;
        if (read.asked) {
            ++at;
            continue;
        }
        read.asked = true;
        wake(one);
        const bool given = one.lease.valid(clock(one), one.index) &&
                           one.replica->await_read(ticket, *read.note).ok();
        at = given ? std::next(at) : one.reads.erase(at);
    }
}

void World::controller() {
    if (now_ % 5 != 0) return;
    if (const auto change = consensus_->plan_now()) consensus_->on_proposal(*change, false);
    const auto& set = consensus_->newest();
    for (const auto& copy : set.replicas) {
        if (copy.in_sync && copy.state == ReplicaState::kCatchingUp && random_.chance(0.1)) {
            SetChange change;
            change.kind = ChangeKind::kSetState;
            change.epoch = set.epoch;
            change.version = set.version;
            change.peer = copy.peer;
            change.state = ReplicaState::kActive;
            consensus_->on_proposal(change, false);
        }
        if (copy.state != ReplicaState::kDead) {
            dead_since_.erase(copy.peer);
            continue;
        }
        // The recovery of a Dead copy starts by itself, not earlier than a second after it died.
        auto [at, fresh] = dead_since_.try_emplace(copy.peer, now_);
        if (fresh || now_ - at->second < 20 || !running(copy.peer)) continue;
        at->second = now_;
        SetChange change;
        change.kind = ChangeKind::kSetState;
        change.epoch = set.epoch;
        change.version = set.version;
        change.peer = copy.peer;
        change.state = ReplicaState::kCatchingUp;
        consensus_->on_proposal(change, false);
    }
}

void World::heal() {
    faults_ = false;
    cut_.clear();
    for (auto& one : peers_) {
        one.paused_until = 0;
        one.disk_full_until = 0;
        one.without_shard_until = 0;
        one.up_at = std::min(one.up_at, now_ + 1);
    }
    trace_line("all faults stop");
}

std::string World::convergence_problem() const {
    const auto& set = consensus_->newest();
    OpSeq end = checker_.end();
    for (const auto& copy : set.replicas) {
        if (copy.state == ReplicaState::kDropped) continue;
        const auto& one = peer(copy.peer);
        if (!copy.in_sync)
            return fmt::format("copy {} is not in the set: {}", copy.peer.value, describe(set));
        if (!one.replica || one.disk.applied != end)
            return fmt::format("copy {} has applied {} of {}", copy.peer.value,
                               one.disk.applied.value, end.value);
    }
    return done_after_heal_ < 3 ? "writes are not taken" : "";
}

/// Where all members lost their tails, the one promoted by force has the longest log.
void World::check_longest(PeerId chosen) const {
    const auto& before = consensus_->state(consensus_->commit() - 1);
    const bool operators = plan_.force > 0 || !before.in_sync(chosen);
    for (const auto& copy : before.replicas) {
        const auto& one = peer(copy.peer);
        if (operators || (copy.in_sync && (!one.replica || !one.lost_tail))) return;
    }
    for (const auto& copy : before.replicas) {
        if (copy.in_sync && peer(copy.peer).disk.last() > peer(chosen).disk.last())
            throw Violation(fmt::format("1 {} is promoted, but {} has the longer log", chosen.value,
                                        copy.peer.value));
    }
}

/// A member that cannot write, or that only the primary does not hear, must not stop the writes.
void World::require_removal() {
    const auto primary = consensus_->newest().primary;
    PeerId victim;
    for (const auto& copy : consensus_->newest().replicas) {
        if (copy.in_sync && copy.peer != primary) victim = copy.peer;
    }
    if (victim == kNoPeer) return;
    // A primary that the leader does not hear is replaced, which is another story.
    if (random_.chance(0.5) || consensus_->leader() == victim) {
        peer(victim).disk_full_until = UINT64_MAX;
    } else {
        cut_[{victim, primary}] = UINT64_MAX;
        cut_[{primary, victim}] = UINT64_MAX;
    }
    trace_line(fmt::format("{} is lost to {}", victim.value, primary.value));
    // 5 s of silence by a clock that may be slow, the way to consensus and back, the lease.
    const auto limit = now_ + 600;
    std::uint64_t since = UINT64_MAX;
    while (now_ < limit && since == UINT64_MAX) {
        turn();
        // A promotion may have been on the way already: then the links say nothing.
        const bool moved = consensus_->newest().primary != primary;
        if (moved || !consensus_->newest().in_sync(victim)) since = done_after_heal_;
        if (moved) heal();
    }
    while (now_ < limit && done_after_heal_ < since + 2)
        turn();
    if (since == UINT64_MAX || done_after_heal_ < since + 2)
        throw Violation("7 liveness: a member that is lost stops the writes");
    heal();
    require_progress();
}

/// A primary whose shard cannot be opened any more, while its process lives, must not stop the
/// writes: another member reigns, and removes it.
void World::require_failover() {
    const auto lost = consensus_->newest().primary;
    if (consensus_->newest().in_sync_count() < 2) return;
    auto& victim = peer(lost);
    crash(victim, false, 0);
    victim.without_shard_until = UINT64_MAX;
    trace_line(fmt::format("the shard of {} is lost in a living process", lost.value));
    // 3 s until it is replaced and 5 s until it is removed, by clocks that may be slow.
    const auto limit = now_ + 800;
    std::uint64_t since = UINT64_MAX;
    while (now_ < limit && since == UINT64_MAX) {
        turn();
        const auto& set = consensus_->newest();
        if (set.primary != lost && !set.in_sync(lost)) since = done_after_heal_;
    }
    while (now_ < limit && done_after_heal_ < since + 2)
        turn();
    if (since == UINT64_MAX || done_after_heal_ < since + 2)
        throw Violation("7 liveness: a primary without its shard stops the writes");
    heal();
    require_progress();
}

void World::require_progress() {
    const auto limit = now_ + kSettleTurns;
    while (!convergence_problem().empty()) {
        if (now_ >= limit) {
            if (trace_) {
                for (const auto& one : peers_)
                    if (one.replica) trace_line(describe(*one.replica));
            }
            throw Violation("7 liveness: " + convergence_problem());
        }
        turn();
    }
}

}  // namespace qdrantd::replication::sim
