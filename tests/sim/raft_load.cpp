// SPDX-License-Identifier: Apache-2.0
// The fault phase: client and operator requests, and injected faults.
#include <fmt/core.h>

#include "tests/sim/raft_world.hpp"

namespace qdrantd::raft::sim {

namespace {
constexpr std::size_t kPeersMax = 10;
}

void World::propose_command() {
    auto& peer = any_peer();
    if (!peer.running(now_)) return;
    if (random_.chance(plan_.oversized)) {
        tolerate(peer.node->propose(std::string(150 + random_.below(100), 'o')));
        after_input(peer);
        return;
    }
    // A client has one command at a time and retries it on any peer until it is acknowledged.
    const auto client = random_.below(kClients);
    if (issued_[client] == acked_[client]) ++issued_[client];
    const auto repeats = random_.chance(plan_.burst) ? 20U : 1U;
    for (unsigned i = 0; i < repeats && peer.node; ++i) {
        tolerate(peer.node->propose(fmt::format("c{}:{}", client, issued_[client])));
        after_input(peer);
    }
}

void World::acknowledge(const StateMachine& machine) {
    for (std::size_t client = 0; client < kClients; ++client) {
        if (machine.done[client] > issued_[client])
            Checker::fail("10 a command that was never sent is executed");
        if (machine.executed[client] != machine.done[client])
            Checker::fail("10 a command is repeated");
        acked_[client] = std::max(acked_[client], machine.done[client]);
    }
}

void World::change_membership(Peer& peer) {
    const auto& conf = peer.node->core().history().latest().conf;
    ConfChange change;
    switch (random_.below(6)) {
        case 0:
        case 1: {
            change.kind = ConfChangeKind::kAddLearner;
            // This often picks a former member.
            change.peer = any_peer().id;
            if (conf.contains(change.peer) || random_.chance(0.3)) {
                if (peers_.size() >= kPeersMax) return;
                change.peer = PeerId{next_id_++};
                add_peer(change.peer, {});
            }
            break;
        }
        case 2:
        case 3:
            change.kind = ConfChangeKind::kPromote;
            if (conf.learners.empty()) return;
            change.peer = conf.learners[random_.below(conf.learners.size())];
            break;
        case 4:
            change.kind = ConfChangeKind::kDemote;
            if (conf.voters.size() < 2) return;
            change.peer = conf.voters[random_.below(conf.voters.size())];
            break;
        default:
            change.kind = ConfChangeKind::kRemove;
            if (conf.voters.size() < 2) return;
            change.peer = random_.chance(0.2) ? peer.id : any_peer().id;
            break;
    }
    tolerate(peer.node->propose_conf_change(change));
    after_input(peer);
}

// An operator wipes a peer's disk only after its removal is committed.
void World::wipe_removed() {
    auto& peer = any_peer();
    if (checker_.committed_conf().contains(peer.id)) return;
    // It must not be in the process of being added again either.
    for (const auto& [id, shadow] : shadows_) {
        const auto newer = shadow->confs.upper_bound(checker_.committed_conf_index());
        const bool added = std::any_of(newer, shadow->confs.end(), [&](const auto& item) {
            return item.second.contains(peer.id);
        });
        if (added) return;
    }
    checker_.wiped(peer.id);
    peer.node.reset();
    peer.outstanding.reset();
    peer.backlog.clear();
    peer.disk = Disk(ConfState{});
    // Messages to its earlier incarnation, and leaders from that time, must expire (see LogReader).
    peer.up_at = now_ + plan_.reorder_ticks + plan_.delay_ticks + 1 + random_.below(50) +
                 4UL * plan_.limits.election_ticks;
}

void World::compact(Peer& peer) {
    const auto& log = peer.disk.live().log;
    if (log.applied() < log.first_index() || peer.outstanding) return;
    Write write;
    write.compact_to = log.first_index() + random_.below(log.applied() - log.first_index() + 1) -
                       (random_.chance(0.1) ? 1 : 0);
    peer.disk.write(std::move(write));
}

void World::load() {
    if (random_.chance(plan_.propose)) propose_command();
    if (random_.chance(plan_.read)) {
        auto& peer = any_peer();
        if (peer.running(now_)) {
            const auto id = peer.node->read_index();
            if (id.ok()) checker_.read_begun(peer.id, *id);
            after_input(peer);
        }
    }
    if (random_.chance(plan_.membership)) {
        auto* peer = random_.chance(0.6) ? leader() : &any_peer();
        if (peer != nullptr && peer->running(now_)) change_membership(*peer);
    }
    if (random_.chance(plan_.membership * plan_.wipe)) wipe_removed();
    if (random_.chance(plan_.transfer)) {
        auto& peer = any_peer();
        if (peer.running(now_)) {
            tolerate(peer.node->transfer_leadership(any_peer().id));
            after_input(peer);
        }
    }
    for (auto& [id, peer] : peers_) {
        if (peer.running(now_) && random_.chance(plan_.compaction)) compact(peer);
    }
    if (random_.chance(plan_.unreachable_report)) {
        auto& peer = any_peer();
        if (peer.running(now_)) {
            const auto other = any_peer().id;
            // The report may be false.
            if (random_.chance(0.5)) {
                peer.node->report_peer_down(other);
            } else {
                peer.node->report_unreachable(other);
            }
            after_input(peer);
        }
    }
}

void World::faults() {
    if (random_.chance(plan_.partition)) network_.partition(ids(), now_);
    if (random_.chance(plan_.crash)) {
        // Sometimes several peers crash at once, as when a rack loses power.
        const auto victims = random_.chance(0.2) ? 1 + random_.below(peers_.size()) : 1;
        const auto down = 1 + random_.below(random_.chance(0.3) ? 300 : 20);
        for (std::uint64_t i = 0; i < victims; ++i)
            crash(any_peer(), down);
    }
    if (random_.chance(plan_.pause)) {
        any_peer().paused_until = now_ + 1 + random_.below(plan_.pause_ticks);
    }
}

}  // namespace qdrantd::raft::sim
