// SPDX-License-Identifier: Apache-2.0
// Figures of a measurement. Thread safety: pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace qdrantd::cli {

struct Measurement {
    double seconds = 0;               // of all of it
    std::vector<double> latencies;    // seconds, of each request
    std::size_t units_per_request = 1;  // such as points
};

/// The smallest latency that `fraction` (0 to 1) of the requests did not exceed; 0 without any.
double percentile(std::vector<double> latencies, double fraction);
/// The share of right neighbours among `found`: those that are as near as the last of `exact` is,
/// the nearest first. `distances`: smaller scores are nearer.
double recall(const std::vector<double>& exact, const std::vector<double>& found, bool distances);

}  // namespace qdrantd::cli
