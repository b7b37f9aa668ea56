// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/query/decode_search.hpp"

#include "api/rest/codec/query/decode_filter.hpp"
#include "api/rest/codec/query/decode_query_input.hpp"
#include "api/rest/codec/query/decode_query_options.hpp"

namespace qdrantd::rest {

using Kind = JsonValue::Kind;

namespace {

enum LegacyField : std::size_t {
    kFilter,
    kParams,
    kScoreThreshold,
    kLimit,
    kOffset,
    kWithPayload,
    kWithVector,
    kUsing,
    kLookupFrom,
    kGroupBy,
    kGroupSize,
    kWithLookup,
    kShardKey,
    kVector,
    kPositive,
    kNegative,
    kStrategy,
    kTarget,
    kContext,
    kLegacyFieldCount,
};

/// Lists the fields of all legacy requests. Each decoder reads only those that apply to it.
constexpr std::array<Field, kLegacyFieldCount> legacy_fields(std::string_view with_vector_alias) {
    return {{{"filter"},
             {"params"},
             {"score_threshold"},
             {"limit", "top"},
             {"offset"},
             {"with_payload"},
             {"with_vector", with_vector_alias},
             {"using"},
             {"lookup_from"},
             {"group_by"},
             {"group_size"},
             {"with_lookup"},
             {"shard_key"},
             {"vector"},
             {"positive"},
             {"negative"},
             {"strategy"},
             {"target"},
             {"context"}}};
}

using LegacyRequest = Fields<kLegacyFieldCount>;

/// Decodes the fields that all legacy requests have.
Status decode_common(const JsonValue& object, const LegacyRequest& fields, model::Query& query) {
    if (fields[kLimit] == nullptr) return missing_field(object, "limit");
    auto& root = query.root;
    QD_ASSIGN(root.filter, optional_filter(fields[kFilter]));
    QD_ASSIGN(root.params, decode_params(fields[kParams]));
    QD_ASSIGN(root.limit, decode_limit(object, fields[kLimit]));
    return decode_selectors(fields[kWithPayload], fields[kWithVector], query);
}

model::QueryInput nearest_to(model::VectorValue vector) {
    return model::NearestInput{std::move(vector), std::nullopt};
}

/// Accepts `[…]`, or `{"name", "vector"}` with a dense or a sparse vector.
Status decode_named_target(const JsonValue& value, model::QueryStage& stage) {
    model::DenseVector dense;
    if (value.is(Kind::kArray)) {
        QD_TRY(value.append_floats(dense));
        stage.query = nearest_to(std::move(dense));
        return {};
    }
    QD_ASSIGN(const auto fields, read_fields(value, std::array<Field, 2>{{{"name"}, {"vector"}}},
                                             "a vector, or an object with `name` and `vector`"));
    if (fields[0] == nullptr) return missing_field(value, "name");
    if (fields[1] == nullptr) return missing_field(value, "vector");
    QD_ASSIGN(stage.using_vector, decode_string(*fields[0]));
    if (fields[1]->is(Kind::kObject)) {
        QD_ASSIGN(auto sparse, decode_sparse(*fields[1]));
        stage.query = nearest_to(std::move(sparse));
        return {};
    }
    QD_TRY(fields[1]->append_floats(dense));
    stage.query = nearest_to(std::move(dense));
    return {};
}

Status decode_search_stage(const JsonValue& object, const LegacyRequest& fields,
                           model::Query& query) {
    if (fields[kVector] == nullptr) return missing_field(object, "vector");
    QD_TRY(decode_common(object, fields, query));
    QD_ASSIGN(query.root.score_threshold, decode_threshold(fields[kScoreThreshold]));
    return decode_named_target(*fields[kVector], query.root);
}

/// Accepts a point id, or a dense or sparse vector.
Result<model::VectorInput> decode_example(const JsonValue& value) {
    if (value.is(Kind::kObject)) {
        QD_ASSIGN(auto sparse, decode_sparse(value));
        return model::VectorInput(model::VectorValue(std::move(sparse)));
    }
    if (!value.is(Kind::kArray)) {
        QD_ASSIGN(const auto id, decode_point_id(value));
        return model::VectorInput(id);
    }
    model::DenseVector dense;
    QD_TRY(value.append_floats(dense));
    return model::VectorInput(model::VectorValue(std::move(dense)));
}

Result<std::vector<model::VectorInput>> decode_example_list(const JsonValue* value) {
    std::vector<model::VectorInput> examples;
    if (value == nullptr) return examples;
    if (!value->is(Kind::kArray)) return value->wrong_type("a list of vectors or ids");
    JsonValue element;
    for (JsonArray array(*value); array.next(element);) {
        QD_ASSIGN(auto example, decode_example(element));
        examples.push_back(std::move(example));
    }
    return examples;
}

/// Decodes `using` and `lookup_from`, which say where the vectors of examples are found.
Status decode_origin(const LegacyRequest& fields, model::Query& query) {
    if (fields[kUsing] != nullptr) {
        QD_ASSIGN(query.root.using_vector, decode_string(*fields[kUsing]));
    }
    QD_ASSIGN(query.root.lookup_from, decode_lookup_from(fields[kLookupFrom]));
    model::apply_legacy_example_rules(query);
    return {};
}

Status decode_recommend_stage(const JsonValue& object, const LegacyRequest& fields,
                              model::Query& query) {
    QD_TRY(decode_common(object, fields, query));
    QD_ASSIGN(query.root.score_threshold, decode_threshold(fields[kScoreThreshold]));
    QD_TRY(decode_origin(fields, query));
    model::RecommendInput recommend;
    QD_ASSIGN(recommend.positive, decode_example_list(fields[kPositive]));
    QD_ASSIGN(recommend.negative, decode_example_list(fields[kNegative]));
    QD_ASSIGN(recommend.strategy, decode_strategy(fields[kStrategy]));
    query.root.query = std::move(recommend);
    return {};
}

Result<model::PairInput> decode_example_pair(const JsonValue& value) {
    constexpr std::array<Field, 2> kFields{{{"positive"}, {"negative"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct ContextExamplePair"));
    if (fields[0] == nullptr) return missing_field(value, "positive");
    if (fields[1] == nullptr) return missing_field(value, "negative");
    model::PairInput pair;
    QD_ASSIGN(pair.positive, decode_example(*fields[0]));
    QD_ASSIGN(pair.negative, decode_example(*fields[1]));
    return pair;
}

Status decode_discover_stage(const JsonValue& object, const LegacyRequest& fields,
                             model::Query& query) {
    QD_TRY(decode_common(object, fields, query));
    QD_TRY(decode_origin(fields, query));
    model::DiscoverInput discover;
    if (fields[kTarget] != nullptr) {
        QD_ASSIGN(discover.target, decode_example(*fields[kTarget]));
    }
    if (const auto* context = fields[kContext]; context != nullptr) {
        if (!context->is(Kind::kArray)) return context->wrong_type("a list of pairs");
        JsonValue element;
        for (JsonArray array(*context); array.next(element);) {
            QD_ASSIGN(auto pair, decode_example_pair(element));
            discover.pairs.push_back(std::move(pair));
        }
    }
    query.root.query = std::move(discover);
    return {};
}

/// Describes one legacy endpoint.
struct LegacyEndpoint {
    std::string_view request;  // the first segment in the paths of validation errors
    std::string_view form;     // the expected type, for a body that is not an object
    Status (*decode_stage)(const JsonValue&, const LegacyRequest&, model::Query&);
    std::string_view with_vector_alias = "with_vectors";
};

Result<model::Query> decode_legacy(const JsonValue& value, const LegacyEndpoint& endpoint) {
    const auto internal = value.with_path_segment(endpoint.request);
    QD_ASSIGN(const auto fields,
              read_fields(internal, legacy_fields(endpoint.with_vector_alias), endpoint.form));
    model::Query query;
    QD_TRY(endpoint.decode_stage(internal, fields, query));
    QD_ASSIGN(const auto offset, optional_u64(fields[kOffset]));
    query.offset = offset.value_or(0);
    return query;
}

Result<model::GroupsQuery> decode_legacy_groups(const JsonValue& value,
                                                const LegacyEndpoint& endpoint) {
    const auto internal = value.with_path_segment(endpoint.request);
    QD_ASSIGN(const auto fields,
              read_fields(internal, legacy_fields(endpoint.with_vector_alias), endpoint.form));
    model::GroupsQuery groups;
    QD_TRY(endpoint.decode_stage(internal, fields, groups.query));
    if (fields[kGroupBy] == nullptr) return missing_field(internal, "group_by");
    if (fields[kGroupSize] == nullptr) return missing_field(internal, "group_size");
    QD_TRY(decode_grouping({fields[kGroupBy], fields[kGroupSize], fields[kWithLookup]}, groups));
    return groups;
}

}  // namespace

Result<model::Query> decode_search(const JsonValue& value) {
    return decode_legacy(value, {"search_request", "struct SearchRequest", decode_search_stage});
}

Result<std::vector<model::Query>> decode_search_batch(const JsonValue& value) {
    return decode_searches<model::Query>(value, decode_search);
}

Result<model::GroupsQuery> decode_search_groups(const JsonValue& value) {
    return decode_legacy_groups(
        value, {"search_group_request", "struct SearchGroupsRequest", decode_search_stage});
}

Result<model::Query> decode_recommend(const JsonValue& value) {
    return decode_legacy(value,
                         {"recommend_request", "struct RecommendRequest", decode_recommend_stage});
}

Result<std::vector<model::Query>> decode_recommend_batch(const JsonValue& value) {
    return decode_searches<model::Query>(value, decode_recommend);
}

Result<model::GroupsQuery> decode_recommend_groups(const JsonValue& value) {
    return decode_legacy_groups(value, {"recommend_group_request", "struct RecommendGroupsRequest",
                                        decode_recommend_stage});
}

Result<model::Query> decode_discover(const JsonValue& value) {
    return decode_legacy(value,
                         {"discover_request", "struct DiscoverRequest", decode_discover_stage, {}});
}

Result<std::vector<model::Query>> decode_discover_batch(const JsonValue& value) {
    return decode_searches<model::Query>(value, decode_discover);
}

}  // namespace qdrantd::rest
