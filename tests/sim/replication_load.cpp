// SPDX-License-Identifier: Apache-2.0
// Clients that write, retry and read; the failover controller; and the fault-free phase.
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

void World::send_write(ClientWrite& write) {
    write.attempts += 1;
    write.retry_at = now_ + 1 + random_.below(kRetryTurns);
    // The coordinator knows the primary from the metadata that its peer has applied.
    const auto& coordinator = peers_[random_.below(peers_.size())];
    if (!coordinator.replica) return;
    const auto primary = consensus_->state(coordinator.index).primary;
    send(coordinator.id, primary, WriteRequest{write.client_op.id});
}

void World::clients() {
    for (auto& [id, write] : writes_) {
        if (write.retry_at <= now_ && write.attempts < kAttempts) send_write(write);
    }
    std::erase_if(writes_, [&](const auto& item) {
        // An abandoned write may still be in a log, so the checker keeps its mutation.
        return item.second.attempts >= kAttempts && item.second.retry_at + 400 < now_;
    });
    if (writes_.size() < (faults_ ? kWritesMax : 20 * kWritesMax) &&
        random_.chance(faults_ ? plan_.operation : 0.1)) {
        const OperationId id{7, next_operation_++};
        auto& write = writes_[id];
        write.client_op.id = id;
        write.client_op.point = static_cast<char>('a' + random_.below(4));
        write.wait = random_.chance(0.7);
        write.client_op.adds_one = random_.chance(plan_.dependent);
        if (!write.client_op.adds_one) {
            const std::string point(1, write.client_op.point);
            write.client_op.mutation = std::make_shared<const std::string>(
                random_.chance(plan_.erase) ? "d" + point
                                            : "s" + point + "=" + std::to_string(id.counter));
        }
        checker_.expect(write.client_op);
        send_write(write);
    }
    for (auto& node : peers_) {
        if (node.replica && node.paused_until <= now_ &&
            random_.chance(plan_.read / static_cast<double>(plan_.peers)))
            begin_read(node);
    }
}

void World::on_write_reply(const WriteReply& reply) {
    const auto it = writes_.find(reply.id);
    if (it == writes_.end()) return;
    if (reply.kind != WriteStatus::kDone) {
        it->second.retry_at = std::min(it->second.retry_at, now_ + 1 + random_.below(5));
        return;
    }
    if (!faults_) ++done_after_heal_;
    // Sometimes the client misses the reply and retries.
    if (it->second.attempts + 1 >= kAttempts || random_.chance(0.8)) {
        it->second.attempts = kAttempts;
        it->second.retry_at = now_;
    }
}

void World::handle_responses(Peer& node, const Ready& ready) {
    for (const auto& response : ready.responses) {
        const auto ticket = node.tickets.find(response.ticket);
        if (ticket == node.tickets.end()) throw Violation("0 a ticket gets two responses");
        const auto id = ticket->second;
        if (response.kind == WriteStatus::kDone) {
            const auto& core = node.replica->core();
            const auto write = writes_.find(id);
            if (write != writes_.end() && core.primary_term()) {
                trace_line(fmt::format("{} acknowledges {} at {}", node.id.value, id.counter,
                                       response.seq.value));
                checker_.on_done(write->second.client_op, response.seq, core.primary_term()->epoch,
                                 node.disk);
                check();
            }
        }
        send(node.id, node.id, WriteReply{id, response.kind});
        node.tickets.erase(ticket);
    }
    for (const auto& done : ready.reads) {
        const auto it = node.reads.find(done.ticket);
        if (it == node.reads.end()) throw Violation("0 a read gets two results");
        if (done.caught_up)
            checker_.on_read(node.disk.applied, it->second.floor, it->second.forced);
        node.reads.erase(it);
    }
}

void World::begin_read(Peer& node) {
    if (node.reads.size() > 20) return;
    ReadInFlight read;
    read.floor = checker_.read_floor();
    read.forced = checker_.forced();
    read.barrier = node.replica->begin_read_barrier();
    if (!read.barrier) return;
    node.reads[next_ticket_++] = read;
    if (faults_ && random_.chance(plan_.read_barrier_pause))
        node.paused_until = now_ + 1 + random_.below(60);
}

/// The lease is checked after the barrier is taken, and immediately before await_read().
void World::continue_reads(Peer& node) {
    if (!node.replica || node.paused_until > now_) return;
    for (auto it = node.reads.begin(); it != node.reads.end();) {
        auto& [ticket, read] = *it;
        if (read.submitted) {
            ++it;
            continue;
        }
        read.submitted = true;
        wake(node);
        const bool accepted = node.lease.valid(clock(node), node.index) &&
                              node.replica->await_read(ticket, *read.barrier).ok();
        it = accepted ? std::next(it) : node.reads.erase(it);
    }
}

