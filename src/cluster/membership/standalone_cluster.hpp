// SPDX-License-Identifier: Apache-2.0
// Implements ClusterService in standalone mode, where every change is rejected with kStandalone.
// Thread safety: all methods.
// Ownership: borrows the collections.
#pragma once

#include <qdrantd/cluster/services/cluster_service.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>

namespace qdrantd::cluster {

class StandaloneCluster final : public ClusterService {
  public:
    explicit StandaloneCluster(const CollectionService& collections, QuotaService* quotas = nullptr)
        : collections_(collections), quotas_(quotas) {}

    [[nodiscard]] ClusterInfo info() const override { return {}; }
    void peers_health(Deadline, Reply<std::map<PeerId, PeerHealth>> reply) override {
        reject(reply);
    }
    void remove_peer(PeerId, bool, Deadline, Reply<bool> reply) override { reject(reply); }
    void recover(Reply<bool> reply) override { reject(reply); }
    void list_keys(Reply<std::vector<std::string>> reply) override { reject(reply); }
    void get_key(std::string, Reply<std::optional<std::string>> reply) override { reject(reply); }
    void set_key(std::string, std::optional<std::string>, bool, Deadline,
                 Reply<bool> reply) override {
        reject(reply);
    }
    void ready(Deadline, Reply<bool> reply) override { reply(collections_.ready()); }
    /// A standalone server acknowledges a change only after applying it, so no barrier is needed.
    void barrier(Deadline, Reply<std::uint64_t> reply) override { reply(std::uint64_t{0}); }
    [[nodiscard]] QuotaService* quotas() override { return quotas_; }

  private:
    template <typename T>
    static void reject(Reply<T>& reply) {
        reply(Error{ErrorCode::kStandalone, "Qdrant is running in standalone mode"});
    }

    const CollectionService& collections_;
    QuotaService* const quotas_;
};

}  // namespace qdrantd::cluster
