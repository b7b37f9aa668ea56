// SPDX-License-Identifier: Apache-2.0
// Enforces the cluster's quotas, which are stored in the metadata, on this process. While usage is
// below the limits, a reading is cached for five seconds. Once a limit is reached, every write that
// needs more resources takes a new reading. Without quotas, a check costs one read of the metadata.
// Thread safety: all methods.
// Ownership: owns the dependencies.
// Errors: those of shard::ResourceQuota.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/cluster/services/quota_service.hpp>
#include <qdrantd/consensus/meta_log.hpp>
#include <qdrantd/shard/resource_quota.hpp>

namespace qdrantd::cluster {

/// The cluster key that stores the quotas. It is absent until they are first set.
inline constexpr std::string_view kQuotaKey = "qdrantd:quotas";
std::optional<model::QuotaConfig> quotas_in(const meta::State& state);
meta::SetClusterKey set_quotas(const model::QuotaConfig& config);

/// Returns the memory usage of this process and the usage of the disk that holds `directory`.
model::QuotaUsage read_usage(const std::string& directory);

class QuotaGuard final : public shard::ResourceQuota {
  public:
    struct Dependencies {
        /// Returns null until the metadata is open.
        std::function<std::shared_ptr<const consensus::MetaSnapshot>()> published;
        std::function<model::QuotaUsage()> usage;
        const Clock& clock = SystemClock::instance();
    };
    explicit QuotaGuard(Dependencies deps) : deps_(std::move(deps)) {}

    [[nodiscard]] Status admit() override;
    [[nodiscard]] bool reached() override;
    [[nodiscard]] bool admits_replicated() override;
    /// The reading is at most a few seconds old, even if there are no limits.
    [[nodiscard]] QuotaReport local_report();

  private:
    /// Takes a new reading if the last one is older than `max_age` (over a limit) or five seconds
    /// (below the limits). Returns false if there are no limits.
    /// REQUIRES: `mutex_` is held.
    bool refresh(Duration max_age);
    void follow(const consensus::MetaSnapshot& metadata);

    const Dependencies deps_;
    std::mutex mutex_;  // guards the members below
    std::uint64_t index_ = 0;
    model::QuotaConfig config_;
    PeerQuota last_;
    std::optional<TimePoint> last_reading_at_;
};

}  // namespace qdrantd::cluster