void World::controller() {
    if (now_ % 5 != 0) return;
    if (const auto change = consensus_->plan_now()) consensus_->on_proposal(*change, false);
    const auto& set = consensus_->newest();
    for (const auto& replica : set.replicas) {
        if (replica.in_sync && replica.state == ReplicaState::kCatchingUp && random_.chance(0.1)) {
            SetChange change;
            change.kind = ChangeKind::kSetState;
            change.epoch = set.epoch;
            change.version = set.version;
            change.peer = replica.peer;
            change.state = ReplicaState::kActive;
            consensus_->on_proposal(change, false);
        }
        if (replica.state != ReplicaState::kDead) {
            dead_since_.erase(replica.peer);
            continue;
        }
        // The recovery of a dead replica starts automatically, at least a second after it died.
        auto [it, inserted] = dead_since_.try_emplace(replica.peer, now_);
        if (inserted || now_ - it->second < 20 || !running(replica.peer)) continue;
        it->second = now_;
        SetChange change;
        change.kind = ChangeKind::kSetState;
        change.epoch = set.epoch;
        change.version = set.version;
        change.peer = replica.peer;
        change.state = ReplicaState::kCatchingUp;
        consensus_->on_proposal(change, false);
    }
}

void World::heal() {
    faults_ = false;
    cut_.clear();
    for (auto& node : peers_) {
        node.paused_until = 0;
        node.disk_full_until = 0;
        node.without_shard_until = 0;
        node.up_at = std::min(node.up_at, now_ + 1);
    }
    trace_line("all faults stop");
}

std::string World::convergence_problem() const {
    const auto& set = consensus_->newest();
    OpSeq end = checker_.end();
    for (const auto& replica : set.replicas) {
        if (replica.state == ReplicaState::kDropped) continue;
        const auto& node = peer(replica.peer);
        if (!replica.in_sync)
            return fmt::format("replica {} is not in sync: {}", replica.peer.value, describe(set));
        if (!node.replica || node.disk.applied != end)
            return fmt::format("replica {} has applied {} of {}", replica.peer.value,
                               node.disk.applied.value, end.value);
    }
    return done_after_heal_ < 3 ? "writes are not accepted" : "";
}

/// If all in-sync replicas lost entries, the force-promoted one must have the longest log.
void World::check_longest(PeerId chosen) const {
    const auto& before = consensus_->state(consensus_->commit() - 1);
    const bool operators = plan_.force > 0 || !before.in_sync(chosen);
    for (const auto& replica : before.replicas) {
        const auto& node = peer(replica.peer);
        if (operators || (replica.in_sync && (!node.replica || !node.lost_tail))) return;
    }
    for (const auto& replica : before.replicas) {
        if (replica.in_sync && peer(replica.peer).disk.last() > peer(chosen).disk.last())
            throw Violation(fmt::format("1 {} is promoted, but {} has the longer log", chosen.value,
                                        replica.peer.value));
    }
}

/// A replica that cannot write, or that only the primary cannot reach, must not block writes.
void World::require_removal() {
    const auto primary = consensus_->newest().primary;
    PeerId victim;
    for (const auto& replica : consensus_->newest().replicas) {
        if (replica.in_sync && replica.peer != primary) victim = replica.peer;
    }
    if (victim == kNoPeer) return;
    // A primary that the leader cannot reach would be replaced, which is a different scenario.
    if (random_.chance(0.5) || consensus_->leader() == victim) {
        peer(victim).disk_full_until = UINT64_MAX;
    } else {
        cut_[{victim, primary}] = UINT64_MAX;
        cut_[{primary, victim}] = UINT64_MAX;
    }
    trace_line(fmt::format("{} is lost to {}", victim.value, primary.value));
    // Allow for the 5 s timeout on a slow clock, a round trip through consensus, and the lease.
    const auto limit = now_ + 600;
    std::uint64_t since = UINT64_MAX;
    while (now_ < limit && since == UINT64_MAX) {
        turn();
        // If a promotion was already in flight, the failed links no longer test anything.
        const bool moved = consensus_->newest().primary != primary;
        if (moved || !consensus_->newest().in_sync(victim)) since = done_after_heal_;
        if (moved) heal();
    }
    while (now_ < limit && done_after_heal_ < since + 2)
        turn();
    if (since == UINT64_MAX || done_after_heal_ < since + 2)
        throw Violation("7 liveness: a failed replica blocks writes");
    heal();
    require_progress();
}

/// A primary whose process runs but cannot open the shard must not block writes. Another replica
/// must be promoted and remove it.
void World::require_failover() {
    const auto lost = consensus_->newest().primary;
    if (consensus_->newest().in_sync_count() < 2) return;
    auto& victim = peer(lost);
    crash(victim, false, 0);
    victim.without_shard_until = UINT64_MAX;
    trace_line(fmt::format("the shard of {} is unavailable in a running process", lost.value));
    // Allow 3 s for the failover and 5 s for the removal, on clocks that may be slow.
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
        throw Violation("7 liveness: a primary without its shard blocks writes");
    heal();
    require_progress();
}

void World::require_progress() {
    const auto limit = now_ + kSettleTurns;
    while (!convergence_problem().empty()) {
        if (now_ >= limit) {
            if (trace_) {
                for (const auto& node : peers_)
                    if (node.replica) trace_line(describe(*node.replica));
            }
            throw Violation("7 liveness: " + convergence_problem());
        }
        turn();
    }
}

}  // namespace qdrantd::replication::sim
