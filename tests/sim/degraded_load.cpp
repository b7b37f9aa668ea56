// SPDX-License-Identifier: Apache-2.0
// Clients that write, retry and read, the controller's work, and the phase without faults.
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
    for (const auto& one : peers_)
        for (const auto& other : peers_)
            if (side.contains(one.id.value) != side.contains(other.id.value))
                cut(one.id, other.id, turns);
}

std::uint64_t World::write(std::uint64_t peer, const std::string& actions, std::uint64_t again) {
    const OperationId id{7, again != 0 ? again : next_operation_++};
    auto& write = writes_[id];
    write = {};
    write.client_op = decode(std::make_shared<const std::string>(std::to_string(id.counter) + actions));
    write.change = write.client_op.actions.at(0).kind == ActionKind::kChange;
    write.at = PeerId(peer);
    checker_.on_issued(write.client_op);
    return id.counter;
}

std::uint64_t World::holds(std::uint64_t peer, char point) const {
    const auto& disk = this->peer(PeerId(peer)).disk;
    return disk.point_exists(point) ? disk.rows.at(point).operation : 0;
}

void World::ask(ClientWrite& write, OperationId id) {
    write.attempts += 1;
    write.again_at = now_ + 1 + random_.below(30);
    const auto& coordinator =
        write.at != kNoPeer ? peer(write.at) : peers_[random_.below(peers_.size())];
    if (!coordinator.replica) return;
    const auto degraded = chosen_by(coordinator);
    const auto primary = consensus_->state(coordinator.index).primary;
    const bool degraded_mode = coordinator.replica->degraded_mode();
    send(coordinator.id, degraded_mode ? coordinator.id : (degraded != kNoPeer ? degraded : primary),
         WriteRequest{id});
}

void World::clients() {
    if (faults_ && now_ < no_writes_until_) return;
    for (auto& [id, write] : writes_)
        if (write.again_at <= now_) ask(write, id);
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
        // Later writes would hide what is lost.
        if (!faults_) action.point = static_cast<char>('|' + i);
        if (i > 0 && action.point == write.client_op.actions[0].point) break;
        if (write.change) action.kind = ActionKind::kChange;
        if (!write.change && random_.chance(plan_.remove)) action.kind = ActionKind::kRemove;
        write.client_op.actions.push_back(action);
    }
    checker_.on_issued(write.client_op);
    ask(write, id);
}

/// In ordinary seeds no leased read may miss what was acknowledged, nor one at a copy that stands
/// in. Elsewhere each side of a split sees its own writes.
void World::read(Peer& one) {
    if (!plan_.reads_miss_nothing || !faults_ || one.reads.size() > 10) return;
    const auto acknowledged = checker_.acknowledged();
    const auto note = one.replica->begin_read_barrier();
    if (!note || !(one.replica->degraded_mode() || one.lease.valid(clock(), one.index))) return;
    const auto ticket = next_ticket_++;
    one.reads[ticket] = {acknowledged};
    if (!one.replica->await_read(ticket, *note).ok()) one.reads.erase(ticket);
}

void World::controller() {
    if (now_ % 5 != 0) return;
    const auto leader = consensus_->leader();
    for (const auto& one : peers_)
        if (leader != kNoPeer && !running(one.id) && linked(leader, one.id))
            consensus_->on_refused(one.id, true);
    if (const auto change = consensus_->plan_now()) consensus_->on_proposal(*change, false);
    const auto& set = consensus_->newest();
    for (const auto& copy : set.replicas) {
        if (copy.state != ReplicaState::kDead) {
            dead_since_.erase(copy.peer);
            continue;
        }
        const auto [at, fresh] = dead_since_.try_emplace(copy.peer, now_);
        if (fresh || now_ - at->second < 10 || !running(copy.peer)) continue;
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
    for (auto& one : peers_)
        one.up_at = std::min(one.up_at, now_ + 1);
    trace_line("all faults stop");
}

/// Why the copies are not equal members yet.
std::string World::convergence_problem() const {
    const auto& set = consensus_->newest();
    const Disk* first = nullptr;
    for (const auto& copy : set.replicas) {
        const auto& one = peer(copy.peer);
        if (!copy.in_sync || !one.replica)
            return fmt::format("copy {} is not in the set: {}", copy.peer.value, describe(set));
        if (one.disk.hard.divergence) return fmt::format("copy {} still has a mark", copy.peer.value);
        if (first == nullptr) first = &one.disk;
        if (one.disk.applied != one.disk.last().seq)
            return fmt::format("copy {} has not applied all", copy.peer.value);
        if (one.disk.rows != first->rows || one.disk.applied != first->applied)
            return fmt::format("copies {} and {} differ", set.replicas[0].peer.value,
                               copy.peer.value);
    }
    return !faults_ && done_after_heal_ < 3 ? "writes are not taken" : "";
}

}  // namespace qdrantd::replication::sim::alone
