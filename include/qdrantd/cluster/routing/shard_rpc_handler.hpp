// SPDX-License-Identifier: Apache-2.0
// Serves the local shards to other peers: decodes a call, finds the shard by the incarnation of its
// collection, and returns the shard's response. A call for a collection that this peer does not
// know yet waits briefly for the metadata.
// How to use: register_handlers() with the call table.
// Thread safety: calls may arrive on any thread; nothing blocks.
// Ownership: borrows the Dependencies until the network has stopped.
// Errors: those of the shard; kUnavailable if the shard is not on this peer; kFormat for a
// malformed request; validation errors from the collection's configuration.
#pragma once

#include <functional>
#include <memory>

#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/calls/shard_call.hpp>

namespace qdrantd::cluster {

class ShardRpcHandler {
  public:
    struct Dependencies {
        PeerId self;
        const CollectionRegistry* registry = nullptr;
        /// Replies once this peer knows whether the collection exists and has reconciled its shards
        /// with all applied metadata, which must reach at least `index`. Replies soon after the
        /// deadline at the latest.
        std::function<void(std::uint64_t uid, std::uint64_t index, Deadline, Reply<bool>)>
            when_reconciled;
    };
    explicit ShardRpcHandler(Dependencies deps) : deps_(std::move(deps)) {}

    void register_handlers(CallTable& table) const;

  private:
    /// The collection and the local shard that a call addresses.
    struct Target {
        ShardAddress address;
        CollectionRegistry::CollectionPtr collection;
        std::shared_ptr<collection::ShardClient> shard;
    };
    using Check = UniqueFunction<Status(const model::CollectionParams&)>;

    /// Serves a read or a write.
    void handle(CallKind kind, std::string body, Deadline deadline, Reply<std::string> reply) const;
    void update(const Target& target, std::string_view bytes, Deadline deadline,
                Reply<std::string> reply) const;
    void read(const Target& target, CallKind kind, std::string_view bytes, Deadline deadline,
              Reply<std::string> reply) const;
    void wait_indexed(WaitIndexedRequest request, Deadline deadline,
                      Reply<NumberResponse> reply) const;
    void writes_drained(const WritesDrainedRequest& request, Deadline deadline,
                        Reply<NumberResponse> reply) const;

    [[nodiscard]] Result<Target> find(const ShardAddress& address, Deadline deadline) const;
    void find_or_wait(const ShardAddress& address, Deadline deadline, Reply<Target> reply) const;
    /// Also waits until the shard has been reconciled with the metadata up to `index`.
    void find_reconciled(const ShardAddress& address, std::uint64_t index, Deadline deadline,
                         Reply<Target> reply) const;
    /// Replies with the result of `check`. Named vectors can be added and removed, so a rejected
    /// request is checked again after the local shards have been reconciled.
    void validate(const Target& target, Check check, Deadline deadline, Reply<void> reply) const;
    /// Calls `then` once the collection is reconciled, or after a few seconds.
    void wait_for_metadata(std::uint64_t uid, Deadline deadline, Task then) const;

    const Dependencies deps_;
    /// Separate from the budget for clients, which may read their responses slowly.
    const ResponseBudget response_budgets_;
};

}  // namespace qdrantd::cluster
