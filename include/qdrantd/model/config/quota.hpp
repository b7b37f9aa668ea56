// SPDX-License-Identifier: Apache-2.0
// Quotas of a whole cluster (spec operations.md §5.3): how much of its memory and its disk each
// peer may take before writes that take more are refused. A resource trips at its limit and is
// released below it by a margin, so that writes do not come and go. How to use: evaluate_quotas() with each
// new reading. Thread safety: values and pure functions. Errors: kFormat for text that does not
// read; kInsufficientStorage is what refused writes are told. Units: whole percents.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::model {

/// An absent limit does not limit.
struct QuotaConfig {
    bool enabled = false;
    std::optional<std::uint32_t> max_resident_memory_percent;  // 1 to 100
    std::optional<std::uint32_t> max_disk_usage_percent;       // 1 to 100
    std::optional<std::uint32_t> release_margin_percent;       // 0 to 100; none: 5
    bool operator==(const QuotaConfig&) const = default;
};

/// As the API shows it: what is set.
std::string encode_quotas(const QuotaConfig& config);
Result<QuotaConfig> decode_quotas(std::string_view json);

/// What a peer takes now; none: the system does not tell.
struct QuotaUsage {
    std::optional<std::uint32_t> resident_memory_percent;
    std::optional<std::uint32_t> disk_usage_percent;
    bool operator==(const QuotaUsage&) const = default;
};

/// Which limits were reached and are not released yet.
struct QuotaState {
    bool memory = false;
    bool disk = false;
    [[nodiscard]] bool any() const { return memory || disk; }
    bool operator==(const QuotaState&) const = default;
};

/// `before`: of the last reading under the same configuration.
QuotaState evaluate_quotas(const QuotaConfig& config, const QuotaUsage& usage, QuotaState before);
/// Whether a limit is passed by half of what lies between it and the whole.
[[nodiscard]] bool is_far_over_quota(const QuotaConfig& config, const QuotaUsage& usage);
/// REQUIRES: verdict.any()
Error quota_exceeded_error(const QuotaConfig& config, const QuotaUsage& usage, QuotaState verdict);

}  // namespace qdrantd::model
