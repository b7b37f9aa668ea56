// SPDX-License-Identifier: Apache-2.0
// Packet delivery and loss, partitions, crashes and snapshot transfers.
#include <fmt/format.h>

#include <qdrantd/replication/describe.hpp>
#include <qdrantd/replication/merge.hpp>

#include "tests/sim/degraded_world.hpp"
#include "tests/sim/replication_disk.hpp"

namespace qdrantd::replication::sim::degraded {

void World::send(PeerId from, PeerId to, const Payload& payload) {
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
        const auto to = packet.to == kNoPeer ? consensus_->leader() : packet.to;
        if (to != kNoPeer && linked(packet.from, to) && running(to)) receive(peer(to), packet);
    }
}

void World::receive(Peer& node, const Packet& packet) {
    steps_ += 1;
    const bool leads = node.id == consensus_->leader();
    if (const auto* message = std::get_if<Message>(&packet.payload)) {
        trace_line(describe(*message));
        const auto status = node.replica->step(*message);
        if (!status.ok()) throw Violation("0 a message is rejected: " + status.error().message);
    } else if (const auto* change = std::get_if<SetChange>(&packet.payload)) {
        if (leads) consensus_->on_proposal(*change, true);
    } else if (const auto* report = std::get_if<Report>(&packet.payload)) {
        if (leads) consensus_->on_report(packet.from, report->report);
    } else if (const auto* lease_request = std::get_if<TimedLeaseRequest>(&packet.payload)) {
        observe_time(node, lease_request->time);
        if (leads) consensus_->on_lease_request(lease_request->request, now_);
    } else if (const auto* lease_grant = std::get_if<TimedLeaseGrant>(&packet.payload)) {
        observe_time(node, lease_grant->time);
        node.lease.on_grant(lease_grant->grant, clock());
        expire_tombstones(node, lease_grant->grant);
    } else if (const auto* request = std::get_if<WriteRequest>(&packet.payload)) {
        receive_write(node, packet.from, *request);
    } else if (const auto* done = std::get_if<WriteReply>(&packet.payload)) {
        const auto it = writes_.find(done->id);
        if (it == writes_.end()) return;
        const bool finished =
            done->kind == WriteStatus::kDone || done->kind == WriteStatus::kNothingToLog;
        // Sometimes the client misses the reply and retries.
        if (finished && random_.chance(0.8)) {
            writes_.erase(it);
        } else {
            it->second.retry_at = std::min(it->second.retry_at, now_ + 1 + random_.below(5));
        }
    } else if (const auto* call = std::get_if<MergeRequest>(&packet.payload)) {
        receive_merge(node, packet.from, *call);
    } else if (const auto* merged = std::get_if<MergeReply>(&packet.payload)) {
        on_merge_reply(node, *merged);
    }
    pump(node);
}

void World::receive_write(Peer& node, PeerId from, const WriteRequest& request) {
    const auto write = writes_.find(request.id);
    if (write == writes_.end()) return;
    if (degraded_primary_for(node) == node.id) become_degraded_primary(node);
    Operation operation;
    operation.ticket = next_ticket_++;
    operation.id = request.id;
    operation.wait = random_.chance(0.7);
    if (!write->second.change) operation.mutation = encode(write->second.client_op);
    if (const auto existing = node.disk.ids.find(request.id); existing != node.disk.ids.end())
        operation.existing_seq = existing->second;
    node.tickets[operation.ticket] = {from, request.id, std::nullopt};
    if (node.replica->propose(operation).ok()) return;
    node.tickets.erase(operation.ticket);
    send(node.id, from, WriteReply{request.id, WriteStatus::kRejected});
}

void World::receive_merge(Peer& node, PeerId from, const MergeRequest& call) {
    if (!running(from) || peer(from).start != call.caller) return;
    Operation operation;
    operation.ticket = next_ticket_++;
    operation.id = call.id;
    if (const auto existing = node.disk.ids.find(call.id); existing != node.disk.ids.end())
        operation.existing_seq = existing->second;
    node.tickets[operation.ticket] = {from, call.id, call};
    if (node.replica->propose(operation).ok()) return;
    node.tickets.erase(operation.ticket);
    send(node.id, from, MergeReply{call.caller, call.id, false});
}

void World::cut(PeerId from, PeerId to, std::uint64_t turns) {
    if (from != to) cut_[{from, to}] = std::max(cut_[{from, to}], now_ + turns);
}

