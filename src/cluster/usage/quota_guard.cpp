// SPDX-License-Identifier: Apache-2.0
#include "cluster/usage/quota_guard.hpp"

#include <filesystem>
#include <system_error>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/memory/process_memory.hpp>

namespace qdrantd::cluster {

namespace {

/// How long a reading is cached below the limits, and over a limit for checks other than client
/// writes.
constexpr Duration kReadingMaxAge = std::chrono::seconds(5);
constexpr Duration kOverQuotaReadingMaxAge = std::chrono::seconds(1);

}  // namespace

std::optional<model::QuotaConfig> quotas_in(const meta::State& state) {
    const auto found = state.cluster_keys().find(std::string(kQuotaKey));
    if (found == state.cluster_keys().end()) return std::nullopt;
    const auto config = model::decode_quotas(found->second);
    // A newer version may have written the value. Quotas that cannot be decoded impose no limit.
    return config.ok() ? *config : model::QuotaConfig();
}

meta::SetClusterKey set_quotas(const model::QuotaConfig& config) {
    return {std::string(kQuotaKey), model::encode_quotas(config)};
}

model::QuotaUsage read_usage(const std::string& directory) {
    model::QuotaUsage usage;
    usage.resident_memory_percent = static_cast<std::uint32_t>(resident_memory_percent());
    std::error_code error;
    const auto disk = std::filesystem::space(directory, error);
    // Like df(1), exclude the blocks that are reserved for root.
    const auto used = error ? 0 : disk.capacity - std::min(disk.capacity, disk.free);
    if (const auto usable = used + disk.available; !error && usable > 0) {
        usage.disk_usage_percent = static_cast<std::uint32_t>(100.0 * static_cast<double>(used) /
                                                              static_cast<double>(usable));
    }
    return usage;
}

/// A change of the quotas discards the cached verdict.
void QuotaGuard::follow(const consensus::MetaSnapshot& metadata) {
    if (metadata.index == index_) return;
    index_ = metadata.index;
    const auto config = quotas_in(metadata.state).value_or(model::QuotaConfig());
    if (config == config_) return;
    config_ = config;
    last_.verdict = {};
    last_reading_at_.reset();
}

bool QuotaGuard::refresh(Duration max_age) {
    if (const auto metadata = deps_.published()) follow(*metadata);
    const bool limited = config_.enabled && (config_.max_resident_memory_percent.has_value() ||
                                             config_.max_disk_usage_percent.has_value());
    const auto now = deps_.clock.now();
    if (last_reading_at_ &&
        now - *last_reading_at_ < (last_.verdict.any() ? max_age : kReadingMaxAge))
        return limited;
    last_reading_at_ = now;
    last_.usage = deps_.usage();
    const auto before =
        std::exchange(last_.verdict, evaluate_quotas(config_, last_.usage, last_.verdict));
    if (before != last_.verdict) {
        const bool over = last_.verdict.any();
        log_at(over ? LogLevel::kWarn : LogLevel::kInfo, "cluster",
               over ? "over_quota" : "within_quota", "memory_percent={} disk_percent={}",
               last_.usage.resident_memory_percent.value_or(0),
               last_.usage.disk_usage_percent.value_or(0));
    }
    return limited;
}

Status QuotaGuard::admit() {
    const std::lock_guard lock(mutex_);
    if (!refresh(Duration(0)) || !last_.verdict.any()) return {};
    return quota_exceeded_error(config_, last_.usage, last_.verdict);
}

bool QuotaGuard::reached() {
    const std::lock_guard lock(mutex_);
    return refresh(kOverQuotaReadingMaxAge) && last_.verdict.any();
}

bool QuotaGuard::admits_replicated() {
    const std::lock_guard lock(mutex_);
    return !refresh(kOverQuotaReadingMaxAge) || !is_far_over_quota(config_, last_.usage);
}

QuotaReport QuotaGuard::local_report() {
    const std::lock_guard lock(mutex_);
    refresh(kOverQuotaReadingMaxAge);
    return {config_, last_, std::nullopt};
}

}  // namespace qdrantd::cluster
