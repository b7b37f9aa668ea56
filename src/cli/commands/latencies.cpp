// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/latencies.hpp"

#include <algorithm>
#include <cmath>

namespace qdrantd::cli {

namespace {

/// Equal vectors may differ in the last bits of their scores.
constexpr double kScoreTolerance = 1e-5;

}  // namespace

double percentile(std::vector<double> latencies, double fraction) {
    if (latencies.empty()) return 0;
    const auto last = static_cast<double>(latencies.size() - 1);
    const auto at = latencies.begin() + static_cast<std::ptrdiff_t>(std::ceil(fraction * last));
    std::nth_element(latencies.begin(), at, latencies.end());
    return *at;
}

double recall(const std::vector<double>& exact, const std::vector<double>& found, bool distances) {
    if (exact.empty()) return 1;
    const auto true_neighbours = std::count_if(found.begin(), found.end(), [&](double score) {
        return distances ? score <= exact.back() + kScoreTolerance
                         : score >= exact.back() - kScoreTolerance;
    });
    return static_cast<double>(true_neighbours) / static_cast<double>(exact.size());
}

}  // namespace qdrantd::cli
