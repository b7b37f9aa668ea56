// SPDX-License-Identifier: Apache-2.0
// Implements ClusterService for a member of a cluster.
// Thread safety: all methods.
// Ownership: borrows the dependencies.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <qdrantd/cluster/replicas/degraded/unmerged_tracker.hpp>
#include <qdrantd/cluster/services/cluster_service.hpp>

#include "cluster/catalog/peer_catch_up.hpp"
#include "cluster/membership/readiness.hpp"

namespace qdrantd::cluster {

class ClusterMember final : public ClusterService {
  public:
    struct Dependencies {
        PeerId self;
        consensus::Consensus* consensus = nullptr;
        consensus::Transport* transport = nullptr;
        std::string version;
        std::function<bool()> opened;  // true once the local collections are open
        bool joining = false;          // the process was started to join a cluster
        std::shared_ptr<StartupRecoveryMonitor> replicas = nullptr;  // see Readiness
        PlacementService* placement = nullptr;
        QuotaService* quotas = nullptr;
        const UnmergedTracker* unmerged = nullptr;
    };
    explicit ClusterMember(const Dependencies& deps);
    ~ClusterMember() override { readiness_->stop(); }
    ClusterMember(const ClusterMember&) = delete;
    ClusterMember& operator=(const ClusterMember&) = delete;

    [[nodiscard]] ClusterInfo info() const override;
    void peers_health(Deadline deadline, Reply<std::map<PeerId, PeerHealth>> reply) override;
    void remove_peer(PeerId peer, bool force, Deadline deadline, Reply<bool> reply) override;
    void recover(Reply<bool> reply) override;
    void list_keys(Reply<std::vector<std::string>> reply) override;
    void get_key(std::string key, Reply<std::optional<std::string>> reply) override;
    void set_key(std::string key, std::optional<std::string> value_json, bool wait,
                 Deadline deadline, Reply<bool> reply) override;
    void ready(Deadline deadline, Reply<bool> reply) override;
    void barrier(Deadline deadline, Reply<std::uint64_t> reply) override;
    [[nodiscard]] PlacementService* placement() override { return placement_; }
    [[nodiscard]] QuotaService* quotas() override { return quotas_; }

  private:
    /// Reports a peer that was removed while offline as removed, although its own metadata does not
    /// say so.
    [[nodiscard]] consensus::ConsensusStatus status() const;
    /// Returns the reason if this peer cannot propose changes now.
    [[nodiscard]] std::optional<Error> change_rejection() const;

    const PeerId self_;
    const std::string version_;
    consensus::Consensus& consensus_;
    consensus::Transport& transport_;
    const std::shared_ptr<Readiness> readiness_;
    const std::shared_ptr<PeerCatchUp> others_;
    PlacementService* const placement_;
    QuotaService* const quotas_;
    const UnmergedTracker* const unmerged_;
};

}  // namespace qdrantd::cluster
