// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/query/query_rules.hpp>

#include <algorithm>
#include <cmath>

#include <fmt/core.h>

namespace qdrantd::model {

namespace {

// NOLINTNEXTLINE(misc-no-recursion): as deep as the request at most.
std::size_t depth_of(const std::vector<QueryStage>& prefetches) {
    std::size_t depth = 0;
    for (const auto& prefetch : prefetches)
        depth = std::max(depth, 1 + depth_of(prefetch.prefetch));
    return depth;
}

/// Formats a value as the client wrote it, which may have been as a 32-bit float.
std::string format_client_number(double value) {
    const auto single = static_cast<float>(value);
    return static_cast<double>(single) == value ? fmt::format("{}", single)
                                                : fmt::format("{}", value);
}

}  // namespace

std::optional<std::string> validation_issue(std::uint64_t value, const CountBounds& bounds) {
    if (value < bounds.min) {
        return fmt::format("value {} invalid, must be {} or larger", value, bounds.min);
    }
    if (value > bounds.max) {
        return fmt::format("value {} invalid, must be {} or smaller", value, bounds.max);
    }
    return std::nullopt;
}

std::optional<std::string> validation_issue(double value, const NumberBounds& bounds) {
    // NaN fails both comparisons, so it is out of bounds.
    if (value >= bounds.min && value <= bounds.max) return std::nullopt;
    if (std::isinf(bounds.max)) {
        return fmt::format("value {} invalid, must be {:.1f} or larger",
                           format_client_number(value), bounds.min);
    }
    return fmt::format("value {} invalid, must be from {:.1f} to {:.1f}",
                       format_client_number(value), bounds.min, bounds.max);
}

std::optional<std::string> validation_issue(const std::vector<FeedbackInput::Item>& feedback) {
    if (!feedback.empty()) return std::nullopt;
    return "feedback elements must be non-empty";
}

Status check_prefetch_depth(const QueryStage& root) {
    const auto depth = depth_of(root.prefetch);
    if (depth <= kPrefetchDepthMax) return {};
    return Error{ErrorCode::kBadInput,
                 fmt::format("Validation failed: prefetches depth {} exceeds max depth {}", depth,
                             kPrefetchDepthMax)};
}

Status SearchCountBudget::take(std::size_t count) {
    if (count > remaining_) {
        return Error{ErrorCode::kFormat, fmt::format("more than {} searches", kSearchesMax)};
    }
    remaining_ -= count;
    return {};
}

Status check_scroll_offset(const ScrollRequest& request) {
    if (!request.order_by || !request.offset) return {};
    return Error{ErrorCode::kBadRequest,
                 "Cannot use an `offset` when using `order_by`. The alternative for paging is to "
                 "use `order_by.start_from` and a filter to exclude the IDs that you've already "
                 "seen for the `order_by.start_from` value"};
}

void apply_legacy_example_rules(Query& query) {
    query.lenient_examples = true;
    auto& lookup = query.root.lookup_from;
    if (lookup && !lookup->vector) lookup->vector = "";
}

}  // namespace qdrantd::model
