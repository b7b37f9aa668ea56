// SPDX-License-Identifier: Apache-2.0
// Cluster-wide quotas: how much of its memory and disk each peer may use before writes that need
// more are rejected. A quota trips at its limit and is released a margin below it (hysteresis), so
// that writes are not accepted and rejected in quick alternation.
// How to use: call evaluate_quotas() with each new measurement.
// Units: whole percentages.
// Errors: kFormat for malformed JSON. Rejected writes get kInsufficientStorage.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::model {

/// An absent limit is not enforced.
struct QuotaConfig {
    bool enabled = false;
    std::optional<std::uint32_t> max_resident_memory_percent;  // 1 to 100.
    std::optional<std::uint32_t> max_disk_usage_percent;       // 1 to 100.
    std::optional<std::uint32_t> release_margin_percent;       // 0 to 100; the default is 5.
    bool operator==(const QuotaConfig&) const = default;
};

/// Returns the JSON form that the API shows, which omits absent fields.
std::string encode_quotas(const QuotaConfig& config);
Result<QuotaConfig> decode_quotas(std::string_view json);

class JsonValue;
/// Decodes the body of PUT /quotas.
Result<QuotaConfig> decode_quota_config(const JsonValue& value);

/// A peer's current usage. A value is absent if the operating system does not report it.
struct QuotaUsage {
    std::optional<std::uint32_t> resident_memory_percent;
    std::optional<std::uint32_t> disk_usage_percent;
    bool operator==(const QuotaUsage&) const = default;
};

/// The limits that have been reached and not yet released.
struct QuotaState {
    bool memory = false;
    bool disk = false;
    [[nodiscard]] bool any() const { return memory || disk; }
    bool operator==(const QuotaState&) const = default;
};

/// `before` is the state after the previous measurement under the same configuration.
QuotaState evaluate_quotas(const QuotaConfig& config, const QuotaUsage& usage, QuotaState before);
/// Whether some usage is at least halfway from its limit to 100 percent.
[[nodiscard]] bool is_far_over_quota(const QuotaConfig& config, const QuotaUsage& usage);
/// REQUIRES: state.any().
Error quota_exceeded_error(const QuotaConfig& config, const QuotaUsage& usage, QuotaState state);

}  // namespace qdrantd::model
