// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/query/decode_query.hpp"

#include "api/rest/codec/query/decode_filter.hpp"
#include "api/rest/codec/query/decode_query_input.hpp"
#include "api/rest/codec/query/decode_query_options.hpp"

namespace qdrantd::rest {

using Kind = JsonValue::Kind;

namespace {

/// The fields that requests and prefetches share.
struct StageFields {
    const JsonValue* prefetch;
    const JsonValue* query;
    const JsonValue* using_vector;
    const JsonValue* filter;
    const JsonValue* params;
    const JsonValue* score_threshold;
    const JsonValue* limit;
    const JsonValue* lookup_from;
};

Status decode_stage(const JsonValue& object, const StageFields& fields, model::QueryStage& stage,
                    model::SearchCountBudget& budget);

Status decode_prefetch(const JsonValue& value, model::QueryStage& stage,
                       model::SearchCountBudget& budget) {
    constexpr std::array<Field, 8> kFields{{{"prefetch"},
                                            {"query"},
                                            {"using"},
                                            {"filter"},
                                            {"params"},
                                            {"score_threshold"},
                                            {"limit"},
                                            {"lookup_from"}}};
    QD_ASSIGN(const auto f, read_fields(value, kFields, "struct Prefetch"));
    return decode_stage(value, {f[0], f[1], f[2], f[3], f[4], f[5], f[6], f[7]}, stage, budget);
}

/// Accepts a single prefetch or a list.
Status decode_prefetches(const JsonValue& value, std::vector<model::QueryStage>& stages,
                         model::SearchCountBudget& budget) {
    const bool list = value.is(Kind::kArray);
    const auto count = list ? value.size() : 1;
    if (const auto taken = budget.take(count); !taken.ok()) {
        return value.fail(taken.error().message);
    }
    if (!list) return decode_prefetch(value, stages.emplace_back(), budget);
    stages.reserve(count);
    JsonValue element;
    for (JsonArray array(value); array.next(element);)
        QD_TRY(decode_prefetch(element, stages.emplace_back(), budget));
    return {};
}

/// The depth limit of the JSON document bounds the recursion.
// NOLINTNEXTLINE(misc-no-recursion)
Status decode_stage(const JsonValue& object, const StageFields& fields, model::QueryStage& stage,
                    model::SearchCountBudget& budget) {
    if (fields.prefetch != nullptr) {
        QD_TRY(decode_prefetches(*fields.prefetch, stage.prefetch, budget));
    }
    if (fields.query != nullptr) {
        QD_ASSIGN(stage.query, decode_query_input(*fields.query));
    }
    if (fields.using_vector != nullptr) {
        QD_ASSIGN(stage.using_vector, decode_string(*fields.using_vector));
    }
    QD_ASSIGN(stage.filter, optional_filter(fields.filter));
    QD_ASSIGN(stage.params, decode_params(fields.params));
    QD_ASSIGN(stage.score_threshold, decode_threshold(fields.score_threshold));
    QD_ASSIGN(stage.limit, decode_limit(object, fields.limit));
    QD_ASSIGN(stage.lookup_from, decode_lookup_from(fields.lookup_from));
    return {};
}

Result<model::Query> decode_request(const JsonValue& value, model::SearchCountBudget& budget) {
    constexpr std::array<Field, 12> kFields{{{"prefetch"},
                                             {"query"},
                                             {"using"},
                                             {"filter"},
                                             {"params"},
                                             {"score_threshold"},
                                             {"limit"},
                                             {"lookup_from"},
                                             {"offset"},
                                             {"with_payload"},
                                             {"with_vector", "with_vectors"},
                                             {"shard_key"}}};
    const auto internal = value.with_path_segment("internal");
    QD_ASSIGN(const auto f, read_fields(internal, kFields, "struct QueryRequest"));
    model::Query query;
    QD_TRY(decode_stage(internal, {f[0], f[1], f[2], f[3], f[4], f[5], f[6], f[7]}, query.root,
                        budget));
    QD_TRY(model::check_prefetch_depth(query.root));
    QD_ASSIGN(const auto offset, optional_u64(f[8]));
    query.offset = offset.value_or(0);
    QD_TRY(decode_selectors(f[9], f[10], query));
    return query;
}

}  // namespace

Result<model::Query> decode_query(const JsonValue& value) {
    model::SearchCountBudget budget;
    return decode_request(value, budget);
}

Result<std::vector<model::Query>> decode_query_batch(const JsonValue& value) {
    model::SearchCountBudget budget;
    return decode_searches<model::Query>(
        value, [&budget](const JsonValue& search) { return decode_request(search, budget); });
}

Result<model::GroupsQuery> decode_query_groups(const JsonValue& value) {
    constexpr std::array<Field, 14> kFields{{{"prefetch"},
                                             {"query"},
                                             {"using"},
                                             {"filter"},
                                             {"params"},
                                             {"score_threshold"},
                                             {"limit"},
                                             {"lookup_from"},
                                             {"with_payload"},
                                             {"with_vector"},
                                             {"group_by"},
                                             {"group_size"},
                                             {"with_lookup"},
                                             {"shard_key"}}};
    const auto internal = value.with_path_segment("search_group_request");
    QD_ASSIGN(const auto f, read_fields(internal, kFields, "struct QueryGroupsRequest"));
    if (f[10] == nullptr) return missing_field(value, "group_by");
    model::GroupsQuery groups;
    auto& query = groups.query;
    model::SearchCountBudget budget;
    QD_TRY(decode_stage(internal, {f[0], f[1], f[2], f[3], f[4], f[5], f[6], f[7]}, query.root,
                        budget));
    QD_TRY(model::check_prefetch_depth(query.root));
    QD_TRY(decode_selectors(f[8], f[9], query));
    QD_TRY(decode_grouping({f[10], f[11], f[12]}, groups));
    return groups;
}

}  // namespace qdrantd::rest
