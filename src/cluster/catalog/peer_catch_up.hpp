// SPDX-License-Identifier: Apache-2.0
// Waits until the other peers have applied a metadata entry. A peer that does not confirm the entry
// is skipped, but only after its lease has expired: from then on its MetadataFence holds requests
// back until it has caught up. Thread safety: all methods. Ownership: borrows the transport.
#pragma once

#include <cstdint>
#include <functional>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/unique_function.hpp>
#include <qdrantd/consensus/meta_log.hpp>
#include <qdrantd/consensus/transport.hpp>

namespace qdrantd::cluster {

class PeerCatchUp {
  public:
    /// See ReplicaControlLoop::lease_remaining().
    using LeaseRemaining = std::function<void(PeerId, std::uint64_t index, Reply<Duration>)>;

    /// Without a transport there is nobody to wait for. Without `lease_remaining` leases are not
    /// waited for, which suits changes that do not affect routing.
    PeerCatchUp(consensus::Transport* transport, PeerId self,
                LeaseRemaining lease_remaining = nullptr)
        : transport_(transport), self_(self), lease_remaining_(std::move(lease_remaining)) {}

    /// Calls `done` once, on any thread. The wait for a lease may overrun `deadline`, because
    /// ending it early would acknowledge a change that another peer can still ignore.
    void wait(const consensus::MetaSnapshot& metadata, Deadline deadline,
              UniqueFunction<void()> done);

  private:
    consensus::Transport* const transport_;
    const PeerId self_;
    const LeaseRemaining lease_remaining_;
};

}  // namespace qdrantd::cluster
