// SPDX-License-Identifier: Apache-2.0
// The steps that all changes to collections share: they are validated and proposed one at a time on
// a strand, and acknowledged once the local shards and the reachable peers reflect them.
// Thread safety: all methods.
// Ownership: borrows its arguments until the strand has stopped.
#pragma once

#include <qdrantd/cluster/services/controller_loop.hpp>
#include <qdrantd/cluster/services/peer_catch_up.hpp>
#include <qdrantd/consensus/change_barrier.hpp>

#include "cluster/catalog/reconciler.hpp"

namespace qdrantd::cluster {

/// A collection as of one version of the metadata.
struct ResolvedCollection {
    std::string name;  // never an alias
    meta::CollectionPtr record;
    Reconciler::MetaSnapshotPtr metadata;
    CollectionRegistry::CollectionPtr local;
};
/// Looks up a name or an alias. Fails with kNotFound and Qdrant's message.
Result<ResolvedCollection> resolve_collection(const consensus::MetaLog& log,
                                              const CollectionRegistry& registry,
                                              const std::string& name);

class ChangeSequencer {
  public:
    /// Tasks on `strand` may block on disk I/O.
    ChangeSequencer(const ClusterContext& cluster, Executor& strand, Reconciler& reconciler,
                    PeerCatchUp::LeaseRemaining lease_remaining)
        : cluster_(cluster),
          strand_(strand),
          reconciler_(reconciler),
          peers_(cluster, std::move(lease_remaining)) {}

    /// Runs `work(reply)` on the strand. The work may reply later.
    template <typename T, typename Work>
    void run(const Deadline& deadline, Reply<T> reply, Work work) {
        post_with_reply(strand_, std::move(reply),
                        [deadline, work = std::move(work)](Reply<T> respond) mutable {
                            if (!deadline.passed()) return work(std::move(respond));
                            respond(Error{ErrorCode::kTimeout,
                                          "the change waited in the queue past its deadline"});
                        });
    }
    /// Like run(), after a read barrier. Every change that is validated or placed with this peer's
    /// metadata starts here, so that it sees all earlier changes.
    template <typename T, typename Work>
    void after_read_barrier(const Deadline& deadline, Reply<T> reply, Work work) {
        consensus::barrier_before_change(*cluster_.log, deadline,
                                         [this, deadline, reply = std::move(reply),
                                          work = std::move(work)](const Status& current) mutable {
                                             if (!current.ok()) return reply(current.error());
                                             run(deadline, std::move(reply), std::move(work));
                                         });
    }

    /// Rejects a change that some member of the cluster cannot read yet.
    [[nodiscard]] Status check_feature_version(std::uint32_t needed) const;
    /// Validates a configuration, and checks that every member can read it.
    [[nodiscard]] Status check_config(const model::CollectionConfig& config) const;

    /// Replies once the local shards of collection `uid` match `metadata` and the other peers have
    /// applied it.
    void when_applied(std::uint64_t uid, const Reconciler::MetaSnapshotPtr& metadata,
                      const Deadline& deadline, Reply<bool> reply);
    /// For changes that do not affect shards.
    [[nodiscard]] const PeerCatchUp& peers() const { return peers_; }

  private:
    const ClusterContext cluster_;
    Executor& strand_;
    Reconciler& reconciler_;
    const PeerCatchUp peers_;
};

}  // namespace qdrantd::cluster
