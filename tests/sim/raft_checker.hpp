// SPDX-License-Identifier: Apache-2.0
// The invariant checker of the Raft simulation. It observes every peer after every step and has a
// global view that no peer has. Each message starts with the number of the invariant.
// Thread safety: none.
// Errors: throws Violation.
#pragma once

#include <map>
#include <set>
#include <stdexcept>
#include <unordered_map>

#include "raft/core.hpp"
#include "tests/sim/raft_disk.hpp"

namespace qdrantd::raft::sim {

struct Violation : std::runtime_error {
    using std::runtime_error::runtime_error;
};

/// The checker's own record of one peer's log, reconstructed from its Ready values.
struct ShadowLog {
    Index base = 0;
    std::vector<std::uint64_t> chain;  // chain[i] is the hash of all entries up to base + i.
    std::map<Index, ConfState> confs;  // The peer must use the last one.
    Index last() const { return base + chain.size() - 1; }

    // The state at the last check.
    Role role = Role::kFollower;
    Term term = 0;
    Index commit = 0;
    Index conf_index = 0;
    std::uint64_t confirmed_round = 0;
    Index leader_last = 0;  // The last index in its Ready values during this term as leader.
};

class Checker {
  public:
    /// Borrows both maps: each peer's durable state and each peer's shadow log.
    Checker(const std::map<PeerId, const DiskImage*>& durable,
            const std::map<PeerId, const ShadowLog*>& shadows)
        : durable_(&durable), shadows_(&shadows) {}

    /// Call this when the peer has started from `stored`.
    void started(const Core& core, ShadowLog& shadow, const DiskImage& stored);
    /// Call this after every input.
    void stepped(const Core& core, ShadowLog& shadow);
    void ready_taken(const Core& core, ShadowLog& shadow, const Ready& ready);
    void sent(const Message& message);
    void applied(const Entry& entry, const StateMachine& machine);
    void installed(const Snapshot& snapshot, const StateMachine& machine);
    void read_begun(PeerId peer, ReadId id);
    void read_served(PeerId peer, const ReadState& read, const Core& core);
    void read_lost(PeerId peer, ReadId id) { reads_.erase({peer, id}); }
    void wiped(PeerId peer) { wiped_.insert(peer); }

    /// Returns the highest index that any peer has known to be committed.
    Index committed() const { return committed_.size(); }
    /// Returns the latest committed membership.
    const ConfState& committed_conf() const { return committed_conf_.rbegin()->second; }
    Index committed_conf_index() const { return committed_conf_.rbegin()->first; }
    void set_initial_conf(ConfState conf) { committed_conf_[0] = std::move(conf); }

    [[noreturn]] static void fail(const std::string& message) { throw Violation(message); }

  private:
    struct Committed {
        Term term;        // The entry's term.
        Term claimed_in;  // The term of the first peer to commit the entry.
    };
    void check_leader_elected(const Core& core);
    void check_commit(const Core& core, Index from, bool is_leader);
    void check_acknowledged(const Message& message) const;
    void check_commit_quorum(const Core& core);
    void check_conf_proposed(const Core& core, const ShadowLog& before);
    void check_read_quorum(const Core& core);
    void check_limits(const Core& core);
    void link(ShadowLog& shadow, const Entry& entry);

    const std::map<PeerId, const DiskImage*>* durable_;
    const std::map<PeerId, const ShadowLog*>* shadows_;
    std::map<Term, PeerId> leaders_;
    std::map<std::pair<PeerId, Term>, PeerId> votes_;
    std::unordered_map<std::uint64_t, std::uint64_t> chain_at_;  // Keyed by (index, term).
    std::vector<Committed> committed_;
    std::map<Index, ConfState> committed_conf_;
    std::vector<std::uint64_t> digests_;  // The state machine's digest at each applied index.
    std::map<std::pair<PeerId, ReadId>, Index> reads_;  // The commit index when each read began.
    std::set<std::pair<PeerId, ReadId>> served_;
    std::set<PeerId> wiped_;
};

}  // namespace qdrantd::raft::sim
