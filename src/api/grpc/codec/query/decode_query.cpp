// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/codec/query/decode_query.hpp"

#include "api/grpc/codec/query/decode_query_input.hpp"
#include "api/grpc/codec/query/decode_query_options.hpp"

namespace qdrantd::grpc_api {

namespace {

using Prefetches = google::protobuf::RepeatedPtrField<qdrant::PrefetchQuery>;

Status decode_prefetches(const Prefetches& prefetches, std::vector<model::QueryStage>& stages,
                         model::SearchCountBudget& budget);

/// Accepts a request or a prefetch, which have the same field names.
// NOLINTNEXTLINE(misc-no-recursion): bounded by kMessageDepthMax.
template <typename Message>
Result<model::QueryStage> decode_stage(const Message& message, model::SearchCountBudget& budget) {
    model::QueryStage stage;
    QD_TRY(decode_prefetches(message.prefetch(), stage.prefetch, budget));
    if (message.has_query()) {
        QD_ASSIGN(stage.query, in_field("query", decode_query_input(message.query())));
    }
    QD_TRY(decode_stage_options(message, stage));
    if (message.has_limit()) {
        QD_ASSIGN(stage.limit, check_bounds("limit", message.limit(), model::bounds::kLimit));
    }
    return stage;
}

// NOLINTNEXTLINE(misc-no-recursion): bounded by kMessageDepthMax.
Status decode_prefetches(const Prefetches& prefetches, std::vector<model::QueryStage>& stages,
                         model::SearchCountBudget& budget) {
    QD_TRY(budget.take(static_cast<std::size_t>(prefetches.size())));
    stages.reserve(static_cast<std::size_t>(prefetches.size()));
    for (int i = 0; i < prefetches.size(); ++i) {
        QD_ASSIGN(auto stage, in_field("prefetch", i, decode_stage(prefetches[i], budget)));
        stages.push_back(std::move(stage));
    }
    return {};
}

template <typename Message>
Result<model::Query> decode_request(const Message& message, model::SearchCountBudget& budget) {
    model::Query query;
    QD_ASSIGN(query.root, decode_stage(message, budget));
    QD_TRY(model::check_prefetch_depth(query.root));
    QD_TRY(decode_result_options(message, query));
    return query;
}

}  // namespace

Result<model::Query> decode_query(const qdrant::QueryPoints& request) {
    model::SearchCountBudget budget;
    return decode_request(request, budget);
}

Result<std::vector<model::Query>> decode_query_batch(const qdrant::QueryBatchPoints& batch) {
    model::SearchCountBudget budget;
    return decode_searches("query_points", batch.query_points(), [&budget](const auto& search) {
        return decode_request(search, budget);
    });
}

Result<model::GroupsQuery> decode_query_groups(const qdrant::QueryPointGroups& request) {
    model::SearchCountBudget budget;
    model::GroupsQuery groups;
    QD_ASSIGN(groups.query, decode_request(request, budget));
    QD_TRY(decode_grouping(request, groups));
    return groups;
}

Result<model::FacetRequest> decode_facet(const qdrant::FacetCounts& request) {
    model::FacetRequest facet;
    QD_ASSIGN(facet.key, decode_path(request.key()));
    if (request.has_limit()) facet.limit = request.limit();
    if (request.has_filter()) {
        QD_ASSIGN(facet.filter, in_field("filter", decode_filter(request.filter())));
    }
    facet.exact = request.exact();
    return facet;
}

Result<model::MatrixRequest> decode_matrix(const qdrant::SearchMatrixPoints& request) {
    model::MatrixRequest matrix;
    if (request.has_sample()) {
        QD_ASSIGN(matrix.sample,
                  check_bounds("sample", request.sample(), model::bounds::kMatrixSample));
    }
    if (request.has_limit()) {
        QD_ASSIGN(matrix.limit, check_bounds("limit", request.limit(), model::bounds::kLimit));
    }
    if (request.has_filter()) {
        QD_ASSIGN(matrix.filter, in_field("filter", decode_filter(request.filter())));
    }
    matrix.using_vector = request.using_();
    return matrix;
}

}  // namespace qdrantd::grpc_api
