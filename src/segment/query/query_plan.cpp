// SPDX-License-Identifier: Apache-2.0
#include "segment/query/query_plan.hpp"

#include <algorithm>
#include <cmath>

#include <qdrantd/index/hnsw_index.hpp>

namespace qdrantd::segment {
namespace {

std::uint64_t kib(std::uint64_t rows, std::uint32_t dimension) {
    return rows * dimension * sizeof(float) / 1024;
}

/// The cost of scoring one randomly accessed vector.
double score_cost(std::uint32_t dimension) { return 20 + 0.08 * dimension; }

/// If the limit exceeds this fraction of all points, a scan is used.
constexpr double kGraphLimitShareMax = 0.25;

/// A filtered scan has perfect recall, so a graph search must be cheaper by this factor. The factor
/// is larger for selective filters, where the graph search misses more points.
constexpr double kGraphAdvantage = 1.25;
constexpr double kSelectiveGraphAdvantage = 2;
/// Quantized vectors beyond this size exceed the CPU caches, so each access waits for memory.
constexpr double kCachedBytes = 64 << 20;
/// A scan then prefetches far ahead, whereas a graph search waits this long per scored vector.
constexpr double kGraphCacheMissNanos = 120;

/// Reading one list of the disk-resident index costs as much as reading this many vectors.
constexpr double kScannedVectorsPerProbe = 8;
/// The probed lists grow with this power of the inverse selectivity.
constexpr double kProbeGrowthExponent = 0.33;

}  // namespace

std::size_t effective_ef(std::uint64_t ef, std::uint64_t points) {
    constexpr std::uint64_t kAddedEfMax = 225;
    constexpr double kReferencePoints = 64'000;
    constexpr double kGrowthPerDoubling = 0.25;
    ef = std::min<std::uint64_t>(ef, UINT32_MAX);
    const auto search_ef = static_cast<double>(ef + std::min(ef / 4 * 9, kAddedEfMax));
    const double doublings =
        std::log2(std::max(static_cast<double>(points) / kReferencePoints, 1.0));
    return static_cast<std::size_t>(search_ef * (1 + kGrowthPerDoubling * doublings));
}

double scan_cost(std::uint64_t rows, std::uint32_t dimension, bool scattered) {
    const double per_vector = scattered ? score_cost(dimension) : 8 + 0.06 * dimension;
    return static_cast<double>(rows) * per_vector;
}

double pruned_scan_cost(std::uint64_t rows, std::uint32_t dimension, bool scattered) {
    const double per_vector = scattered ? 10 + 0.06 * dimension : 4 + 0.045 * dimension;
    return static_cast<double>(rows) * per_vector;
}

double graph_cost(std::uint64_t ef, std::uint32_t dimension, double share) {
    // An unselective filter only widens the candidate list. A selective one must also expand
    // non-matching neighbours (ACORN), and a very selective one needs still more to keep recall.
    const bool post_filters = share >= index::kPostFilterSelectivityMin;
    const double search_ef = static_cast<double>(ef) / (post_filters ? std::min(share, 1.0) : 1.0);
    const double distances = 9.5 * search_ef + 600;
    const double detour = post_filters ? 1 : 6.5 * std::max(1.0, 0.05 / std::max(share, 0.0001));
    return distances * score_cost(dimension) * detour;
}

SearchPlan choose_plan(const PlanInputs& in) {
    const auto search_ef = std::max(in.ef, in.limit);
    const bool graph =
        !in.exact && in.indexed > 0 && kib(in.live, in.dimension) >= in.full_scan_kib &&
        static_cast<double>(in.limit) < kGraphLimitShareMax * static_cast<double>(in.live);
    const double share =
        in.live == 0 ? 1.0 : static_cast<double>(in.candidates) / static_cast<double>(in.live);
    switch (in.filter) {
        case FilterKind::kNone: {
            const bool cheaper = graph_cost(search_ef, in.dimension, 1) <
                                 pruned_scan_cost(in.live, in.dimension, false);
            return graph && cheaper ? SearchPlan::kGraph : SearchPlan::kScan;
        }
        case FilterKind::kExactCandidates: {
            const auto widened_ef = index::filtered_ef(in.limit, search_ef, share);
            const double advantage = widened_ef == 0 && share < index::kPostFilterSelectivityMin
                                         ? kSelectiveGraphAdvantage
                                         : kGraphAdvantage;
            const double graph_search_cost = widened_ef == 0
                                                 ? graph_cost(search_ef, in.dimension, share)
                                                 : graph_cost(widened_ef, in.dimension, 1);
            const bool is_cached = static_cast<double>(in.live) * in.dimension <= kCachedBytes;
            const double graph_factor =
                is_cached ? 1 : 1 + kGraphCacheMissNanos / score_cost(in.dimension);
            const double scan_factor = is_cached ? 1 : 2.5;
            const bool cheaper = advantage * graph_factor * graph_search_cost <
                                 scan_factor * pruned_scan_cost(in.candidates, in.dimension, true);
            const bool above_threshold = kib(in.candidates, in.dimension) >= in.full_scan_kib;
            return graph && above_threshold && cheaper ? SearchPlan::kGraphCandidates
                                                       : SearchPlan::kScanCandidates;
        }
        case FilterKind::kMayMatch: {
            const bool cheaper = graph_cost(search_ef * 4, in.dimension, share) <
                                 scan_cost(in.candidates, in.dimension, true);
            return graph && cheaper ? SearchPlan::kGraphThenCheck : SearchPlan::kScanThenCheck;
        }
    }
    return SearchPlan::kScan;
}

SearchPlan choose_disk_plan(const PlanInputs& in, double probes) {
    const auto candidates = static_cast<double>(in.candidates);
    const double growth =
        std::pow(static_cast<double>(in.live) / std::max(candidates, 1.0), kProbeGrowthExponent);
    const bool uses_index = !in.exact && kib(in.candidates, in.dimension) >= in.full_scan_kib &&
                            static_cast<double>(in.limit) < kGraphLimitShareMax * candidates &&
                            kScannedVectorsPerProbe * probes * growth < candidates;
    if (in.filter == FilterKind::kNone) return uses_index ? SearchPlan::kGraph : SearchPlan::kScan;
    if (in.filter == FilterKind::kExactCandidates)
        return uses_index ? SearchPlan::kGraphCandidates : SearchPlan::kScanCandidates;
    return uses_index ? SearchPlan::kGraphThenCheck : SearchPlan::kScanThenCheck;
}

}  // namespace qdrantd::segment
