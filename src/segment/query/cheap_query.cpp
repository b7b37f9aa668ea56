// SPDX-License-Identifier: Apache-2.0
// Estimates whether a query is cheap enough to run on a thread that other requests wait for. When
// in doubt, a query counts as expensive.
#include <algorithm>

#include <qdrantd/model/config/strict_mode.hpp>

#include "segment/columns/dense_column.hpp"
#include "segment/columns/sparse_vector_column.hpp"
#include "segment/query/query_plan.hpp"
#include "segment/query/reads.hpp"
#include "segment/search/search_settings.hpp"

namespace qdrantd::segment {
namespace {

constexpr double kCheapQueryNanos = 300'000;
/// The cost of reading and serializing one payload, and one vector component.
constexpr double kPayloadNanos = 5'000;
constexpr double kComponentNanos = 50;
constexpr std::uint32_t kTypicalSparseComponents = 200;
/// The cost of one posting, and of one point that is not in the inverted index yet.
constexpr double kEntryNanos = 1;
constexpr double kUnindexedPointNanos = 100;
/// Filters with more conditions are not estimated.
constexpr std::size_t kCheapConditionsMax = 8;
/// Up to this many points, combining the conditions of a filter is fast.
constexpr std::uint64_t kCheapJoinPointsMax = 100'000;

/// Extrapolates from the first slot range of the inverted index.
double posting_cost(const SparseVectorColumn& field, const model::QueryRequest& request, Slot end) {
    const double unindexed = kUnindexedPointNanos * static_cast<double>(field.pending(end));
    const auto* target = std::get_if<model::VectorValue>(&request.nearest->target);
    const auto* query = target == nullptr ? nullptr : std::get_if<model::SparseVector>(target);
    const auto lists = field.lists();
    if (query == nullptr || lists->empty()) return unindexed;
    const auto query_lists = lists->front()->query_lists({query->indices, query->values});
    return unindexed + kEntryNanos * static_cast<double>(query_lists.entries * lists->size());
}

double response_cost(const model::QueryRequest& request, std::uint32_t dimension) {
    double per_point = 0;
    if (request.with_payload.kind != model::PayloadSelector::Kind::kNone)
        per_point += kPayloadNanos;
    if (request.with_vector.kind != model::VectorSelector::Kind::kNone)
        per_point += kComponentNanos * dimension;
    return per_point * static_cast<double>(request.limit);
}

}  // namespace

bool is_cheap_search(const model::QueryRequest& request, const VectorColumnSet& vectors,
                     PublishedState visible, const index::PayloadIndex& payload_index) {
    const auto* column = vectors.find(request.using_vector);
    if (const auto* sparse = dynamic_cast<const SparseVectorColumn*>(column)) {
        const bool filtered =
            (request.filter && !request.filter->empty()) || request.params.idf_corpus;
        return !filtered && response_cost(request, kTypicalSparseComponents) +
                                    posting_cost(*sparse, request, visible.slots) <=
                                kCheapQueryNanos;
    }
    const auto* field = dynamic_cast<const DenseColumn*>(column);
    if (field == nullptr || !field->is_resident()) return false;
    const auto dimension = field->dimension();
    const double response = response_cost(request, dimension);
    if (request.filter && !request.filter->empty()) {
        const auto conditions = model::count_conditions(request.filter);
        const bool is_joined = conditions > 1;
        if (conditions > kCheapConditionsMax || (is_joined && visible.live > kCheapJoinPointsMax))
            return false;
        const auto matching = payload_index.try_estimate(*request.filter, visible.live);
        if (!matching) return false;
        // Candidates that the index cannot decide need a payload read.
        const bool is_exact = !is_joined && matching->min == matching->max;
        const double check = is_exact ? 0 : kPayloadNanos * static_cast<double>(matching->max);
        return response + check + scan_cost(matching->max, dimension, true) <= kCheapQueryNanos;
    }
    const auto graph = field->graphs().serving();
    const auto indexed = graph == nullptr || !graph->options().linked
                             ? 0
                             : std::min(graph->indexed_end(), visible.slots);
    double search = scan_cost(indexed, dimension, false);
    if (!request.params.exact && (graph == nullptr || !graph->index().may_scan())) {
        const auto ef = search_ef(request.params, field->graphs().tuning(), request.limit, indexed,
                                  field->calibration().ef(graph.get(), indexed));
        search = std::min(search, graph_cost(ef, dimension, 1));
    }
    // Slots that are not indexed yet are scanned.
    search += scan_cost(visible.slots - indexed, dimension, false);
    return response + search <= kCheapQueryNanos;
}

}  // namespace qdrantd::segment
