// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/query/decode_query.hpp"

#include "api/rest/codec/query/decode_filter.hpp"
#include "api/rest/codec/query/decode_query_input.hpp"
#include "api/rest/codec/query/decode_query_options.hpp"

namespace qdrantd::rest {

namespace {

/// A stage that is being decoded, and the number of prefetches that its request may still have.
struct StageTarget {
    model::QueryStage& stage;
    model::SearchCountBudget& budget;
};

Status read_prefetches(const JsonValue& value, StageTarget& target);

/// Decodes the fields that requests and prefetches share. The depth limit of the JSON document
/// bounds the recursion.
Status read_stage(const JsonValue& value, std::string_view what, StageTarget target) {
    auto& stage = target.stage;
    return read_object(value, what,
                       {{"prefetch", target, read_prefetches},
                        {"query", stage.query, decode_query_input},
                        {"using", stage.using_vector},
                        {"filter", stage.filter, decode_filter},
                        {"params", stage.params, read_search_params},
                        {"score_threshold", stage.score_threshold},
                        {"limit", stage.limit, model::bounds::kLimit},
                        {"lookup_from", stage.lookup_from, decode_lookup_from}});
}

/// Accepts a single prefetch or a list.
Status read_prefetches(const JsonValue& value, StageTarget& target) {
    constexpr std::string_view kWhat = "struct Prefetch";
    const bool list = value.is(JsonKind::kArray);
    const auto count = list ? value.size() : 1;
    if (const auto taken = target.budget.take(count); !taken.ok())
        return value.fail(taken.error().message);
    auto& stages = target.stage.prefetch;
    if (!list) return read_stage(value, kWhat, {stages.emplace_back(), target.budget});
    stages.reserve(count);
    for (const auto& element : value.elements())
        QD_TRY(read_stage(element, kWhat, {stages.emplace_back(), target.budget}));
    return {};
}

Status read_query(const JsonValue& value, model::Query& query, model::SearchCountBudget& budget) {
    constexpr std::string_view kWhat = "struct QueryRequest";
    const auto request = value.with_path_segment("internal");
    QD_TRY(read_stage(request, kWhat, {query.root, budget}));
    QD_TRY(model::check_prefetch_depth(query.root));
    return read_object(
        request, kWhat,
        {{"offset", query.offset},
         {"with_payload", query.with_payload, decode_payload_selector},
         {{"with_vector", "with_vectors"}, query.with_vector, decode_vector_selector}});
}

}  // namespace

Result<model::Query> decode_query(const JsonValue& value) {
    model::SearchCountBudget budget;
    model::Query query;
    QD_TRY(read_query(value, query, budget));
    return query;
}

Result<std::vector<model::Query>> decode_query_batch(const JsonValue& value) {
    QD_ASSIGN(const auto searches, searches_of(value));
    model::SearchCountBudget budget;
    std::vector<model::Query> queries;
    queries.reserve(searches.size());
    for (const auto& search : searches.elements())
        QD_TRY(read_query(search, queries.emplace_back(), budget));
    return queries;
}

Result<model::GroupsQuery> decode_query_groups(const JsonValue& value) {
    constexpr std::string_view kWhat = "struct QueryGroupsRequest";
    const auto request = value.with_path_segment("search_group_request");
    model::SearchCountBudget budget;
    model::GroupsQuery groups;
    auto& query = groups.query;
    QD_TRY(read_stage(request, kWhat, {query.root, budget}));
    QD_TRY(model::check_prefetch_depth(query.root));
    QD_TRY(read_object(request, kWhat,
                       {{"with_payload", query.with_payload, decode_payload_selector},
                        {"with_vector", query.with_vector, decode_vector_selector}}));
    QD_TRY(read_grouping(request, kOptional, groups));
    return groups;
}

}  // namespace qdrantd::rest
