// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/config/quota.hpp>

#include <algorithm>
#include <array>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

namespace qdrantd::model {

namespace {

constexpr std::uint32_t kDefaultMarginPercent = 5;

struct QuotaField {
    const char* name;
    std::optional<std::uint32_t> QuotaConfig::*member;
};
constexpr std::array<QuotaField, 3> kQuotaFields{{
    {"max_resident_memory_percent", &QuotaConfig::max_resident_memory_percent},
    {"max_disk_usage_percent", &QuotaConfig::max_disk_usage_percent},
    {"release_margin_percent", &QuotaConfig::release_margin_percent},
}};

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
    auto text = fmt::format(R"({{"enabled":{})", config.enabled);
    for (const auto& [name, member] : kQuotaFields) {
        if (const auto& value = config.*member) text += fmt::format(R"(,"{}":{})", name, *value);
    }
    text.push_back('}');
    return text;
}

Result<QuotaConfig> decode_quotas(std::string_view text) {
    const auto json = nlohmann::json::parse(text, nullptr, false);
    const auto enabled = json.find("enabled");
    if (!json.is_object() || enabled == json.end() || !enabled->is_boolean())
        return Error{ErrorCode::kFormat, "malformed quota config"};
    QuotaConfig config;
    config.enabled = enabled->get<bool>();
    for (const auto& [name, member] : kQuotaFields) {
        const auto value = json.find(name);
        if (value == json.end() || value->is_null()) continue;
        if (!value->is_number_unsigned() || value->get<std::uint64_t>() > 100)
            return Error{
                ErrorCode::kFormat,
                fmt::format("malformed quota config: `{}` must be an integer from 0 to 100", name)};
        config.*member = value->get<std::uint32_t>();
    }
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
