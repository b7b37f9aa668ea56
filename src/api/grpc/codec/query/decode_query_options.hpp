// SPDX-License-Identifier: Apache-2.0
// Decodes the options that all query messages share. A field name has the same meaning in every
// message.
// Errors: as in codec.hpp. Field paths are relative to the message that is being decoded.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include <fmt/core.h>

#include <qdrantd/model/query/query_rules.hpp>

#include "api/grpc/codec/codec.hpp"
#include "api/grpc/codec/decode_errors.hpp"

namespace qdrantd::grpc_api {

/// Returns `decoded`, with `name` prepended to the field path of its error.
template <typename T>
Result<T> in_field(std::string_view name, Result<T> decoded) {
    if (decoded.ok()) return decoded;
    return with_parent_field(name, std::move(decoded).error());
}
template <typename T>
Result<T> in_field(std::string_view name, int index, Result<T> decoded) {
    if (decoded.ok()) return decoded;
    return with_parent_field(fmt::format("{}[{}]", name, index), std::move(decoded).error());
}

/// Returns the value, or a validation error if it is out of bounds.
Result<std::uint64_t> check_bounds(std::string_view name, std::uint64_t value,
                                   const model::CountBounds& bounds);
Result<double> check_bounds(std::string_view name, double value, const model::NumberBounds& bounds);
/// Returns the value, or a validation error for NaN, which has no order and cannot occur in JSON.
Result<float> number(std::string_view name, float value);

Result<model::SearchParams> decode_params(const qdrant::SearchParams& params);
Result<model::LookupFrom> decode_lookup_from(const qdrant::LookupLocation& location);
Result<model::GroupsQuery::Lookup> decode_with_lookup(const qdrant::WithLookup& lookup);

/// Decodes a stage except for its query, prefetches and limit.
template <typename Message>
Status decode_stage_options(const Message& message, model::QueryStage& stage) {
    if (message.has_filter()) {
        QD_ASSIGN(stage.filter, in_field("filter", decode_filter(message.filter())));
    }
    if (message.has_params()) {
        QD_ASSIGN(stage.params, in_field("params", decode_params(message.params())));
    }
    if constexpr (requires { message.has_using_(); }) stage.using_vector = message.using_();
    if constexpr (requires { message.has_score_threshold(); }) {
        if (message.has_score_threshold()) {
            QD_ASSIGN(stage.score_threshold, number("score_threshold", message.score_threshold()));
        }
    }
    if constexpr (requires { message.has_lookup_from(); }) {
        if (message.has_lookup_from()) {
            QD_ASSIGN(stage.lookup_from, decode_lookup_from(message.lookup_from()));
        }
    }
    return {};
}

/// Decodes the offset and the payload and vector selectors.
template <typename Message>
Status decode_result_options(const Message& message, model::Query& query) {
    if constexpr (requires { message.has_offset(); }) query.offset = message.offset();
    if (message.has_with_payload()) {
        QD_ASSIGN(query.with_payload, decode_payload_selector(message.with_payload()));
    }
    if (message.has_with_vectors()) {
        QD_ASSIGN(query.with_vector, decode_vector_selector(message.with_vectors()));
    }
    return {};
}

/// Fills every field of `groups` except the query.
template <typename Message>
Status decode_grouping(const Message& message, model::GroupsQuery& groups) {
    QD_ASSIGN(groups.group_by, decode_path(message.group_by()));
    bool given = true;
    if constexpr (requires { message.has_group_size(); }) given = message.has_group_size();
    if (given) {
        QD_ASSIGN(groups.group_size,
                  check_bounds("group_size", message.group_size(), model::bounds::kGroupSize));
    }
    if (message.has_with_lookup()) {
        QD_ASSIGN(groups.lookup, decode_with_lookup(message.with_lookup()));
    }
    return {};
}

/// Decodes every search of a batch. `name` is the repeated field, for use in error paths.
template <typename Search, typename Decode>
Result<std::vector<model::Query>> decode_searches(
    std::string_view name, const google::protobuf::RepeatedPtrField<Search>& searches,
    Decode&& decode) {
    QD_TRY(model::SearchCountBudget().take(static_cast<std::size_t>(searches.size())));
    std::vector<model::Query> queries;
    queries.reserve(static_cast<std::size_t>(searches.size()));
    for (int i = 0; i < searches.size(); ++i) {
        QD_ASSIGN(auto query, in_field(name, i, decode(searches[i])));
        queries.push_back(std::move(query));
    }
    return queries;
}

}  // namespace qdrantd::grpc_api
