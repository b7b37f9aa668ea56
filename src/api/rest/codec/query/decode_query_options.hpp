// SPDX-License-Identifier: Apache-2.0
// Decodes the options that all query bodies share. A null pointer stands for an absent field.
// Thread safety: all functions are stateless.
// Errors: as in decode_common.hpp.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/model/query/query_tree.hpp>

#include "api/rest/codec/decode_common.hpp"

namespace qdrantd::rest {

Result<model::SearchParams> decode_params(const JsonValue* value);
Result<std::optional<float>> decode_threshold(const JsonValue* value);
Result<std::optional<model::LookupFrom>> decode_lookup_from(const JsonValue* value);
/// Decodes the limit of `object`, which may appear under an alias. Returns the default if it is
/// absent.
Result<std::uint64_t> decode_limit(const JsonValue& object, const JsonValue* value);

/// Decodes the payload and vector selectors.
Status decode_selectors(const JsonValue* with_payload, const JsonValue* with_vector,
                        model::Query& query);

/// The fields of requests that group their results.
struct GroupFields {
    const JsonValue* group_by;
    const JsonValue* group_size;
    const JsonValue* with_lookup;
};
/// Fills every field of `query` except the inner query. REQUIRES: `group_by` is not null.
Status decode_grouping(const GroupFields& fields, model::GroupsQuery& query);

/// Decodes every element of the `searches` of a batch.
template <typename T, typename Decode>
Result<std::vector<T>> decode_searches(const JsonValue& value, Decode&& decode) {
    QD_ASSIGN(const auto fields,
              read_fields(value, std::array<Field, 1>{{{"searches"}}}, "a batch of searches"));
    if (fields[0] == nullptr) return missing_field(value, "searches");
    if (!fields[0]->is(JsonValue::Kind::kArray)) return fields[0]->wrong_type("a list of searches");
    if (const auto bounded = model::SearchCountBudget().take(fields[0]->size()); !bounded.ok()) {
        return fields[0]->fail(bounded.error().message);
    }
    std::vector<T> searches;
    searches.reserve(fields[0]->size());
    JsonValue element;
    for (JsonArray array(*fields[0]); array.next(element);) {
        QD_ASSIGN(auto search, decode(element));
        searches.push_back(std::move(search));
    }
    return searches;
}

}  // namespace qdrantd::rest
