// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/query/decode_search.hpp"

#include "api/rest/codec/query/decode_filter.hpp"
#include "api/rest/codec/query/decode_query_input.hpp"
#include "api/rest/codec/query/decode_query_options.hpp"

namespace qdrantd::rest {

namespace {

/// Decodes the fields that all legacy requests have.
Status read_legacy_options(const JsonValue& request, std::string_view what, model::Query& query,
                           const char* with_vector_alias = "with_vectors") {
    auto& root = query.root;
    QD_TRY(read_object(
        request, what,
        {{"filter", root.filter, decode_filter},
         {"params", root.params, read_search_params},
         {{"limit", "top"}, root.limit, kRequired},
         {"with_payload", query.with_payload, decode_payload_selector},
         {{"with_vector", with_vector_alias}, query.with_vector, decode_vector_selector}}));
    // The issue names `limit` even if the client used the alias.
    if (const auto issue = model::validation_issue(root.limit, model::bounds::kLimit))
        request.issue_at("limit", *issue);
    return {};
}

Result<model::VectorValue> decode_dense_or_sparse(const JsonValue& value) {
    if (value.is(JsonKind::kObject)) {
        QD_ASSIGN(auto sparse, decode_sparse(value));
        return model::VectorValue(std::move(sparse));
    }
    model::DenseVector dense;
    QD_TRY(value.append_floats(dense));
    return model::VectorValue(std::move(dense));
}

/// The `vector` is `[…]`, or `{"name", "vector"}` with a dense or a sparse vector.
Status read_search_stage(const JsonValue& request, std::string_view what, model::Query& query) {
    auto& root = query.root;
    JsonValue target;
    QD_TRY(read_object(request, what,
                       {{"vector", target, kRequired}, {"score_threshold", root.score_threshold}}));
    QD_TRY(read_legacy_options(request, what, query));
    model::VectorValue vector;
    if (target.is(JsonKind::kArray)) {
        QD_ASSIGN(vector, decode_dense_or_sparse(target));
    } else {
        QD_TRY(read_object(target, "a vector, or an object with `name` and `vector`",
                           {{"name", root.using_vector, kRequired},
                            {"vector", vector, decode_dense_or_sparse, kRequired}}));
    }
    root.query = model::NearestInput{std::move(vector), std::nullopt};
    return {};
}

/// Accepts a point id, or a dense or sparse vector.
Result<model::VectorInput> decode_example(const JsonValue& value) {
    if (value.is(JsonKind::kObject) || value.is(JsonKind::kArray)) {
        QD_ASSIGN(auto vector, decode_dense_or_sparse(value));
        return model::VectorInput(std::move(vector));
    }
    QD_ASSIGN(const auto id, decode_point_id(value));
    return model::VectorInput(id);
}

Result<std::vector<model::VectorInput>> decode_example_list(const JsonValue& value) {
    return decode_list(value, "a list of vectors or ids", decode_example);
}

Status read_recommend_stage(const JsonValue& request, std::string_view what, model::Query& query) {
    QD_TRY(read_legacy_options(request, what, query));
    model::RecommendInput recommend;
    QD_TRY(read_object(request, what,
                       {{"score_threshold", query.root.score_threshold},
                        {"using", query.root.using_vector},
                        {"lookup_from", query.root.lookup_from, decode_lookup_from},
                        {"positive", recommend.positive, decode_example_list},
                        {"negative", recommend.negative, decode_example_list},
                        {"strategy", recommend.strategy, kRecommendStrategyNames}}));
    model::apply_legacy_example_rules(query);
    query.root.query = std::move(recommend);
    return {};
}

Result<model::PairInput> decode_example_pair(const JsonValue& value) {
    model::PairInput pair;
    QD_TRY(read_object(value, "struct ContextExamplePair",
                       {{"positive", pair.positive, decode_example, kRequired},
                        {"negative", pair.negative, decode_example, kRequired}}));
    return pair;
}

Result<std::vector<model::PairInput>> decode_example_pairs(const JsonValue& value) {
    return decode_list(value, "a list of pairs", decode_example_pair);
}

Status read_discover_stage(const JsonValue& request, std::string_view what, model::Query& query) {
    QD_TRY(read_legacy_options(request, what, query, ""));
    model::DiscoverInput discover;
    QD_TRY(read_object(request, what,
                       {{"using", query.root.using_vector},
                        {"lookup_from", query.root.lookup_from, decode_lookup_from},
                        {"target", discover.target, decode_example},
                        {"context", discover.pairs, decode_example_pairs}}));
    model::apply_legacy_example_rules(query);
    query.root.query = std::move(discover);
    return {};
}

/// Describes one legacy endpoint.
struct LegacyEndpoint {
    std::string_view request;  // the first segment in the paths of validation errors
    std::string_view what;     // the expected type, for a body that is not an object
    Status (*read_stage)(const JsonValue&, std::string_view, model::Query&);
};

Result<model::Query> decode_legacy(const JsonValue& value, const LegacyEndpoint& endpoint) {
    const auto request = value.with_path_segment(endpoint.request);
    model::Query query;
    QD_TRY(endpoint.read_stage(request, endpoint.what, query));
    QD_TRY(read_object(request, endpoint.what, {{"offset", query.offset}}));
    return query;
}

Result<model::GroupsQuery> decode_legacy_groups(const JsonValue& value,
                                                const LegacyEndpoint& endpoint) {
    const auto request = value.with_path_segment(endpoint.request);
    model::GroupsQuery groups;
    QD_TRY(endpoint.read_stage(request, endpoint.what, groups.query));
    QD_TRY(read_grouping(request, kRequired, groups));
    return groups;
}

Result<std::vector<model::Query>> decode_legacy_batch(const JsonValue& value,
                                                      model::JsonDecoder<model::Query> decode) {
    QD_ASSIGN(const auto searches, searches_of(value));
    return decode_list(searches, "a list of searches", decode);
}

}  // namespace

Result<model::Query> decode_search(const JsonValue& value) {
    return decode_legacy(value, {"search_request", "struct SearchRequest", read_search_stage});
}

Result<std::vector<model::Query>> decode_search_batch(const JsonValue& value) {
    return decode_legacy_batch(value, decode_search);
}

Result<model::GroupsQuery> decode_search_groups(const JsonValue& value) {
    return decode_legacy_groups(
        value, {"search_group_request", "struct SearchGroupsRequest", read_search_stage});
}

Result<model::Query> decode_recommend(const JsonValue& value) {
    return decode_legacy(value,
                         {"recommend_request", "struct RecommendRequest", read_recommend_stage});
}

Result<std::vector<model::Query>> decode_recommend_batch(const JsonValue& value) {
    return decode_legacy_batch(value, decode_recommend);
}

Result<model::GroupsQuery> decode_recommend_groups(const JsonValue& value) {
    return decode_legacy_groups(
        value, {"recommend_group_request", "struct RecommendGroupsRequest", read_recommend_stage});
}

Result<model::Query> decode_discover(const JsonValue& value) {
    return decode_legacy(value,
                         {"discover_request", "struct DiscoverRequest", read_discover_stage});
}

Result<std::vector<model::Query>> decode_discover_batch(const JsonValue& value) {
    return decode_legacy_batch(value, decode_discover);
}

}  // namespace qdrantd::rest
