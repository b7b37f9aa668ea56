// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/query/decode_query_options.hpp"

#include "api/rest/codec/query/decode_filter.hpp"

namespace qdrantd::rest {

namespace {

Status read_quantization_params(const JsonValue& value, model::SearchParams& params) {
    return read_object(value, "struct QuantizationSearchParams",
                       {{"ignore", params.ignore_quantization},
                        {"rescore", params.rescore},
                        {"oversampling", params.oversampling, model::bounds::kOversampling}});
}

/// The values are only validated. Filtered search always uses ACORN expansion when few points
/// match.
Status check_acorn(const JsonValue& value, model::SearchParams& /*params*/) {
    bool enable = false;
    double selectivity = 0;
    return read_object(
        value, "struct AcornSearchParams",
        {{"enable", enable}, {"max_selectivity", selectivity, model::bounds::kAcornSelectivity}});
}

/// Accepts `"global"` or `{"corpus": filter}`.
Status read_idf(const JsonValue& value, model::SearchParams& params) {
    static constexpr EnumName kScopeNames[]{{"global", true}};
    if (value.is(JsonKind::kString)) {
        QD_TRY(decode_enum(value, kScopeNames));
        return {};
    }
    return read_object(value, "`global`, or an object with `corpus`",
                       {{"corpus", params.idf_corpus, decode_filter, kRequired}});
}

/// Accepts a collection name, or an object that adds selectors.
Result<model::GroupsQuery::Lookup> decode_with_lookup(const JsonValue& value) {
    model::GroupsQuery::Lookup lookup;
    QD_TRY(
        value.is(JsonKind::kString)
            ? read_value(value, lookup.collection)
            : read_object(
                  value, "the name of a collection, or struct WithLookup",
                  {{"collection", lookup.collection, kRequired},
                   {"with_payload", lookup.with_payload, decode_payload_selector},
                   {{"with_vectors", "with_vector"}, lookup.with_vector, decode_vector_selector}}));
    return lookup;
}

}  // namespace

Status read_search_params(const JsonValue& value, model::SearchParams& params) {
    return read_object(value, "struct SearchParams",
                       {{"hnsw_ef", params.hnsw_ef, model::bounds::kHnswEf},
                        {"exact", params.exact},
                        {"quantization", params, read_quantization_params},
                        {"indexed_only", params.indexed_only},
                        {"acorn", params, check_acorn},
                        {"idf", params, read_idf}});
}

Result<model::LookupFrom> decode_lookup_from(const JsonValue& value) {
    model::LookupFrom lookup;
    QD_TRY(read_object(value, "struct LookupLocation",
                       {{"collection", lookup.collection, kRequired},
                        {"vector", lookup.vector},
                        {"shard_key", lookup.shard_key, decode_shard_keys}}));
    return lookup;
}

Status read_grouping(const JsonValue& request, model::Presence group_size,
                     model::GroupsQuery& groups) {
    return read_object(request, "a request",
                       {{"group_by", groups.group_by, kRequired},
                        {"group_size", groups.group_size, model::bounds::kGroupSize, group_size},
                        {"with_lookup", groups.lookup, decode_with_lookup}});
}

Result<JsonValue> searches_of(const JsonValue& batch) {
    JsonValue searches;
    QD_TRY(read_object(batch, "a batch of searches", {{"searches", searches, kRequired}}));
    if (!searches.is(JsonKind::kArray)) return searches.wrong_type("a list of searches");
    const auto bounded = model::SearchCountBudget().take(searches.size());
    if (!bounded.ok()) return searches.fail(bounded.error().message);
    return searches;
}

}  // namespace qdrantd::rest
