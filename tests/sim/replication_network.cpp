// SPDX-License-Identifier: Apache-2.0
// Packet delivery and loss, partitions, crashes, pauses, operator actions and snapshot transfers.
#include <fmt/format.h>

#include <qdrantd/replication/describe.hpp>

#include "replication/mutant.hpp"
#include "tests/sim/replication_world.hpp"

namespace qdrantd::replication::sim {

void World::send(PeerId from, PeerId to, const Payload& payload) {
    // A proposal goes to whichever peer is the leader when it arrives.
    if (faults_ && random_.chance(plan_.loss)) return;
    const int deliveries = faults_ && random_.chance(plan_.duplication) ? 2 : 1;
    for (int i = 0; i < deliveries; ++i) {
        auto delay = 1 + random_.below(plan_.delay);
        if (faults_ && random_.chance(plan_.reorder)) delay += random_.below(plan_.reorder_delay);
        packets_.emplace(now_ + delay, Packet{from, to, payload});
    }
}

void World::deliver_due() {
    while (!packets_.empty() && packets_.begin()->first <= now_) {
        const auto packet = packets_.begin()->second;
        packets_.erase(packets_.begin());
        deliver(packet);
    }
}

void World::deliver(const Packet& packet) {
    const auto to = packet.to == kNoPeer ? consensus_->leader() : packet.to;
    if (to == kNoPeer || cut_.contains({packet.from, to})) return;
    auto& node = peer(to);
    if (node.without_shard_until > now_ && !node.replica)
        return receive_without_shard(node, packet);
    if (!node.replica) {
        if (packet.to != kNoPeer && to != packet.from && random_.chance(0.5))
            consensus_->on_refused(to, true);
        return;
    }
    if (node.paused_until > now_) {
        if (node.backlog.size() < 200) node.backlog.push_back(packet);
        return;
    }
    receive(node, packet);
}

/// Consensus keeps running, but packets for the shard are dropped.
void World::receive_without_shard(const Peer& node, const Packet& packet) {
    if (node.id != consensus_->leader()) return;
    if (const auto* change = std::get_if<SetChange>(&packet.payload)) {
        consensus_->on_proposal(*change, true);
    } else if (const auto* report = std::get_if<Report>(&packet.payload)) {
        consensus_->on_report(packet.from, report->report);
    } else if (const auto* lease_request = std::get_if<LeaseRequest>(&packet.payload)) {
        consensus_->on_lease_request(*lease_request, now_);
    }
}

void World::receive(Peer& node, const Packet& packet) {
    if (!node.replica) return;
    steps_ += 1;
    wake(node);
    if (const auto* message = std::get_if<Message>(&packet.payload)) {
        trace_line(describe(*message));
        const auto status = node.replica->step(*message);
        if (!status.ok()) throw Violation("0 a message is rejected: " + status.error().message);
    } else if (const auto* change = std::get_if<SetChange>(&packet.payload)) {
        if (node.id == consensus_->leader()) {
            trace_line("proposed " + describe(*change));
            consensus_->on_proposal(*change, true);
        }
    } else if (const auto* report = std::get_if<Report>(&packet.payload)) {
        if (node.id == consensus_->leader()) consensus_->on_report(packet.from, report->report);
    } else if (const auto* lease_request = std::get_if<LeaseRequest>(&packet.payload)) {
        if (node.id == consensus_->leader()) consensus_->on_lease_request(*lease_request, now_);
    } else if (const auto* grant = std::get_if<LeaseGrant>(&packet.payload)) {
        node.lease.on_grant(*grant, clock(node));
    } else if (const auto* reply = std::get_if<WriteReply>(&packet.payload)) {
        on_write_reply(*reply);
    } else if (const auto* request = std::get_if<WriteRequest>(&packet.payload)) {
        const auto it = writes_.find(request->id);
        if (it == writes_.end()) return;
        Operation operation;
        operation.ticket = next_ticket_++;
        operation.id = request->id;
        operation.wait = it->second.wait;
        if (!it->second.client_op.adds_one) operation.mutation = it->second.client_op.mutation;
        if (const auto existing = node.disk.ids.find(request->id); existing != node.disk.ids.end())
            operation.existing_seq = existing->second;
        node.tickets[operation.ticket] = request->id;
        if (!node.replica->propose(operation).ok()) {
            node.tickets.erase(operation.ticket);
            send(node.id, packet.from, WriteReply{request->id, WriteStatus::kRejected});
        }
    }
    pump(node);
}

void World::cut_links() {
    const auto until = now_ + 1 + random_.below(plan_.partition_turns);
    const auto cut = [&](PeerId from, PeerId to) {
        if (from != to) cut_[{from, to}] = std::max(cut_[{from, to}], until);
    };
    const auto a = PeerId(1 + random_.below(plan_.peers));
    const auto b = PeerId(1 + random_.below(plan_.peers));
    switch (random_.below(4)) {
        case 0:  // One peer is isolated.
            for (const auto& other : peers_) {
                cut(a, other.id);
                cut(other.id, a);
            }
            break;
        case 1:
            cut(a, b);
            break;  // One direction only.
        case 2:     // Two peers cannot reach each other.
            cut(a, b);
            cut(b, a);
            break;
        default:  // Two sides.
            for (const auto& node : peers_) {
                for (const auto& other : peers_) {
                    if ((node.id < a) != (other.id < a)) cut(node.id, other.id);
                }
            }
    }
}

void World::inject_faults() {
    std::erase_if(cut_, [&](const auto& link) { return link.second <= now_; });
    if (random_.chance(plan_.partition)) cut_links();
    if (random_.chance(plan_.crash)) {
        crash(peers_[random_.below(peers_.size())], random_.chance(plan_.power),
              1 + random_.below(random_.chance(0.3) ? 300 : 20));
    }
    if (random_.chance(plan_.crash_all)) {
        const bool power = random_.chance(plan_.power);
        for (auto& node : peers_)
            crash(node, power, 1 + random_.below(40));
    }
    if (random_.chance(plan_.pause)) {
        auto& node = peers_[random_.below(peers_.size())];
        node.paused_until = now_ + 1 + random_.below(plan_.pause_turns);
        trace_line(fmt::format("pause {} until {}", node.id.value, node.paused_until));
    }
    if (random_.chance(plan_.full_disk)) {
        auto& node = peers_[random_.below(peers_.size())];
        node.disk_full_until = now_ + 1 + random_.below(200);
    }
    if (random_.chance(plan_.leader_change)) consensus_->depose(now_);
}

void World::run_operator_actions() {
    auto& node = peers_[random_.below(peers_.size())];
    if (random_.chance(plan_.compact_log) && node.replica && !node.write) {
        const auto first = std::min(node.replica->retain_log_from(), node.disk.applied);
        if (first > node.disk.first) {
            node.disk.compact_before(first);
            node.replica->on_log_compacted(node.disk.first);
        }
    }
    if (random_.chance(plan_.transfer_leadership) && node.replica) {
        wake(node);
        const auto target = PeerId(1 + random_.below(plan_.peers));
        ignore_result(node.replica->transfer_leadership(target), "most peers are not the primary");
        pump(node);
    }
    const auto& set = consensus_->newest();
    SetChange change;
    change.epoch = set.epoch;
    change.version = set.version;
    change.peer = PeerId(1 + random_.below(plan_.peers));
    if (random_.chance(plan_.set_state)) {
        static constexpr std::array kStates = {ReplicaState::kCatchingUp, ReplicaState::kDead,
                                               ReplicaState::kDropped};
        change.kind = ChangeKind::kSetState;
        change.state = kStates[random_.below(kStates.size())];
        // A replica that is dropped and added again may start with an empty disk.
        consensus_->on_proposal(change, false);
    }
    if (random_.chance(plan_.remove)) {
        change.kind = ChangeKind::kRemove;
        consensus_->on_proposal(change, true);
    }
    if (random_.chance(plan_.force)) {
        const auto* replica = set.find(change.peer);
        const auto& chosen = peer(change.peer);
        if (replica != nullptr && replica->state != ReplicaState::kDropped && chosen.replica) {
            change.kind = ChangeKind::kForcePromote;
            change.start = chosen.start;
            consensus_->on_proposal(change, false);
        }
    }
}

void World::make_transfer(PeerId source, const ResyncRequest& resync) {
    for (const auto& other : transfers_) {
        if (other.target == resync.peer) return;
    }
    auto& from = peer(source);
    const auto position = from.replica->pin(resync.peer);
    if (!position || !peer(resync.peer).replica) return;
    Transfer transfer;
    transfer.source = source;
    transfer.target = resync.peer;
    transfer.target_start = peer(resync.peer).start;
    transfer.position = *position;
    if (mutant(Mutant::kStateFromEnd)) {
        transfer.points_left = "abcd";
    } else {
        transfer.content = from.disk.content;
        transfer.ids = from.disk.ids;
        std::erase_if(transfer.ids,
                      [&](const auto& item) { return item.second > position->at.seq; });
    }
    transfer.done_at = now_ + 2 + random_.below(60);
    transfer.give_up_at = transfer.done_at + 100;
    transfers_.push_back(std::move(transfer));
    trace_line(fmt::format("transfer {}->{} at {}", source.value, resync.peer.value,
                           describe(position->at)));
}

/// Returns true once the transfer has ended, successfully or not.
bool World::finish_transfer(Transfer& transfer) {
    auto& target = peer(transfer.target);
    const bool broken =
        !target.replica || target.start != transfer.target_start || now_ >= transfer.give_up_at;
    if (transfer.end_at != 0) {
        // The installation has begun, and crash() has already handled a crash of the target.
        if (broken && (!target.replica || target.start != transfer.target_start)) return true;
        if (transfer.end_at > now_ || target.paused_until > now_) return false;
        target.disk.install(transfer.position, transfer.content, transfer.ids);
        target.synced = target.disk;
        checker_.on_applied(target.disk);
        target.replica->end_install(true);
        pump(target);
        return true;
    }
    if (broken) return true;
    if (!transfer.points_left.empty()) {
        auto& source = peer(transfer.source);
        if (!source.replica || !random_.chance(0.3)) return !source.replica;
        const char point = transfer.points_left.back();
        transfer.points_left.pop_back();
        if (source.disk.content.points.contains(point))
            transfer.content.points[point] = source.disk.content.points.at(point);
        if (!transfer.points_left.empty()) return false;
        const auto position = source.replica->pin(transfer.target);
        if (!position) return true;
        transfer.position = *position;
        transfer.ids = source.disk.ids;
    }
    if (transfer.done_at > now_ || target.paused_until > now_ ||
        cut_.contains({transfer.source, transfer.target}))
        return false;
    const auto status = target.replica->begin_install(transfer.position);
    if (status.ok()) {
        transfer.end_at = now_ + 1 + random_.below(5);
        return false;
    }
    return status.error().code != ErrorCode::kUnavailable;
}

void World::step_transfers() {
    std::erase_if(transfers_, [&](Transfer& transfer) {
        if (!finish_transfer(transfer)) return false;
        auto& source = peer(transfer.source);
        if (source.replica) source.replica->unpin(transfer.target);
        return true;
    });
}

}  // namespace qdrantd::replication::sim
