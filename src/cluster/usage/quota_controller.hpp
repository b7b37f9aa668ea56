// SPDX-License-Identifier: Apache-2.0
// Implements QuotaService on the replicated metadata. If quotas were never set, it seeds them once
// from the settings. If peers have different settings, the last proposal wins.
// How to use: call register_handlers(), then start() once the metadata accepts changes.
// Thread safety: all methods.
// Ownership: borrows the guard and the context's members.
// Errors: those of QuotaService. A peer that does not respond is omitted from a report.
#pragma once

#include <qdrantd/base/wire_codec.hpp>
#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/services/cluster_context.hpp>
#include <qdrantd/cluster/services/controller_loop.hpp>

#include "cluster/usage/quota_guard.hpp"

namespace qdrantd::cluster {

class QuotaController final : public QuotaService {
  public:
    QuotaController(const ClusterContext& cluster, QuotaGuard& guard,
                    const model::QuotaConfig& seed)
        : cluster_(cluster), guard_(guard), seed_(seed) {}

    void register_handlers(CallTable& table);
    void start();
    void stop() { seeding_.stop(); }

    [[nodiscard]] QuotaReport here() override { return guard_.local_report(); }
    void report(Deadline deadline, Reply<QuotaReport> reply) override;
    void set(const model::QuotaConfig& config, bool wait, Deadline deadline,
             Reply<bool> reply) override;

  private:
    void seed_quotas();

    const ClusterContext cluster_;
    QuotaGuard& guard_;
    const model::QuotaConfig seed_;
    ControllerLoop seeding_{
        {.name = "quotas"}, ControllerLoop::kOnDemand, [this] { seed_quotas(); }};
};

/// The encoding is part of the peer protocol.
void serialize(WireCodec& codec, PeerQuota& quota);

}  // namespace qdrantd::cluster
