// SPDX-License-Identifier: Apache-2.0
// QuotaService on the replicated metadata. Where no quotas were ever set, it sets those of the
// settings once, if they say any; several peers that differ then have those that came last.
// How to use: make(), register_handlers() a table of calls, begin() once the metadata can be changed, stop()
// before they end. Thread safety: all methods. Ownership: borrows what Parts names until stop().
// Errors: those of QuotaService; a peer that does not answer is left out of a report.
#pragma once

#include <memory>

#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/base/concurrency/gate.hpp>

#include "cluster/catalog/peer_catch_up.hpp"
#include "cluster/usage/quota_guard.hpp"

namespace qdrantd::cluster {

class QuotaController final : public QuotaService, public std::enable_shared_from_this<QuotaController> {
  public:
    struct Dependencies {
        PeerId self;
        consensus::MetaLog* log = nullptr;
        consensus::Transport* transport = nullptr;  // null in a process that stands alone
        PeerCalls* calls = nullptr;                 // the same
        std::shared_ptr<QuotaGuard> guard;
        model::QuotaConfig seed;  // of the settings
    };
    static std::shared_ptr<QuotaController> make(Dependencies parts) {
        return std::make_shared<QuotaController>(std::move(parts));
    }
    explicit QuotaController(Dependencies parts);

    void register_handlers(CallTable& table);
    void begin() { seed_quotas(); }
    void stop() { gate_.close(); }

    [[nodiscard]] QuotaReport here() override { return deps_.guard->local_report(); }
    void report(Deadline deadline, Reply<QuotaReport> reply) override;
    void set(const model::QuotaConfig& config, bool wait, Deadline deadline,
             Reply<bool> reply) override;

  private:
    void seed_quotas();
    void schedule_seeding();
    [[nodiscard]] bool all_peers_support_quotas() const;

    const Dependencies deps_;
    const std::shared_ptr<PeerCatchUp> others_;
    Gate gate_;
};

/// Between peers; part of the wire.
std::string encode(const PeerQuota& quota);
Result<PeerQuota> decode_peer_quota(std::string_view bytes);

}  // namespace qdrantd::cluster
