// SPDX-License-Identifier: Apache-2.0
// Implements UsageService by combining the local tracker with the reports of all other members. A
// peer that does not respond within kPeerTimeout is omitted.
// How to use: call register_handlers() before other peers can send requests.
// Thread safety: all methods.
// Ownership: borrows the tracker. Pending replies hold no reference to this object.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/services/usage_service.hpp>

#include "cluster/usage/usage_tracker.hpp"

namespace qdrantd::cluster {

/// The report that one peer sends to another.
struct UsageReport {
    std::vector<SlowRequest> requests;
    std::vector<UnindexedField> fields;
};
/// The wire format is described in docs/formats/peer-wire.md.
std::string encode(const UsageReport& report);
Result<UsageReport> decode_usage_report(std::string_view bytes);

class ClusterUsageService final : public UsageService {
  public:
    static constexpr Duration kPeerTimeout = std::chrono::seconds(2);

    struct Dependencies {
        UsageTracker* tracker = nullptr;
        PeerId self;
        PeerCalls* calls = nullptr;  // null in standalone mode
        std::function<std::vector<PeerId>()> others;
    };
    explicit ClusterUsageService(Dependencies deps) : deps_(std::move(deps)) {}

    void register_handlers(CallTable& table);

    [[nodiscard]] std::map<std::string, model::HardwareUsage> usage() const override {
        return deps_.tracker->usage();
    }
    void slow_requests(Reply<std::vector<SlowRequest>> reply) override;
    void unindexed_fields(Reply<std::vector<UnindexedField>> reply) override;
    void clear_unindexed_fields(Reply<bool> reply) override;

  private:
    enum class RequestKind : std::uint8_t { kGetReport = 1, kClearFields = 2 };
    /// Replies with the reports of the other peers, in any order. Never fails.
    void request_from_peers(RequestKind kind, Reply<std::vector<UsageReport>> reply) const;

    const Dependencies deps_;
};

}  // namespace qdrantd::cluster
