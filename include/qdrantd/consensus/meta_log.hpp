// SPDX-License-Identifier: Apache-2.0
// The interface through which the cluster layer reads and changes the metadata, both in a cluster
// (Consensus) and in standalone mode (StandaloneMeta). Read through published(), change through
// propose(), and call barrier() before a linearizable read.
// Thread safety: all methods are thread-safe. Each reply is called exactly once, on any thread, and
// must not block.
// Ownership: the observer must live until stop().
// Errors: the state machine's errors (kBadInput, kNotFound, kAlreadyExists and so on) are the same
// on every peer. kTimeout, kInternal and kUnavailable mean that the outcome is unknown: the change
// may still be applied later.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include <qdrantd/base/concurrency/reply.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/meta/command.hpp>
#include <qdrantd/meta/delta.hpp>
#include <qdrantd/meta/state.hpp>

namespace qdrantd::consensus {

/// The metadata as of one applied entry. It is immutable and shared by all readers.
struct MetaSnapshot {
    std::uint64_t index = 0;  // The last applied entry.
    meta::State state;
};

/// Is notified of all applied entries in order, after they are durable and published and before
/// their proposers get a reply. The calls run on the consensus thread and must not block.
class MetaObserver {
  public:
    virtual ~MetaObserver() = default;
    /// `deltas` lists the changes since the previous call and may be empty.
    virtual void on_applied(std::shared_ptr<const MetaSnapshot> snapshot,
                            std::vector<meta::Delta> deltas) = 0;
    /// A snapshot has replaced the whole state, so anything may have changed.
    virtual void on_replaced(std::shared_ptr<const MetaSnapshot> snapshot) = 0;
};

class MetaLog {
  public:
    virtual ~MetaLog() = default;

    /// Never returns null.
    [[nodiscard]] virtual std::shared_ptr<const MetaSnapshot> published() const = 0;

    /// Replies with the state machine's result once this peer has applied the change.
    virtual void propose(meta::Change change, Deadline deadline, Reply<bool> reply) = 0;

    /// Replies with an applied index that covers everything committed before this call.
    virtual void barrier(Deadline deadline, Reply<std::uint64_t> reply) = 0;
};

}  // namespace qdrantd::consensus
