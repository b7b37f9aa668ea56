// SPDX-License-Identifier: Apache-2.0
// Packets and their losses, partitions and crashes, and transfers of whole states.
#include <fmt/format.h>

#include <qdrantd/replication/describe.hpp>
#include <qdrantd/replication/merge.hpp>

#include "tests/sim/replication_disk.hpp"
#include "tests/sim/degraded_world.hpp"

namespace qdrantd::replication::sim::degraded {

void World::send(PeerId from, PeerId to, const Payload& payload) {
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
        const auto to = packet.to == kNoPeer ? consensus_->leader() : packet.to;
        if (to != kNoPeer && linked(packet.from, to) && running(to)) take(peer(to), packet);
    }
}

void World::take(Peer& one, const Packet& packet) {
    steps_ += 1;
    const bool leads = one.id == consensus_->leader();
    if (const auto* message = std::get_if<Message>(&packet.payload)) {
        trace_line(describe(*message));
        const auto status = one.replica->step(*message);
        if (!status.ok()) throw Violation("0 a message is refused: " + status.error().message);
    } else if (const auto* change = std::get_if<SetChange>(&packet.payload)) {
        if (leads) consensus_->on_proposal(*change, true);
    } else if (const auto* report = std::get_if<Report>(&packet.payload)) {
        if (leads) consensus_->on_report(packet.from, report->report);
    } else if (const auto* asked = std::get_if<TimedLeaseRequest>(&packet.payload)) {
        observe_time(one, asked->time);
        if (leads) consensus_->on_lease_request(asked->request, now_);
    } else if (const auto* given = std::get_if<TimedLeaseGrant>(&packet.payload)) {
        observe_time(one, given->time);
        one.lease.on_grant(given->grant, clock());
        forget(one, given->grant);
    } else if (const auto* request = std::get_if<WriteRequest>(&packet.payload)) {
        take_write(one, packet.from, *request);
    } else if (const auto* done = std::get_if<WriteReply>(&packet.payload)) {
        const auto at = writes_.find(done->id);
        if (at == writes_.end()) return;
        const bool over =
            done->kind == WriteStatus::kDone || done->kind == WriteStatus::kNothingToLog;
        // Sometimes the client does not hear of it and asks again.
        if (over && random_.chance(0.8)) {
            writes_.erase(at);
        } else {
            at->second.again_at = std::min(at->second.again_at, now_ + 1 + random_.below(5));
        }
    } else if (const auto* call = std::get_if<MergeRequest>(&packet.payload)) {
        take_merge(one, packet.from, *call);
    } else if (const auto* merged = std::get_if<MergeReply>(&packet.payload)) {
        on_merge_reply(one, *merged);
    }
    pump(one);
}

void World::take_write(Peer& one, PeerId from, const WriteRequest& request) {
    const auto write = writes_.find(request.id);
    if (write == writes_.end()) return;
    if (chosen_by(one) == one.id) become_degraded_primary(one);
    Operation operation;
    operation.ticket = next_ticket_++;
    operation.id = request.id;
    operation.wait = random_.chance(0.7);
    if (!write->second.change) operation.mutation = encode(write->second.client_op);
    if (const auto existing_seq = one.disk.ids.find(request.id); existing_seq != one.disk.ids.end())
        operation.existing_seq = existing_seq->second;
    one.tickets[operation.ticket] = {from, request.id, std::nullopt};
    if (one.replica->propose(operation).ok()) return;
    one.tickets.erase(operation.ticket);
    send(one.id, from, WriteReply{request.id, WriteStatus::kRejected});
}

void World::take_merge(Peer& one, PeerId from, const MergeRequest& call) {
    if (!running(from) || peer(from).start != call.caller) return;
    Operation operation;
    operation.ticket = next_ticket_++;
    operation.id = call.id;
    if (const auto existing_seq = one.disk.ids.find(call.id); existing_seq != one.disk.ids.end())
        operation.existing_seq = existing_seq->second;
    one.tickets[operation.ticket] = {from, call.id, call};
    if (one.replica->propose(operation).ok()) return;
    one.tickets.erase(operation.ticket);
    send(one.id, from, MergeReply{call.caller, call.id, false});
}

void World::cut(PeerId one, PeerId other, std::uint64_t turns) {
    if (one != other) cut_[{one, other}] = std::max(cut_[{one, other}], now_ + turns);
}

