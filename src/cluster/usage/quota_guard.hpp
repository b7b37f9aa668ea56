// SPDX-License-Identifier: Apache-2.0
// Holds this process to the cluster's quotas, which the metadata have. Readings last five seconds
// while there is room; from a limit on each write that takes more has its own. Costs one look at
// the metadata while there are no quotas. Thread safety: all methods. Ownership: owns what Parts
// names. Errors: those of shard::ResourceQuota.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include <qdrantd/cluster/services/quota_service.hpp>
#include <qdrantd/base/clock.hpp>
#include <qdrantd/consensus/meta_log.hpp>
#include <qdrantd/shard/resource_quota.hpp>

namespace qdrantd::cluster {

/// The cluster key that has the quotas; absent until they are set for the first time.
inline constexpr std::string_view kQuotaKey = "qdrantd:quotas";
std::optional<model::QuotaConfig> quotas_in(const meta::State& state);
meta::SetClusterKey set_quotas(const model::QuotaConfig& config);

/// What this process takes of its machine, and of the disk that `directory` is on.
model::QuotaUsage read_usage(const std::string& directory);

class QuotaGuard final : public shard::ResourceQuota {
  public:
    struct Dependencies {
        /// Null until there are any.
        std::function<std::shared_ptr<const consensus::MetaSnapshot>()> published;
        std::function<model::QuotaUsage()> usage;
        const Clock& clock = SystemClock::instance();
    };
    explicit QuotaGuard(Dependencies parts) : deps_(std::move(parts)) {}

    [[nodiscard]] Status admit() override;
    [[nodiscard]] bool reached() override;
    [[nodiscard]] bool admits_replicated() override;
    /// As of some seconds ago at most, also where nothing is limited.
    [[nodiscard]] QuotaReport local_report();

  private:
    /// Takes a new reading where the last one is older than `lasts`, or than the calm one's time.
    /// False where nothing is limited. REQUIRES: the lock is held.
    bool refresh(Duration lasts);
    void follow(const consensus::MetaSnapshot& now);

    const Dependencies deps_;
    std::mutex mutex_;  // guards what follows
    std::uint64_t index_ = 0;
    model::QuotaConfig config_;
    PeerQuota last_;
    std::optional<TimePoint> last_reading_at_;
};

}  // namespace qdrantd::cluster