/// The ordinary case: one peer survives, accepts writes, and is still up when the others return.
/// Links fail for less time than a new leader waits for reports.
void World::crash_all_but_one() {
    const bool just_back = survivor_ != kNoPeer && now_ >= back_at_ && now_ < back_at_ + 80;
    const auto survivor = just_back ? survivor_ : PeerId(1 + random_.below(plan_.peers));
    if (now_ >= no_partition_until_ && random_.chance(0.02)) {
        const auto turns = 1 + random_.below(40);
        no_partition_until_ = now_ + turns + 80;
        for (const auto& other : peers_) {
            cut(survivor, other.id, turns);
            cut(other.id, survivor, turns);
        }
    }
    if (now_ < no_crash_until_ || !convergence_problem().empty()) return;
    const auto downtime = 60 + random_.below(200);
    for (auto& other : peers_)
        if (other.id != survivor) crash(other, downtime + random_.below(60));
    no_crash_until_ = now_ + downtime + 100;
    survivor_ = survivor;
    back_at_ = now_ + downtime;
    // The first write may arrive just after the leader has learned that no replica is degraded.
    if (random_.chance(0.4)) no_writes_until_ = now_ + downtime + random_.below(100);
}

void World::inject_faults() {
    std::erase_if(cut_, [&](const auto& link) { return link.second <= now_; });
    if (plan_.ordinary) return crash_all_but_one();
    if (random_.chance(plan_.partition)) {
        const auto turns = 1 + random_.below(plan_.partition_turns);
        const auto chosen = PeerId(1 + random_.below(plan_.peers));
        const auto other = PeerId(1 + random_.below(plan_.peers));
        const auto kind = random_.below(4);
        if (kind == 0) cut(chosen, other, turns);  // One direction only.
        if (kind == 1) {
            cut(chosen, other, turns);
            cut(other, chosen, turns);
        }
        for (const auto& a : peers_) {
            for (const auto& b : peers_) {
                const bool isolated = kind == 2 && (a.id == chosen) != (b.id == chosen);
                const bool sides = kind == 3 && (a.id < chosen) != (b.id < chosen);
                if (isolated || sides) cut(a.id, b.id, turns);
            }
        }
    }
    if (random_.chance(plan_.crash)) {
        crash(peers_[random_.below(peers_.size())],
              1 + random_.below(random_.chance(0.5) ? plan_.crash_turns : 20));
    }
    if (random_.chance(plan_.leader_change)) consensus_->depose(now_);
    auto& node = peers_[random_.below(peers_.size())];
    if (node.replica && random_.chance(plan_.any_time)) become_degraded_primary(node);
}

void World::make_transfer(PeerId source, const ResyncRequest& resync) {
    for (const auto& other : transfers_)
        if (other.target == resync.peer) return;
    auto& from = peer(source);
    if (!running(resync.peer)) return;
    const auto position = from.replica->pin(resync.peer);
    if (!position) return;
    trace_line(fmt::format("transfer {}->{} at {}", source.value, resync.peer.value,
                           describe(position->at)));
    transfers_.push_back({source, resync.peer, peer(resync.peer).start, *position, from.disk,
                          now_ + 2 + random_.below(40), 0});
}

/// Returns true once the transfer has ended, successfully or not.
bool World::finish_transfer(Transfer& transfer) {
    auto& target = peer(transfer.target);
    if (!target.replica || target.start != transfer.target_start) return true;
    if (transfer.end_at != 0) {
        if (transfer.end_at > now_) return false;
        ++resync_count_;
        target.disk.install(transfer.position, transfer.state);
        target.was_degraded_primary = false;
        target.replica->end_install(true);
        pump(target);
        return true;
    }
    if (now_ >= transfer.done_at + 100) return true;
    if (transfer.done_at > now_ || !linked(transfer.source, transfer.target)) return false;
    const auto status = target.replica->begin_install(transfer.position);
    if (!status.ok()) return status.error().code != ErrorCode::kUnavailable;
    const auto& disk = target.disk;
    const LogPosition applied{disk.history.epoch_at(disk.applied).value_or(Epoch(0)), disk.applied};
    const bool follows =
        applied.seq == OpSeq(0) || (applied.seq <= transfer.position.at.seq &&
                                    log_contains(transfer.position.history, applied));
    if (!follows && !target.was_degraded_primary)
        throw Violation(fmt::format(
            "S3 {} is rebuilt for divergence but was never a degraded primary", target.id.value));
    transfer.end_at = now_ + 1 + random_.below(5);
    return false;
}

void World::step_transfers() {
    std::erase_if(transfers_, [&](Transfer& transfer) {
        if (!finish_transfer(transfer)) return false;
        auto& source = peer(transfer.source);
        if (source.replica) source.replica->unpin(transfer.target);
        return true;
    });
}

}  // namespace qdrantd::replication::sim::degraded
