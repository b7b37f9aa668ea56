// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/config/quota.hpp>

#include <algorithm>

#include <fmt/core.h>

#include <qdrantd/model/json/json_fields.hpp>
#include <qdrantd/model/query/query_rules.hpp>

namespace qdrantd::model {

namespace {

constexpr std::uint32_t kDefaultMarginPercent = 5;

template <std::uint64_t kMin>
Result<std::uint32_t> decode_percent(const JsonValue& value) {
    constexpr std::uint64_t kMax = 100;
    QD_ASSIGN(const auto percent, value.u64());
    if (percent > kMax && !value.is_request())
        return value.fail("expected an integer from 0 to 100");
    if (const auto issue = validation_issue(percent, CountBounds{kMin, kMax})) value.issue(*issue);
    return static_cast<std::uint32_t>(std::min(percent, kMax));
}

/// Returns the usage below which writes are accepted again.
std::uint32_t release_at(const QuotaConfig& config, std::uint32_t limit) {
    const auto margin = config.release_margin_percent.value_or(kDefaultMarginPercent);
    return limit > margin ? limit - margin : 1;
}

bool is_over(const QuotaConfig& config, std::optional<std::uint32_t> limit,
             std::optional<std::uint32_t> used, bool before) {
    if (!config.enabled || !limit || !used) return false;
    return *used >= (before ? std::min(*limit, release_at(config, *limit)) : *limit);
}

bool is_far_over(std::optional<std::uint32_t> limit, std::optional<std::uint32_t> used) {
    return limit && used && *used >= *limit + (100 - std::min(*limit, 100U) + 1) / 2;
}

struct Resource {
    std::string_view usage;  // The name of the measured quantity.
    std::string_view total;
    std::string_view advice;
    std::string_view setting;
};
constexpr Resource kMemory{"Resident memory usage", "memory", "Delete points or collections",
                           "max_resident_memory_percent"};
constexpr Resource kDisk{"Disk usage", "capacity", "Delete points or collections, free disk space",
                         "max_disk_usage_percent"};

Error quota_rejection(const Resource& resource, std::uint32_t used, std::uint32_t limit,
                      std::uint32_t release) {
    const auto reason =
        used >= limit
            ? fmt::format("exceeding the configured limit of {}%", limit)
            : fmt::format("having reached the configured limit of {}%, and must fall below {}%",
                          limit, release);
    return {ErrorCode::kInsufficientStorage,
            fmt::format("{} is at {}% of total {}, {}. Help: {}, or raise `{}` in the global quota "
                        "config.",
                        resource.usage, used, resource.total, reason, resource.advice,
                        resource.setting)};
}

}  // namespace

std::string encode_quotas(const QuotaConfig& config) {
    return json_text({{"enabled", config.enabled},
                      {"max_resident_memory_percent", config.max_resident_memory_percent},
                      {"max_disk_usage_percent", config.max_disk_usage_percent},
                      {"release_margin_percent", config.release_margin_percent}});
}

Result<QuotaConfig> decode_quota_config(const JsonValue& value) {
    QuotaConfig config;
    QD_TRY(read_object(
        value, "struct QuotaConfig",
        {{"enabled", config.enabled,
          value.is_request() ? Presence::kOptionalKey : Presence::kRequiredKey},
         {"max_resident_memory_percent", config.max_resident_memory_percent, decode_percent<1>},
         {"max_disk_usage_percent", config.max_disk_usage_percent, decode_percent<1>},
         {"release_margin_percent", config.release_margin_percent, decode_percent<0>}}));
    return config;
}

Result<QuotaConfig> decode_quotas(std::string_view json) {
    auto config = decode_stored(json, decode_quota_config);
    if (!config.ok()) return with_context("malformed quota config", std::move(config).error());
    return config;
}

QuotaState evaluate_quotas(const QuotaConfig& config, const QuotaUsage& usage, QuotaState before) {
    return {is_over(config, config.max_resident_memory_percent, usage.resident_memory_percent,
                    before.memory),
            is_over(config, config.max_disk_usage_percent, usage.disk_usage_percent, before.disk)};
}

bool is_far_over_quota(const QuotaConfig& config, const QuotaUsage& usage) {
    return config.enabled &&
           (is_far_over(config.max_resident_memory_percent, usage.resident_memory_percent) ||
            is_far_over(config.max_disk_usage_percent, usage.disk_usage_percent));
}

Error quota_exceeded_error(const QuotaConfig& config, const QuotaUsage& usage, QuotaState state) {
    const auto& resource = state.memory ? kMemory : kDisk;
    const auto limit =
        (state.memory ? config.max_resident_memory_percent : config.max_disk_usage_percent)
            .value_or(100);
    const auto used =
        (state.memory ? usage.resident_memory_percent : usage.disk_usage_percent).value_or(0);
    return quota_rejection(resource, used, limit, release_at(config, limit));
}

}  // namespace qdrantd::model
