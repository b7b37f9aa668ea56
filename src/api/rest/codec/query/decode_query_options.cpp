// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/query/decode_query_options.hpp"

#include "api/rest/codec/query/decode_filter.hpp"

namespace qdrantd::rest {

using Kind = JsonValue::Kind;

namespace {

Status decode_quantization(const JsonValue* value, model::SearchParams& params) {
    if (value == nullptr) return {};
    constexpr std::array<Field, 3> kFields{{{"ignore"}, {"rescore"}, {"oversampling"}}};
    QD_ASSIGN(const auto fields, read_fields(*value, kFields, "struct QuantizationSearchParams"));
    QD_ASSIGN(const auto ignore, optional_bool(fields[0]));
    params.ignore_quantization = ignore.value_or(false);
    QD_ASSIGN(params.rescore, optional_bool(fields[1]));
    QD_ASSIGN(params.oversampling, optional_within(fields[2], model::bounds::kOversampling));
    return {};
}

/// The values are only validated. Filtered search always uses ACORN expansion when few points
/// match.
Status check_acorn(const JsonValue* value) {
    if (value == nullptr) return {};
    constexpr std::array<Field, 2> kFields{{{"enable"}, {"max_selectivity"}}};
    QD_ASSIGN(const auto fields, read_fields(*value, kFields, "struct AcornSearchParams"));
    QD_TRY(optional_bool(fields[0]));
    QD_TRY(optional_within(fields[1], model::bounds::kAcornSelectivity));
    return {};
}

/// Accepts `"global"` or `{"corpus": filter}`.
Result<std::optional<model::Filter>> decode_idf(const JsonValue* value) {
    if (value == nullptr) return std::optional<model::Filter>();
    if (value->is(Kind::kString)) {
        constexpr std::array<std::string_view, 1> kScopes{"global"};
        QD_TRY(decode_enum(*value, kScopes));
        return std::optional<model::Filter>();
    }
    QD_ASSIGN(const auto fields, read_fields(*value, std::array<Field, 1>{{{"corpus"}}},
                                             "`global`, or an object with `corpus`"));
    if (fields[0] == nullptr) return missing_field(*value, "corpus");
    return optional_filter(fields[0]);
}

/// Accepts a collection name, or an object that adds selectors.
Result<model::GroupsQuery::Lookup> decode_with_lookup(const JsonValue& value) {
    model::GroupsQuery::Lookup lookup;
    if (value.is(Kind::kString)) {
        QD_ASSIGN(lookup.collection, decode_string(value));
        return lookup;
    }
    constexpr std::array<Field, 3> kFields{
        {{"collection"}, {"with_payload"}, {"with_vectors", "with_vector"}}};
    QD_ASSIGN(const auto fields,
              read_fields(value, kFields, "the name of a collection, or struct WithLookup"));
    if (fields[0] == nullptr) return missing_field(value, "collection");
    QD_ASSIGN(lookup.collection, decode_string(*fields[0]));
    if (fields[1] != nullptr) {
        QD_ASSIGN(lookup.with_payload, decode_payload_selector(*fields[1]));
    }
    if (fields[2] != nullptr) {
        QD_ASSIGN(lookup.with_vector, decode_vector_selector(*fields[2]));
    }
    return lookup;
}

}  // namespace

Result<model::SearchParams> decode_params(const JsonValue* value) {
    model::SearchParams params;
    if (value == nullptr) return params;
    constexpr std::array<Field, 6> kFields{
        {{"hnsw_ef"}, {"exact"}, {"quantization"}, {"indexed_only"}, {"acorn"}, {"idf"}}};
    QD_ASSIGN(const auto fields, read_fields(*value, kFields, "struct SearchParams"));
    QD_ASSIGN(params.hnsw_ef, optional_within(fields[0], model::bounds::kHnswEf));
    QD_ASSIGN(const auto exact, optional_bool(fields[1]));
    QD_TRY(decode_quantization(fields[2], params));
    QD_ASSIGN(const auto indexed_only, optional_bool(fields[3]));
    QD_TRY(check_acorn(fields[4]));
    QD_ASSIGN(params.idf_corpus, decode_idf(fields[5]));
    params.exact = exact.value_or(false);
    params.indexed_only = indexed_only.value_or(false);
    return params;
}

Result<std::optional<float>> decode_threshold(const JsonValue* value) {
    QD_ASSIGN(const auto threshold, optional_number(value));
    if (!threshold) return std::optional<float>();
    return std::optional<float>(static_cast<float>(*threshold));
}

Result<std::optional<model::LookupFrom>> decode_lookup_from(const JsonValue* value) {
    if (value == nullptr) return std::optional<model::LookupFrom>();
    constexpr std::array<Field, 3> kFields{{{"collection"}, {"vector"}, {"shard_key"}}};
    QD_ASSIGN(const auto fields, read_fields(*value, kFields, "struct LookupLocation"));
    if (fields[0] == nullptr) return missing_field(*value, "collection");
    model::LookupFrom lookup;
    QD_ASSIGN(lookup.collection, decode_string(*fields[0]));
    if (fields[1] != nullptr) {
        QD_ASSIGN(lookup.vector, decode_string(*fields[1]));
    }
    QD_ASSIGN(lookup.shard_key, optional_shard_keys(fields[2]));
    return std::optional<model::LookupFrom>(std::move(lookup));
}

Result<std::uint64_t> decode_limit(const JsonValue& object, const JsonValue* value) {
    QD_ASSIGN(const auto limit, optional_u64(value));
    if (!limit) return model::QueryStage().limit;
    // The issue names `limit` even if the client used an alias.
    if (const auto issue = model::validation_issue(*limit, model::bounds::kLimit)) {
        object.issue_at("limit", *issue);
    }
    return *limit;
}

Status decode_selectors(const JsonValue* with_payload, const JsonValue* with_vector,
                        model::Query& query) {
    if (with_payload != nullptr) {
        QD_ASSIGN(query.with_payload, decode_payload_selector(*with_payload));
    }
    if (with_vector != nullptr) {
        QD_ASSIGN(query.with_vector, decode_vector_selector(*with_vector));
    }
    return {};
}

Status decode_grouping(const GroupFields& fields, model::GroupsQuery& query) {
    QD_ASSIGN(query.group_by, decode_path(*fields.group_by));
    QD_ASSIGN(const auto size, optional_within(fields.group_size, model::bounds::kGroupSize));
    query.group_size = size.value_or(query.group_size);
    if (fields.with_lookup != nullptr) {
        QD_ASSIGN(query.lookup, decode_with_lookup(*fields.with_lookup));
    }
    return {};
}

}  // namespace qdrantd::rest
