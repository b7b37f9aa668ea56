// SPDX-License-Identifier: Apache-2.0
// What the bodies of all calls for queries have in common (spec search.md §1.2, §1.5, §6.1).
// Thread safety: free functions. Errors: as decode_common.hpp. A null pointer is a field that was
// not given.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/model/query/query_tree.hpp>

#include "api/rest/codec/decode_common.hpp"

namespace qdrantd::rest {

Result<model::SearchParams> decode_params(const JsonValue* value);
Result<std::optional<float>> decode_threshold(const JsonValue* value);
Result<std::optional<model::LookupFrom>> decode_lookup_from(const JsonValue* value);
/// Of `object`, in which it may have another name; the default where it was not given.
Result<std::uint64_t> decode_limit(const JsonValue& object, const JsonValue* value);

/// What of the points an answer shows.
Status decode_selectors(const JsonValue* with_payload, const JsonValue* with_vector,
                        model::Query& query);

/// Fields of calls that group their points.
struct GroupFields {
    const JsonValue* group_by;
    const JsonValue* group_size;
    const JsonValue* with_lookup;
};
/// Into all but the query itself. REQUIRES: `group_by` is not null.
Status decode_grouping(const GroupFields& fields, model::GroupsQuery& query);

/// Each of the `searches` of a batch.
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
