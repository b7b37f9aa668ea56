// SPDX-License-Identifier: Apache-2.0
// Implements QuotaService on the replicated metadata. If quotas were never set, it seeds them once
// from the settings. If peers have different settings, the last proposal wins.
// How to use: call make() and register_handlers(), then begin() once the metadata accepts changes,
// and stop() before the dependencies stop.
// Thread safety: all methods.
// Ownership: borrows the dependencies until stop().
// Errors: those of QuotaService. A peer that does not respond is omitted from a report.
#pragma once

#include <memory>

#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/cluster/calls/call_table.hpp>

#include "cluster/catalog/peer_catch_up.hpp"
#include "cluster/usage/quota_guard.hpp"

namespace qdrantd::cluster {

class QuotaController final : public QuotaService,
                              public std::enable_shared_from_this<QuotaController> {
  public:
    struct Dependencies {
        PeerId self;
        consensus::MetaLog* log = nullptr;
        consensus::Transport* transport = nullptr;  // null in standalone mode
        PeerCalls* calls = nullptr;                 // likewise
        std::shared_ptr<QuotaGuard> guard;
        model::QuotaConfig seed;  // from the settings
    };
    static std::shared_ptr<QuotaController> make(Dependencies deps) {
        return std::make_shared<QuotaController>(std::move(deps));
    }
    explicit QuotaController(Dependencies deps);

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

/// The encoding is part of the peer protocol.
std::string encode(const PeerQuota& quota);
Result<PeerQuota> decode_peer_quota(std::string_view bytes);

}  // namespace qdrantd::cluster
