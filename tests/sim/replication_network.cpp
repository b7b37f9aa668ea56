// SPDX-License-Identifier: Apache-2.0
// Packets and their losses, partitions, crashes and pauses, what operators do, and transfers.
#include <fmt/format.h>

#include <qdrantd/replication/describe.hpp>

#include "replication/mutant.hpp"
#include "tests/sim/replication_world.hpp"

namespace qdrantd::replication::sim {

void World::send(PeerId from, PeerId to, const Payload& payload) {
    // Proposals find the leader of the time of their arrival.
    if (faults_ && random_.chance(plan_.loss)) return;
    const int replicas = faults_ && random_.chance(plan_.duplication) ? 2 : 1;
    for (int i = 0; i < replicas; ++i) {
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
    auto& one = peer(to);
    if (one.without_shard_until > now_ && !one.replica) return take_without_shard(one, packet);
    if (!one.replica) {
        if (packet.to != kNoPeer && to != packet.from && random_.chance(0.5))
            consensus_->on_refused(to, true);
        return;
    }
    if (one.paused_until > now_) {
        if (one.backlog.size() < 200) one.backlog.push_back(packet);
        return;
    }
    take(one, packet);
}

/// The consensus goes on; what is for the shard is not taken.
void World::take_without_shard(const Peer& one, const Packet& packet) {
    if (one.id != consensus_->leader()) return;
    if (const auto* change = std::get_if<SetChange>(&packet.payload)) {
        consensus_->on_proposal(*change, true);
    } else if (const auto* report = std::get_if<Report>(&packet.payload)) {
        consensus_->on_report(packet.from, report->report);
    } else if (const auto* asked = std::get_if<LeaseRequest>(&packet.payload)) {
        consensus_->on_lease_request(*asked, now_);
    }
}

void World::take(Peer& one, const Packet& packet) {
    if (!one.replica) return;
    steps_ += 1;
    wake(one);
    if (const auto* message = std::get_if<Message>(&packet.payload)) {
        trace_line(describe(*message));
        const auto status = one.replica->step(*message);
        if (!status.ok()) throw Violation("0 a message is refused: " + status.error().message);
    } else if (const auto* change = std::get_if<SetChange>(&packet.payload)) {
        if (one.id == consensus_->leader()) {
            trace_line("proposed " + describe(*change));
            consensus_->on_proposal(*change, true);
        }
    } else if (const auto* report = std::get_if<Report>(&packet.payload)) {
        if (one.id == consensus_->leader()) consensus_->on_report(packet.from, report->report);
    } else if (const auto* asked = std::get_if<LeaseRequest>(&packet.payload)) {
        if (one.id == consensus_->leader()) consensus_->on_lease_request(*asked, now_);
    } else if (const auto* grant = std::get_if<LeaseGrant>(&packet.payload)) {
        one.lease.on_grant(*grant, clock(one));
    } else if (const auto* answer = std::get_if<WriteReply>(&packet.payload)) {
        on_write_reply(*answer);
    } else if (const auto* request = std::get_if<WriteRequest>(&packet.payload)) {
        const auto at = writes_.find(request->id);
        if (at == writes_.end()) return;
        Operation operation;
        operation.ticket = next_ticket_++;
        operation.id = request->id;
        operation.wait = at->second.wait;
        if (!at->second.asked.adds_one) operation.mutation = at->second.asked.mutation;
        if (const auto existing_seq = one.disk.ids.find(request->id); existing_seq != one.disk.ids.end())
            operation.existing_seq = existing_seq->second;
        one.tickets[operation.ticket] = request->id;
        if (!one.replica->propose(operation).ok()) {
            one.tickets.erase(operation.ticket);
            send(one.id, packet.from, WriteReply{request->id, WriteStatus::kRejected});
        }
    }
    pump(one);
}

void World::cut_links() {
    const auto until = now_ + 1 + random_.below(plan_.partition_turns);
    const auto cut = [&](PeerId from, PeerId to) {
        if (from != to) cut_[{from, to}] = std::max(cut_[{from, to}], until);
    };
    const auto a = PeerId(1 + random_.below(plan_.peers));
    const auto b = PeerId(1 + random_.below(plan_.peers));
    switch (random_.below(4)) {
        case 0:  // one alone
            for (const auto& other : peers_) {
                cut(a, other.id);
                cut(other.id, a);
            }
            break;
        case 1:
            cut(a, b);
            break;  // one way
        case 2:     // two that miss only each other
            cut(a, b);
            cut(b, a);
            break;
        default:  // two sides
            for (const auto& one : peers_) {
                for (const auto& other : peers_) {
                    if ((one.id < a) != (other.id < a)) cut(one.id, other.id);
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
        for (auto& one : peers_)
            crash(one, power, 1 + random_.below(40));
    }
    if (random_.chance(plan_.pause)) {
        auto& one = peers_[random_.below(peers_.size())];
        one.paused_until = now_ + 1 + random_.below(plan_.pause_turns);
        trace_line(fmt::format("pause {} until {}", one.id.value, one.paused_until));
    }
    if (random_.chance(plan_.full_disk)) {
        auto& one = peers_[random_.below(peers_.size())];
        one.disk_full_until = now_ + 1 + random_.below(200);
    }
    if (random_.chance(plan_.leader_change)) consensus_->depose(now_);
}

void World::run_operator_actions() {
    auto& one = peers_[random_.below(peers_.size())];
    if (random_.chance(plan_.cut_log) && one.replica && !one.write) {
        const auto first = std::min(one.replica->retain_log_from(), one.disk.applied);
        if (first > one.disk.first) {
            one.disk.compact_before(first);
            one.replica->on_log_compacted(one.disk.first);
        }
    }
    if (random_.chance(plan_.transfer_leadership) && one.replica) {
        wake(one);
        const auto target = PeerId(1 + random_.below(plan_.peers));
        ignore_result(one.replica->transfer_leadership(target), "most are refused: not the primary");
        pump(one);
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
        // A copy that is dropped and added again may begin with an empty disk.
        consensus_->on_proposal(change, false);
    }
    if (random_.chance(plan_.remove)) {
        change.kind = ChangeKind::kRemove;
        consensus_->on_proposal(change, true);
    }
    if (random_.chance(plan_.force)) {
        const auto* copy = set.find(change.peer);
        const auto& chosen = peer(change.peer);
        if (copy != nullptr && copy->state != ReplicaState::kDropped && chosen.replica) {
            change.kind = ChangeKind::kForcePromote;
            change.start = chosen.start;
            consensus_->on_proposal(change, false);
        }
    }
}

void World::make_transfer(PeerId source, const ResyncRequest& need) {
    for (const auto& other : transfers_) {
        if (other.target == need.peer) return;
    }
    auto& from = peer(source);
    const auto mark = from.replica->pin(need.peer);
    if (!mark || !peer(need.peer).replica) return;
    Transfer transfer;
    transfer.source = source;
    transfer.target = need.peer;
    transfer.target_start = peer(need.peer).start;
    transfer.mark = *mark;
    if (mutant(Mutant::kStateFromEnd)) {
        transfer.points_left = "abcd";
    } else {
        transfer.content = from.disk.content;
        transfer.ids = from.disk.ids;
        std::erase_if(transfer.ids, [&](const auto& item) { return item.second > mark->at.seq; });
    }
    transfer.done_at = now_ + 2 + random_.below(60);
    transfer.give_up_at = transfer.done_at + 100;
    transfers_.push_back(std::move(transfer));
    trace_line(fmt::format("transfer {}->{} at {}", source.value, need.peer.value, describe(mark->at)));
}

/// True when it is over, well or not.
bool World::finish_transfer(Transfer& transfer) {
    auto& target = peer(transfer.target);
    const bool broken =
        !target.replica || target.start != transfer.target_start || now_ >= transfer.give_up_at;
    if (transfer.end_at != 0) {
        // Begun: a crash of the target has taken care of it already.
        if (broken && (!target.replica || target.start != transfer.target_start)) return true;
        if (transfer.end_at > now_ || target.paused_until > now_) return false;
        target.disk.install(transfer.mark, transfer.content, transfer.ids);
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
        const auto mark = source.replica->pin(transfer.target);
        if (!mark) return true;
        transfer.mark = *mark;
        transfer.ids = source.disk.ids;
    }
    if (transfer.done_at > now_ || target.paused_until > now_ ||
        cut_.contains({transfer.source, transfer.target}))
        return false;
    const auto status = target.replica->begin_install(transfer.mark);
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
