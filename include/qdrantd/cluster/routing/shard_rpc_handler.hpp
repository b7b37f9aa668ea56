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
    /// A collection and one of its local shards.
    struct ResolvedShard {
        std::uint64_t uid = 0;
        CollectionRegistry::CollectionPtr collection;
        std::shared_ptr<collection::ShardClient> shard;
        ShardId number;
    };
    using ResolveCallback = UniqueFunction<void(Result<ResolvedShard>)>;

    [[nodiscard]] Result<ResolvedShard> find(const ShardAddress& address) const;
    void find_or_wait(const ShardAddress& address, Deadline deadline,
                      ResolveCallback callback) const;
    template <typename Work>
    void serve(CallTable& table, CallKind kind, Work work) const;
    /// Calls `work(request, reply)` if `check` accepts the request. Named vectors can be added and
    /// removed, so a rejected request is checked again after the local shards have been reconciled.
    template <typename Request, typename Check, typename Work>
    void when_valid(const ResolvedShard& target, Request request, Deadline deadline, Check check,
                    Work work, Reply<std::string> reply) const;

    const Dependencies deps_;
    /// Separate from the budget for clients, which may read their responses slowly.
    const ResponseBudget response_budgets_;
};

}  // namespace qdrantd::cluster
