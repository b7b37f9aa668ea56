// SPDX-License-Identifier: Apache-2.0
// Serves the shards on this disk to other peers: decodes a call, finds the shard by the life of its
// collection, and answers with what it says. A collection that this peer has not heard of yet is
// waited for a moment. How to use: register_handlers() the table of calls. Thread safety: the calls may come
// on any thread; nothing blocks. Ownership: borrows Parts until the network has stopped. Errors:
// those of the shard; kUnavailable for a shard that is not here; kFormat for bytes that do not
// read; what the collection's configuration does not allow.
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
        /// Replies once the collection is known here, or known not to be, and its shards are as
        /// everything says that this peer has applied, and at least entry `index`; not long after
        /// the deadline in any case.
        std::function<void(std::uint64_t uid, std::uint64_t index, Deadline, Reply<bool>)>
            when_reconciled;
    };
    explicit ShardRpcHandler(Dependencies deps) : deps_(std::move(deps)) {}

    void register_handlers(CallTable& table) const;

  private:
    /// The collection and its shard here.
    struct ResolvedShard {
        std::uint64_t uid = 0;
        CollectionRegistry::CollectionPtr collection;
        std::shared_ptr<collection::ShardClient> shard;
        ShardId number;
    };
    using ResolveCallback = UniqueFunction<void(Result<ResolvedShard>)>;

    [[nodiscard]] Result<ResolvedShard> find(const ShardAddress& address) const;
    void find_or_wait(const ShardAddress& address, Deadline deadline, ResolveCallback then) const;
    template <typename Work>
    void serve(CallTable& table, CallKind kind, Work work) const;
    /// `work(request, reply)` if `check` allows it. Names of vectors come and go, so what is
    /// refused is looked at again once the shards here have been told all that this peer knows.
    template <typename Request, typename Check, typename Work>
    void when_valid(const ResolvedShard& to, Request request, Deadline deadline, Check check, Work work,
                    Reply<std::string> reply) const;

    const Dependencies deps_;
    /// Apart from those for clients, who may read slowly.
    const ResponseBudget response_budgets_;
};

}  // namespace qdrantd::cluster
