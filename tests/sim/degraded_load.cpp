// SPDX-License-Identifier: Apache-2.0
// Clients that write, retry and read; the failover controller; and the fault-free phase.
#include <fmt/format.h>

#include <qdrantd/replication/describe.hpp>

#include "tests/sim/degraded_world.hpp"

namespace qdrantd::replication::sim::degraded {

void World::run_turns(std::uint64_t turns) {
    for (std::uint64_t i = 0; i < turns; ++i)
        turn();
}

void World::kill_peer(std::uint64_t peer, std::uint64_t turns) {
    crash(this->peer(PeerId(peer)), turns);
}

void World::partition_peers(const std::set<std::uint64_t>& side, std::uint64_t turns) {
    for (const auto& node : peers_)
        for (const auto& other : peers_)
            if (side.contains(node.id.value) != side.contains(other.id.value))
                cut(node.id, other.id, turns);
}

std::uint64_t World::write(std::uint64_t peer, const std::string& actions,
                           std::uint64_t repeat_of) {
    const OperationId id{7, repeat_of != 0 ? repeat_of : next_operation_++};
    auto& write = writes_[id];
    write = {};
    write.client_op =
        decode(std::make_shared<const std::string>(std::to_string(id.counter) + actions));
    write.change = write.client_op.actions.at(0).kind == ActionKind::kChange;
    write.at = PeerId(peer);
    checker_.on_issued(write.client_op);
    return id.counter;
}

std::uint64_t World::holds(std::uint64_t peer, char point) const {
    const auto& disk = this->peer(PeerId(peer)).disk;
    return disk.point_exists(point) ? disk.rows.at(point).operation : 0;
}

void World::send_write(ClientWrite& write, OperationId id) {
    write.attempts += 1;
    write.retry_at = now_ + 1 + random_.below(30);
    const auto& coordinator =
        write.at != kNoPeer ? peer(write.at) : peers_[random_.below(peers_.size())];
    if (!coordinator.replica) return;
    const auto degraded = degraded_primary_for(coordinator);
    const auto primary = consensus_->state(coordinator.index).primary;
    const bool degraded_mode = coordinator.replica->degraded_mode();
    send(coordinator.id,
         degraded_mode ? coordinator.id : (degraded != kNoPeer ? degraded : primary),
         WriteRequest{id});
}

void World::clients() {
    if (faults_ && now_ < no_writes_until_) return;
    for (auto& [id, write] : writes_)
        if (write.retry_at <= now_) send_write(write, id);
    std::erase_if(writes_, [](const auto& item) { return item.second.attempts > 15; });
    if (writes_.size() >= 12 || !random_.chance(faults_ ? plan_.operation : 0.05)) return;
    const OperationId id{7, next_operation_++};
    auto& write = writes_[id];
    write.client_op.operation = id.counter;
    write.change = random_.chance(plan_.change);
    const auto count = 1 + random_.below(2);
    for (std::uint64_t i = 0; i < count; ++i) {
        Action action;
        action.point = static_cast<char>('0' + random_.below(plan_.points));
        // Use separate points, because overwriting would hide lost writes.
        if (!faults_) action.point = static_cast<char>('|' + i);
        if (i > 0 && action.point == write.client_op.actions[0].point) break;
        if (write.change) action.kind = ActionKind::kChange;
        if (!write.change && random_.chance(plan_.remove)) action.kind = ActionKind::kRemove;
        write.client_op.actions.push_back(action);
    }
    checker_.on_issued(write.client_op);
    send_write(write, id);
}

/// In ordinary seeds, no read under a lease or on a degraded primary may miss an acknowledged
/// write. In the other seeds, each side of a partition sees only its own writes.
void World::read(Peer& node) {
    if (!plan_.reads_miss_nothing || !faults_ || node.reads.size() > 10) return;
    const auto acknowledged = checker_.acknowledged();
    const auto barrier = node.replica->begin_read_barrier();
    if (!barrier || !(node.replica->degraded_mode() || node.lease.valid(clock(), node.index)))
        return;
    const auto ticket = next_ticket_++;
    node.reads[ticket] = {acknowledged};
    if (!node.replica->await_read(ticket, *barrier).ok()) node.reads.erase(ticket);
}

void World::controller() {
    if (now_ % 5 != 0) return;
    const auto leader = consensus_->leader();
    for (const auto& node : peers_)
        if (leader != kNoPeer && !running(node.id) && linked(leader, node.id))
            consensus_->on_refused(node.id, true);
    if (const auto change = consensus_->plan_now()) consensus_->on_proposal(*change, false);
    const auto& set = consensus_->newest();
    for (const auto& replica : set.replicas) {
        if (replica.state != ReplicaState::kDead) {
            dead_since_.erase(replica.peer);
            continue;
        }
        const auto [it, inserted] = dead_since_.try_emplace(replica.peer, now_);
        if (inserted || now_ - it->second < 10 || !running(replica.peer)) continue;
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
    for (auto& node : peers_)
        node.up_at = std::min(node.up_at, now_ + 1);
    trace_line("all faults stop");
}

/// Returns why the replicas have not converged, or an empty string.
std::string World::convergence_problem() const {
    const auto& set = consensus_->newest();
    const Disk* first = nullptr;
    for (const auto& replica : set.replicas) {
        const auto& node = peer(replica.peer);
        if (!replica.in_sync || !node.replica)
            return fmt::format("replica {} is not in sync: {}", replica.peer.value, describe(set));
        if (node.disk.hard.divergence)
            return fmt::format("replica {} still has a divergence marker", replica.peer.value);
        if (first == nullptr) first = &node.disk;
        if (node.disk.applied != node.disk.last().seq)
            return fmt::format("replica {} has not applied its whole log", replica.peer.value);
        if (node.disk.rows != first->rows || node.disk.applied != first->applied)
            return fmt::format("replicas {} and {} differ", set.replicas[0].peer.value,
                               replica.peer.value);
    }
    return !faults_ && done_after_heal_ < 3 ? "writes are not accepted" : "";
}

}  // namespace qdrantd::replication::sim::degraded
