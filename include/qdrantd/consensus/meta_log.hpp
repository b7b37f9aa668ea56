// SPDX-License-Identifier: Apache-2.0
// The one way by which the cluster floor reads and changes the replicated metadata, whether this
// process is a peer of a cluster (Consensus) or stands alone (StandaloneMeta).
// How to use: published() for reads; propose() for changes; barrier() before a linearizable read.
// Thread safety: all methods. Replies come exactly once, on any thread, and must not block.
// Ownership: the observer is borrowed until stop().
// Errors: kBadInput, kNotFound, kAlreadyExists … as the state machine decided, equal on every peer;
// kTimeout, kInternal and kUnavailable when that is not known: the change may still happen later.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/meta/command.hpp>
#include <qdrantd/meta/delta.hpp>
#include <qdrantd/meta/state.hpp>

namespace qdrantd::consensus {

/// The metadata as of one applied entry. Immutable; shared by all who read it.
struct MetaSnapshot {
    std::uint64_t index = 0;  // of the last applied entry
    meta::State state;
};

/// Told of every applied entry, in order, after it is durable and published and before its
/// proposer is answered. Called on the metadata lane: must not block.
class MetaObserver {
  public:
    virtual ~MetaObserver() = default;
    /// `deltas` say what changed between the previous call's state and this one: maybe nothing.
    virtual void on_applied(std::shared_ptr<const MetaSnapshot> now,
                            std::vector<meta::Delta> deltas) = 0;
    /// The whole state was replaced (a snapshot was installed): compare everything.
    virtual void on_replaced(std::shared_ptr<const MetaSnapshot> now) = 0;
};

class MetaLog {
  public:
    virtual ~MetaLog() = default;

    /// Never null.
    [[nodiscard]] virtual std::shared_ptr<const MetaSnapshot> published() const = 0;

    /// Replies with the state machine's answer once the change is applied on this peer.
    virtual void propose(meta::Change change, Deadline deadline, Reply<bool> reply) = 0;

    /// Replies with an applied index that covers everything committed when this was called.
    virtual void barrier(Deadline deadline, Reply<std::uint64_t> reply) = 0;
};

}  // namespace qdrantd::consensus
