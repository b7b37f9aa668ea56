// SPDX-License-Identifier: Apache-2.0
// The fault-free phase, in which the cluster must make progress and remain stable.
#include <fmt/core.h>

#include <cstdio>

#include <qdrantd/raft/describe.hpp>

#include "tests/sim/raft_world.hpp"

namespace qdrantd::raft::sim {

void World::heal() {
    faults_stopped_ = true;
    network_.heal();
    for (auto& [id, peer] : peers_) {
        peer.rate = 1;
        peer.paused_until = 0;
        peer.durable_at = 0;
        peer.up_at = 0;
    }
}

void World::require_within(const char* problem, std::uint64_t timeouts,
                           const std::function<bool()>& reached) {
    // With a window of one entry, catching up takes one or two round trips per missing entry.
    Index longest = checker_.committed();
    for (const auto& [id, peer] : peers_) {
        if (peer.node) longest = std::max(longest, peer.node->core().log().last_index());
    }
    Index behind = 0;
    for (const auto& [id, peer] : peers_) {
        if (!peer.node || !checker_.committed_conf().contains(id)) continue;
        behind = std::max(behind, longest - peer.node->core().log().applied());
    }
    const auto end = now_ + timeouts * plan_.limits.election_ticks + behind * 8 * plan_.delay_ticks;
    while (!reached()) {
        if (now_ >= end) {
            if (trace_) print_peers();
            Checker::fail(fmt::format("11 liveness: {}", problem));
        }
        tick_once();
    }
}

void World::print_peers() const {
    for (const auto& [id, peer] : peers_) {
        if (!peer.node) continue;
        const auto status = peer.node->status();
        std::printf("%s\n", describe(status).c_str());
        for (const auto& [other, progress] : status.peers) {
            std::printf("    %lu %s\n", other.value, describe(progress).c_str());
        }
    }
}

bool World::one_leader() {
    const auto* current = leader();
    if (current == nullptr) return false;
    const auto& core = current->node->core();
    if (core.log().committed() < core.term_start()) return false;
    const auto& conf = core.history().latest().conf;
    for (const auto member : conf.voters) {
        const auto& peer = peers_.at(member);
        if (!peer.node || peer.node->core().leader() != current->id) return false;
    }
    return true;
}

bool World::all_applied(Index index) {
    auto* current = leader();
    if (current == nullptr) return false;
    const auto& conf = current->node->core().history().latest().conf;
    auto members = conf.voters;
    members.insert(members.end(), conf.learners.begin(), conf.learners.end());
    for (const auto member : members) {
        const auto& peer = peers_.at(member);
        if (!peer.node || peer.node->core().log().applied() < index) return false;
    }
    return true;
}

// Requires a stable leader, the commit of new commands, and that every member catches up.
void World::settle() {
    // Wait out the reordering window, because earlier messages are still in flight.
    for (std::uint64_t tick = 0; tick < plan_.reorder_ticks; ++tick)
        tick_once();
    require_within("no stable leader", 20, [&] { return one_leader(); });
    for (std::size_t client = 0; client < kClients; ++client) {
        if (issued_[client] == acked_[client]) ++issued_[client];
    }
    require_within("commands are not executed", 50, [&] {
        bool all = true;
        for (std::size_t client = 0; client < kClients; ++client) {
            if (acked_[client] == issued_[client]) continue;
            all = false;
            if (now_ % plan_.limits.election_ticks != 0) continue;
            auto& peer = any_peer();
            if (!peer.node) continue;
            tolerate(peer.node->propose(fmt::format("c{}:{}", client, issued_[client])));
            after_input(peer);
        }
        return all;
    });
    const Index target = checker_.committed();
    require_within("members do not catch up", 50, [&] { return all_applied(target); });
    require_within("the leader is not stable", 20, [&] { return one_leader(); });
}

// Neither a follower that returns from isolation nor a removed peer may disrupt the cluster.
void World::isolate_follower() {
    const auto* old_leader = leader();
    const Term term = old_leader->node->core().term();
    const auto& conf = old_leader->node->core().history().latest().conf;
    const auto timeout = plan_.limits.election_ticks;
    const auto victim = conf.voters[random_.below(conf.voters.size())];
    if (victim != old_leader->id && conf.voters.size() > 2) {
        network_.isolate(victim, ids(), now_, now_ + 5 * timeout);
    }
    for (std::uint64_t tick = 0; tick < 9 * timeout; ++tick)
        tick_once();
    const auto* current = leader();
    if (current == nullptr || current->id != old_leader->id ||
        current->node->core().term() != term) {
        Checker::fail("11 an isolated or removed peer disrupted the majority");
    }
}

// An isolated leader must step down, the others must elect a new one, and all must converge.
void World::isolate_leader() {
    const auto* old_leader = leader();
    const auto old = old_leader->id;
    const auto conf = old_leader->node->core().history().latest().conf;
    const auto timeout = plan_.limits.election_ticks;
    if (conf.voters.size() > 1) {
        network_.isolate(old, ids(), now_, now_ + 24 * timeout);
        for (std::uint64_t tick = 0; tick < 3 * timeout; ++tick)
            tick_once();
        if (peers_.at(old).node->core().role() == Role::kLeader) {
            Checker::fail("11 a leader without a majority does not step down");
        }
        if (conf.voters.size() > 2) {
            require_within("no new leader without the old one", 20, [&] {
                const auto* current = leader();
                return current != nullptr && current->id != old;
            });
        }
        for (std::uint64_t tick = 0; tick < 24 * timeout; ++tick)
            tick_once();
    }
    settle();
}

void World::check_exactly_once() {
    const auto& machine = leader()->disk.live().machine;
    for (std::size_t client = 0; client < kClients; ++client) {
        if (machine.done[client] < acked_[client])
            Checker::fail("10 an acknowledged command is lost");
    }
    for (auto& [id, peer] : peers_)
        acknowledge(peer.disk.live().machine);
}

}  // namespace qdrantd::raft::sim
