// SPDX-License-Identifier: Apache-2.0
// Implements ClusterService for a member of a cluster.
// Thread safety: all methods.
// Ownership: borrows the dependencies.
#pragma once

#include <qdrantd/cluster/replicas/degraded/unmerged_tracker.hpp>
#include <qdrantd/cluster/services/cluster_service.hpp>

#include "cluster/membership/readiness.hpp"

namespace qdrantd::cluster {

class ClusterMember final : public ClusterService {
  public:
    struct Dependencies {
        Readiness::Dependencies readiness;
        std::string version;
        PlacementService* placement = nullptr;
        QuotaService* quotas = nullptr;
        const UnmergedTracker* unmerged = nullptr;
    };
    explicit ClusterMember(const Dependencies& deps)
        : deps_(deps), cluster_(deps.readiness.cluster), readiness_(deps.readiness) {}

    [[nodiscard]] ClusterInfo info() const override;
    void peers_health(Deadline deadline, Reply<std::map<PeerId, PeerHealth>> reply) override;
    void remove_peer(PeerId peer, bool force, Deadline deadline, Reply<bool> reply) override;
    void recover(Reply<bool> reply) override;
    void list_keys(Reply<std::vector<std::string>> reply) override;
    void get_key(std::string key, Reply<std::optional<std::string>> reply) override;
    void set_key(std::string key, std::optional<std::string> value_json, bool wait,
                 Deadline deadline, Reply<bool> reply) override;
    void ready(Deadline deadline, Reply<bool> reply) override {
        readiness_.check_ready(deadline, std::move(reply));
    }
    void barrier(Deadline deadline, Reply<std::uint64_t> reply) override {
        cluster_.log->barrier(deadline, std::move(reply));
    }
    [[nodiscard]] PlacementService* placement() override { return deps_.placement; }
    [[nodiscard]] QuotaService* quotas() override { return deps_.quotas; }

  private:
    /// Reports a peer that was removed while offline as removed, although its own metadata does not
    /// say so.
    [[nodiscard]] consensus::ConsensusStatus status() const;
    /// Fails if this peer cannot propose changes now.
    [[nodiscard]] Status check_can_propose() const;

    const Dependencies deps_;
    const ClusterContext cluster_;
    Readiness readiness_;
};

}  // namespace qdrantd::cluster
