// SPDX-License-Identifier: Apache-2.0
// UsageService of a peer, or of a process alone: what the book here has, and what all other members
// tell of theirs. How to use: register_handlers() the table of calls. Thread safety: all methods. Ownership:
// borrows the book; answers on their way hold nothing of it. Limits: who does not answer within
// kPeerTimeout is left out.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/services/usage_service.hpp>

#include "cluster/usage/usage_tracker.hpp"

namespace qdrantd::cluster {

/// What a peer tells another.
struct UsageReport {
    std::vector<SlowRequest> requests;
    std::vector<UnindexedField> fields;
};
/// Bytes between peers (docs/formats/peer-wire.md).
std::string encode(const UsageReport& told);
Result<UsageReport> decode_usage_report(std::string_view bytes);

class ClusterUsageService final : public UsageService {
  public:
    static constexpr Duration kPeerTimeout = std::chrono::seconds(2);

    struct Dependencies {
        UsageTracker* tracker = nullptr;
        PeerId self;
        PeerCalls* calls = nullptr;  // null: the process stands alone
        std::function<std::vector<PeerId>()> others;
    };
    explicit ClusterUsageService(Dependencies parts) : deps_(std::move(parts)) {}

    void register_handlers(CallTable& table);

    [[nodiscard]] std::map<std::string, model::HardwareUsage> usage() const override {
        return deps_.tracker->usage();
    }
    void slow_requests(Reply<std::vector<SlowRequest>> reply) override;
    void unindexed_fields(Reply<std::vector<UnindexedField>> reply) override;
    void clear_unindexed_fields(Reply<bool> reply) override;

  private:
    enum class RequestKind : std::uint8_t { kGetReport = 1, kClearFields = 2 };
    /// Of the others, in any order; never an error.
    void request_from_peers(RequestKind ask, Reply<std::vector<UsageReport>> reply) const;

    const Dependencies deps_;
};

}  // namespace qdrantd::cluster
