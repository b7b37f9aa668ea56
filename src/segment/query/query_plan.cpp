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

/// Of one row here and there, on a walk or not.
double score_cost(std::uint32_t dimension) { return 20 + 0.08 * dimension; }

/// Most points a walk should be asked for before a scan is simpler.
constexpr double kShareAskedMax = 0.25;

/// A scan of what a filter leaves finds all of it, wherever it lies: a walk has to be so much
/// cheaper, and more where it follows few points alone, for then it misses more of them.
constexpr double kWalkAdvantage = 1.25;
constexpr double kWalkAdvantageAmongFew = 2;
/// Codes of more bytes are in no cache: each waits for memory.
constexpr double kCachedBytes = 64 << 20;

}  // namespace

std::size_t effective_ef(std::uint64_t ef, std::uint64_t points) {
    constexpr std::uint64_t kMostAdded = 225;
    constexpr double kFewPoints = 64'000;
    constexpr double kMoreEachDoubling = 0.25;
    ef = std::min<std::uint64_t>(ef, UINT32_MAX);
    const auto beam = static_cast<double>(ef + std::min(ef / 4 * 9, kMostAdded));
    const double doublings = std::log2(std::max(static_cast<double>(points) / kFewPoints, 1.0));
    return static_cast<std::size_t>(beam * (1 + kMoreEachDoubling * doublings));
}

double scan_cost(std::uint64_t rows, std::uint32_t dimension, bool scattered) {
    const double each = scattered ? score_cost(dimension) : 8 + 0.06 * dimension;
    return static_cast<double>(rows) * each;
}

double pruned_scan_cost(std::uint64_t rows, std::uint32_t dimension, bool scattered) {
    const double each = scattered ? 10 + 0.06 * dimension : 4 + 0.045 * dimension;
    return static_cast<double>(rows) * each;
}

double graph_cost(std::uint64_t ef, std::uint32_t dimension, double share) {
    // Where many points count the beam is wider. Else most links lead to others, to look past; and
    // where hardly any count, a walk misses some unless it looks at more.
    const bool wider = share >= index::kPostFilterSelectivityMin;
    const double beam = static_cast<double>(ef) / (wider ? std::min(share, 1.0) : 1.0);
    const double distances = 9.5 * beam + 600;
    const double detour = wider ? 1 : 6.5 * std::max(1.0, 0.05 / std::max(share, 0.0001));
    return distances * score_cost(dimension) * detour;
}

SearchPlan choose_plan(const PlanInputs& in) {
    const auto beam = std::max(in.ef, in.limit);
    const bool graph =
        !in.exact && in.linked > 0 && kib(in.live, in.dimension) >= in.full_scan_kib &&
        static_cast<double>(in.limit) < kShareAskedMax * static_cast<double>(in.live);
    const double share =
        in.live == 0 ? 1.0 : static_cast<double>(in.candidates) / static_cast<double>(in.live);
    switch (in.filter) {
        case FilterKind::kNone: {
            const bool cheaper =
                graph_cost(beam, in.dimension, 1) < pruned_scan_cost(in.live, in.dimension, false);
            return graph && cheaper ? SearchPlan::kGraph : SearchPlan::kScan;
        }
        case FilterKind::kExactCandidates: {
            const auto wider = index::filtered_ef(in.limit, beam, share);
            const double advantage = wider == 0 && share < index::kPostFilterSelectivityMin
                                         ? kWalkAdvantageAmongFew
                                         : kWalkAdvantage;
            const double walk = wider == 0 ? graph_cost(beam, in.dimension, share)
                                           : graph_cost(wider, in.dimension, 1);
            const double bytes = static_cast<double>(in.live) * in.dimension;
            const double waits = bytes > kCachedBytes ? 2.5 : 1;
            const bool cheaper =
                advantage * walk < waits * pruned_scan_cost(in.candidates, in.dimension, true);
            const bool many = kib(in.candidates, in.dimension) >= in.full_scan_kib;
            return graph && many && cheaper ? SearchPlan::kGraphCandidates
                                            : SearchPlan::kScanCandidates;
        }
        case FilterKind::kMayMatch: {
            const bool cheaper = graph_cost(beam * 4, in.dimension, share) <
                                 scan_cost(in.candidates, in.dimension, true);
            return graph && cheaper ? SearchPlan::kGraphThenCheck : SearchPlan::kScanThenCheck;
        }
    }
    return SearchPlan::kScan;
}

}  // namespace qdrantd::segment
