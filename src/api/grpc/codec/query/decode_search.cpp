// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/codec/query/decode_search.hpp"

#include "api/grpc/codec/query/decode_query_input.hpp"
#include "api/grpc/codec/query/decode_query_options.hpp"

namespace qdrantd::grpc_api {

namespace {

using ExampleVectors = google::protobuf::RepeatedPtrField<qdrant::Vector>;
using ExampleIds = google::protobuf::RepeatedPtrField<qdrant::PointId>;

/// Accepts SearchPoints and SearchPointGroups.
template <typename Message>
Status decode_target(const Message& message, model::QueryStage& stage) {
    stage.using_vector = message.vector_name();
    model::NearestInput nearest;
    if (message.has_sparse_indices()) {
        if (!message.has_vector_name())
            return malformed("Sparse vector must have a name specified");
        qdrant::SparseVector sparse;
        *sparse.mutable_values() = message.vector();
        *sparse.mutable_indices() = message.sparse_indices().data();
        QD_ASSIGN(auto vector, decode_sparse(sparse));
        nearest.vector = model::VectorValue(std::move(vector));
    } else {
        const auto& values = message.vector();
        nearest.vector = model::VectorValue(model::DenseVector(values.begin(), values.end()));
    }
    stage.query = std::move(nearest);
    return {};
}

/// The legacy calls accept neither multivectors nor inference objects.
Result<model::VectorInput> decode_example_vector(const qdrant::Vector& vector) {
    QD_ASSIGN(auto value, decode_vector(vector));
    if (std::holds_alternative<model::MultiVector>(value)) {
        return malformed("MultiDense vector is not supported in search request");
    }
    if (std::holds_alternative<model::PendingVector>(value)) {
        return malformed("Inference is not supported in search request");
    }
    return model::VectorInput(std::move(value));
}

Result<std::vector<model::VectorInput>> decode_examples(const ExampleIds& ids,
                                                        const ExampleVectors& vectors) {
    std::vector<model::VectorInput> examples;
    examples.reserve(static_cast<std::size_t>(ids.size()) +
                     static_cast<std::size_t>(vectors.size()));
    for (const auto& id : ids) {
        QD_ASSIGN(const auto decoded, decode_id(id));
        examples.emplace_back(decoded);
    }
    for (const auto& vector : vectors) {
        QD_ASSIGN(auto decoded, decode_example_vector(vector));
        examples.push_back(std::move(decoded));
    }
    return examples;
}

/// Accepts RecommendPoints and RecommendPointGroups.
template <typename Message>
Status decode_recommended(const Message& message, model::Query& query) {
    model::RecommendInput recommend;
    QD_ASSIGN(recommend.positive, decode_examples(message.positive(), message.positive_vectors()));
    QD_ASSIGN(recommend.negative, decode_examples(message.negative(), message.negative_vectors()));
    QD_ASSIGN(recommend.strategy, decode_strategy(message.strategy()));
    query.root.query = std::move(recommend);
    model::apply_legacy_example_rules(query);
    return {};
}

/// `name` identifies the example in the error if it is missing.
Result<model::VectorInput> decode_example(const qdrant::VectorExample& example,
                                          std::string_view name) {
    if (example.has_vector()) return decode_example_vector(example.vector());
    if (!example.has_id()) return malformed(fmt::format("{} is missing", name));
    QD_ASSIGN(const auto id, decode_id(example.id()));
    return model::VectorInput(id);
}

/// Decodes everything except the search target and the limit.
template <typename Message>
Status decode_legacy_options(const Message& message, model::Query& query) {
    QD_TRY(decode_stage_options(message, query.root));
    return decode_result_options(message, query);
}

}  // namespace

Result<model::Query> decode_search(const qdrant::SearchPoints& request) {
    model::Query query;
    QD_TRY(decode_legacy_options(request, query));
    QD_ASSIGN(query.root.limit, check_bounds("limit", request.limit(), model::bounds::kLimit));
    QD_TRY(decode_target(request, query.root));
    return query;
}

Result<std::vector<model::Query>> decode_search_batch(const qdrant::SearchBatchPoints& batch) {
    return decode_searches("search_points", batch.search_points(), decode_search);
}

Result<model::GroupsQuery> decode_search_groups(const qdrant::SearchPointGroups& request) {
    model::GroupsQuery groups;
    auto& query = groups.query;
    QD_TRY(decode_legacy_options(request, query));
    QD_ASSIGN(query.root.limit, check_bounds("limit", request.limit(), model::bounds::kLimit));
    QD_TRY(decode_target(request, query.root));
    QD_TRY(decode_grouping(request, groups));
    return groups;
}

Result<model::Query> decode_recommend(const qdrant::RecommendPoints& request) {
    model::Query query;
    QD_TRY(decode_legacy_options(request, query));
    query.root.limit = request.limit();
    QD_TRY(decode_recommended(request, query));
    return query;
}

Result<std::vector<model::Query>> decode_recommend_batch(
    const qdrant::RecommendBatchPoints& batch) {
    return decode_searches("recommend_points", batch.recommend_points(), decode_recommend);
}

Result<model::GroupsQuery> decode_recommend_groups(const qdrant::RecommendPointGroups& request) {
    model::GroupsQuery groups;
    auto& query = groups.query;
    QD_TRY(decode_legacy_options(request, query));
    QD_ASSIGN(query.root.limit, check_bounds("limit", request.limit(), model::bounds::kLimit));
    QD_TRY(decode_recommended(request, query));
    QD_TRY(decode_grouping(request, groups));
    return groups;
}

Result<model::Query> decode_discover(const qdrant::DiscoverPoints& request) {
    model::Query query;
    QD_TRY(decode_legacy_options(request, query));
    QD_ASSIGN(query.root.limit, check_bounds("limit", request.limit(), model::bounds::kLimit));
    model::DiscoverInput discover;
    if (request.has_target()) {
        QD_ASSIGN(discover.target, decode_example(request.target().single(), "target"));
    }
    discover.pairs.reserve(static_cast<std::size_t>(request.context_size()));
    for (const auto& pair : request.context()) {
        auto& added = discover.pairs.emplace_back();
        QD_ASSIGN(added.positive, decode_example(pair.positive(), "context positive"));
        QD_ASSIGN(added.negative, decode_example(pair.negative(), "context negative"));
    }
    query.root.query = std::move(discover);
    model::apply_legacy_example_rules(query);
    return query;
}

Result<std::vector<model::Query>> decode_discover_batch(const qdrant::DiscoverBatchPoints& batch) {
    return decode_searches("discover_points", batch.discover_points(), decode_discover);
}

}  // namespace qdrantd::grpc_api
