// SPDX-License-Identifier: Apache-2.0
// Implements UsageService by combining the local tracker with the reports of all other members. A
// peer that does not respond within two seconds is omitted.
// How to use: call register_handlers() before other peers can send requests.
// Thread safety: all methods.
// Ownership: borrows the tracker. Pending replies hold no reference to this object.
#pragma once

#include <qdrantd/base/wire_codec.hpp>
#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/services/cluster_context.hpp>

#include "cluster/usage/usage_tracker.hpp"

namespace qdrantd::cluster {

/// The report that one peer sends to another; see docs/formats/peer-wire.md.
struct UsageReport {
    std::vector<SlowRequest> requests;
    std::vector<UnindexedField> fields;
};
void serialize(WireCodec& codec, UsageReport& report);

class ClusterUsageService final : public UsageService {
  public:
    ClusterUsageService(const ClusterContext& cluster, UsageTracker& tracker)
        : cluster_(cluster), tracker_(tracker) {}

    void register_handlers(CallTable& table);

    [[nodiscard]] std::map<std::string, model::HardwareUsage> usage() const override {
        return tracker_.usage();
    }
    void slow_requests(Reply<std::vector<SlowRequest>> reply) override;
    void unindexed_fields(Reply<std::vector<UnindexedField>> reply) override;
    void clear_unindexed_fields(Reply<bool> reply) override;

  private:
    const ClusterContext cluster_;
    UsageTracker& tracker_;
};

}  // namespace qdrantd::cluster
