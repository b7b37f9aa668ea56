// SPDX-License-Identifier: Apache-2.0
// Latency percentiles and recall for `qdrantd bench`.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace qdrantd::cli {

struct Measurement {
    double seconds = 0;                 // the duration of the whole run
    std::vector<double> latencies;      // per request, in seconds
    std::size_t units_per_request = 1;  // for example, points per batch
};

/// Returns the percentile for `fraction` (0 to 1), or 0 if there are no latencies.
double percentile(std::vector<double> latencies, double fraction);
/// Returns the recall of the scores in `found`. A result is a true neighbour if it scores at least
/// as well as the last score in `exact`, which is sorted best first. `distances` is true if smaller
/// scores are better.
double recall(const std::vector<double>& exact, const std::vector<double>& found, bool distances);

}  // namespace qdrantd::cli
