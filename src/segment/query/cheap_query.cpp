// SPDX-License-Identifier: Apache-2.0
// Which queries are short enough for a thread that others wait for. Where that is hard to tell,
// they are not.
#include <algorithm>

#include <qdrantd/model/config/strict_mode.hpp>

#include "segment/query/query_plan.hpp"
#include "segment/segment_impl.hpp"
#include "segment/columns/sparse_vector_column.hpp"
#include "segment/columns/dense_column.hpp"
#include "segment/columns/vector_graph.hpp"

namespace qdrantd::segment {
namespace {

constexpr double kShortNanos = 300'000;
/// Of a point, to read and to write.
constexpr double kPayloadNanos = 5'000;
constexpr double kNumberNanos = 50;
constexpr std::uint32_t kSparseNumbers = 200;  // of a vector, or so
/// Of an entry of an inverted list, and of a point that no list covers yet.
constexpr double kEntryNanos = 1;
constexpr double kUnlistedNanos = 100;
/// What a filter with more of them costs is not looked into.
constexpr std::size_t kFewConditions = 8;
/// Among so many points the parts of a filter are joined quickly.
constexpr std::uint64_t kFewPoints = 100'000;

/// The first lists tell how long the others are.
double walk_cost(const SparseVectorColumn& field, const model::QueryRequest& request, Slot end) {
    const double unlisted = kUnlistedNanos * static_cast<double>(field.pending(end));
    const auto* given = std::get_if<model::VectorValue>(&request.nearest->target);
    const auto* query = given == nullptr ? nullptr : std::get_if<model::SparseVector>(given);
    const auto lists = field.lists();
    if (query == nullptr || lists->empty()) return unlisted;
    const auto query_lists = lists->front()->query_lists({query->indices, query->values});
    return unlisted + kEntryNanos * static_cast<double>(query_lists.entries * lists->size());
}

double cost_of_answer(const model::QueryRequest& request, std::uint32_t dimension) {
    double each = 0;
    if (request.with_payload.kind != model::PayloadSelector::Kind::kNone) each += kPayloadNanos;
    if (request.with_vector.kind != model::VectorSelector::Kind::kNone)
        each += kNumberNanos * dimension;
    return each * static_cast<double>(request.limit);
}

}  // namespace

bool Segment::is_cheap(const model::QueryRequest& request) const {
    if (!request.nearest) return false;
    const auto vectors = impl_->vectors();
    const auto* column = vectors->find(request.using_vector);
    const auto visible = impl_->views.visible();
    if (const auto* sparse = dynamic_cast<const SparseVectorColumn*>(column)) {
        const bool filtered =
            (request.filter && !request.filter->empty()) || request.params.idf_corpus;
        return !filtered &&
               cost_of_answer(request, kSparseNumbers) + walk_cost(*sparse, request, visible.slots) <=
                   kShortNanos;
    }
    const auto* field = dynamic_cast<const DenseColumn*>(column);
    if (field == nullptr || !field->is_resident()) return false;
    const auto dimension = field->dimension();
    const double answer = cost_of_answer(request, dimension);
    if (request.filter && !request.filter->empty()) {
        const auto conditions = model::count_conditions(request.filter);
        const bool is_joined = conditions > 1;
        if (conditions > kFewConditions || (is_joined && visible.live > kFewPoints)) return false;
        const auto matching = impl_->payload_index.try_estimate(*request.filter, visible.live);
        if (!matching) return false;
        // What no index tells for sure is looked for in payloads.
        const bool is_sure = !is_joined && matching->min == matching->max;
        const double check = is_sure ? 0 : kPayloadNanos * static_cast<double>(matching->max);
        return answer + check + scan_cost(matching->max, dimension, true) <= kShortNanos;
    }
    const auto graph = field->graph();
    const auto linked =
        graph == nullptr || !graph->options().linked ? 0 : std::min(graph->indexed_end(), visible.slots);
    double search = scan_cost(linked, dimension, false);
    if (!request.params.exact && (graph == nullptr || !graph->index().may_scan())) {
        const auto ef = request.params.hnsw_ef.value_or(field->tuning().ef_construct);
        const auto beam = effective_ef(std::max<std::uint64_t>(ef, request.limit), linked);
        search = std::min(search, graph_cost(beam, dimension, 1));
    }
    // Slots that no graph covers yet are compared one by one.
    search += scan_cost(visible.slots - linked, dimension, false);
    return answer + search <= kShortNanos;
}

}  // namespace qdrantd::segment
