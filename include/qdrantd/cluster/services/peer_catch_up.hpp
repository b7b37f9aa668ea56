// SPDX-License-Identifier: Apache-2.0
// Waits until the other peers have applied a metadata entry. A peer that does not confirm the entry
// is skipped, but only after its lease has expired: from then on its MetadataFence holds requests
// back until it has caught up.
// Thread safety: all methods.
// Ownership: a value that borrows the context's members.
#pragma once

#include <cstdint>
#include <functional>

#include <qdrantd/cluster/services/cluster_context.hpp>

namespace qdrantd::cluster {

class PeerCatchUp {
  public:
    /// See ReplicaControlLoop::lease_remaining().
    using LeaseRemaining = std::function<void(PeerId, std::uint64_t index, Reply<Duration>)>;

    /// Without `lease_remaining` leases are not waited for, which suits changes that do not affect
    /// routing.
    explicit PeerCatchUp(const ClusterContext& cluster, LeaseRemaining lease_remaining = nullptr)
        : cluster_(cluster), lease_remaining_(std::move(lease_remaining)) {}

    /// Calls `done` once, on any thread. The wait for a lease may overrun `deadline`, because
    /// ending it early would acknowledge a change that another peer can still ignore.
    void wait(const consensus::MetaSnapshot& metadata, Deadline deadline,
              UniqueFunction<void()> done) const;
    /// Returns the callback for a proposal. It passes an error on to `reply` at once, and otherwise
    /// replies true after wait().
    [[nodiscard]] Reply<bool> acknowledge(Deadline deadline, Reply<bool> reply) const;

  private:
    const ClusterContext cluster_;
    const LeaseRemaining lease_remaining_;
};

}  // namespace qdrantd::cluster
