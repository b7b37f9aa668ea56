// SPDX-License-Identifier: Apache-2.0
// The cost-based planner for dense vector search.
// Units: costs are nanoseconds on one core, calibrated from measured kernel and memory speeds. They
// only need to be accurate within a factor of about two.
#pragma once

#include <cstddef>
#include <cstdint>

namespace qdrantd::segment {

enum class SearchPlan {
    kScan,             // score every point
    kGraph,            // search the graph
    kScanCandidates,   // score the points of an exact candidate set
    kGraphCandidates,  // search the graph, restricted to an exact candidate set
    kScanThenCheck,    // score all possible matches, then check payloads best first
    kGraphThenCheck,   // oversample from the graph, then check payloads best first
};

enum class FilterKind {
    kNone,
    kExactCandidates,  // every candidate matches
    kMayMatch,         // payloads must be checked, with or without candidates
};

struct PlanInputs {
    bool exact = false;  // the client requested exact search
    FilterKind filter = FilterKind::kNone;
    /// From the payload indexes; `live` if they cannot narrow the filter.
    std::uint64_t candidates = 0;
    std::uint64_t live = 0;     // points with the vector
    std::uint64_t indexed = 0;  // slots that the graph covers
    std::uint32_t dimension = 0;
    std::uint64_t limit = 0;
    std::uint64_t ef = 0;
    std::uint64_t full_scan_kib = 0;
};

SearchPlan choose_plan(const PlanInputs& inputs);
/// The same for the disk-resident index, which takes the place of the graph in the plan. `probes`
/// is the number of lists that an unfiltered search reads.
SearchPlan choose_disk_plan(const PlanInputs& inputs, double probes);
/// Returns the size of the candidate list for a requested `ef`. Graph steps are cheap here, so the
/// list is larger than requested: on 64,000 sentence embeddings, a default search reaches a
/// recall@10 of 98.5 % instead of 95 %. The size also grows with `points`, to keep that recall.
std::size_t effective_ef(std::uint64_t ef, std::uint64_t points);
/// The cost of scoring `rows` vectors, which are either sequential or `scattered`.
double scan_cost(std::uint64_t rows, std::uint32_t dimension, bool scattered);
/// The same for a scan that prunes most vectors by their quantized form.
double pruned_scan_cost(std::uint64_t rows, std::uint32_t dimension, bool scattered);
/// The cost of a graph search with the given `ef`, if a `share` of the points passes the filter.
double graph_cost(std::uint64_t ef, std::uint32_t dimension, double share);

}  // namespace qdrantd::segment