/// The ordinary case: one peer is left, takes writes, and is there when the others return. Links
/// fail for less than a new leader waits.
void World::crash_all_but_one() {
    const bool just_back = survivor_ != kNoPeer && now_ >= back_at_ && now_ < back_at_ + 80;
    const auto one = just_back ? survivor_ : PeerId(1 + random_.below(plan_.peers));
    if (now_ >= no_partition_until_ && random_.chance(0.02)) {
        const auto turns = 1 + random_.below(40);
        no_partition_until_ = now_ + turns + 80;
        for (const auto& other : peers_) {
            cut(one, other.id, turns);
            cut(other.id, one, turns);
        }
    }
    if (now_ < no_crash_until_ || !convergence_problem().empty()) return;
    const auto away = 60 + random_.below(200);
    for (auto& other : peers_)
        if (other.id != one) crash(other, away + random_.below(60));
    no_crash_until_ = now_ + away + 100;
    survivor_ = one;
    back_at_ = now_ + away;
    // The first write may come when a leader has just heard that nobody stands in.
    if (random_.chance(0.4)) no_writes_until_ = now_ + away + random_.below(100);
}

void World::inject_faults() {
    std::erase_if(cut_, [&](const auto& link) { return link.second <= now_; });
    if (plan_.ordinary) return crash_all_but_one();
    if (random_.chance(plan_.partition)) {
        const auto turns = 1 + random_.below(plan_.partition_turns);
        const auto one = PeerId(1 + random_.below(plan_.peers));
        const auto other = PeerId(1 + random_.below(plan_.peers));
        const auto kind = random_.below(4);
        if (kind == 0) cut(one, other, turns);  // one way
        if (kind == 1) {
            cut(one, other, turns);
            cut(other, one, turns);
        }
        for (const auto& a : peers_) {
            for (const auto& b : peers_) {
                const bool degraded = kind == 2 && (a.id == one) != (b.id == one);
                const bool sides = kind == 3 && (a.id < one) != (b.id < one);
                if (degraded || sides) cut(a.id, b.id, turns);
            }
        }
    }
    if (random_.chance(plan_.crash)) {
        crash(peers_[random_.below(peers_.size())],
              1 + random_.below(random_.chance(0.5) ? plan_.crash_turns : 20));
    }
    if (random_.chance(plan_.leader_change)) consensus_->depose(now_);
    auto& one = peers_[random_.below(peers_.size())];
    if (one.replica && random_.chance(plan_.any_time)) become_degraded_primary(one);
}

void World::make_transfer(PeerId source, const ResyncRequest& need) {
    for (const auto& other : transfers_)
        if (other.target == need.peer) return;
    auto& from = peer(source);
    if (!running(need.peer)) return;
    const auto mark = from.replica->pin(need.peer);
    if (!mark) return;
    trace_line(fmt::format("transfer {}->{} at {}", source.value, need.peer.value, describe(mark->at)));
    transfers_.push_back({source, need.peer, peer(need.peer).start, *mark, from.disk,
                          now_ + 2 + random_.below(40), 0});
}

/// True when it is over, well or not.
bool World::finish_transfer(Transfer& transfer) {
    auto& target = peer(transfer.target);
    if (!target.replica || target.start != transfer.target_start) return true;
    if (transfer.end_at != 0) {
        if (transfer.end_at > now_) return false;
        ++resync_count_;
        target.disk.install(transfer.mark, transfer.state);
        target.was_degraded_primary = false;
        target.replica->end_install(true);
        pump(target);
        return true;
    }
    if (now_ >= transfer.done_at + 100) return true;
    if (transfer.done_at > now_ || !linked(transfer.source, transfer.target)) return false;
    const auto status = target.replica->begin_install(transfer.mark);
    if (!status.ok()) return status.error().code != ErrorCode::kUnavailable;
    const auto& disk = target.disk;
    const LogPosition applied{disk.history.epoch_at(disk.applied).value_or(Epoch(0)), disk.applied};
    const bool follows = applied.seq == OpSeq(0) || (applied.seq <= transfer.mark.at.seq &&
                                                     existing_seq(transfer.mark.history, applied));
    if (!follows && !target.was_degraded_primary)
        throw Violation(fmt::format("S3 {} is filled anew for another line and never stood in",
                                    target.id.value));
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

}  // namespace qdrantd::replication::sim::alone
