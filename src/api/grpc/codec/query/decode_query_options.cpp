// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/codec/query/decode_query_options.hpp"

#include <cmath>

#include "api/grpc/handlers/contexts.hpp"

namespace qdrantd::grpc_api {

namespace {

template <typename T, typename Bounds>
Result<T> within_bounds(std::string_view name, T value, const Bounds& bounds) {
    if (const auto issue = model::validation_issue(value, bounds)) return invalid(name, *issue);
    return value;
}

Status decode_quantization_params(const qdrant::QuantizationSearchParams& quantization,
                                  model::SearchParams& params) {
    params.ignore_quantization = quantization.ignore();
    if (quantization.has_rescore()) params.rescore = quantization.rescore();
    if (!quantization.has_oversampling()) return {};
    QD_ASSIGN(params.oversampling,
              check_bounds("quantization.oversampling", quantization.oversampling(),
                           model::bounds::kOversampling));
    return {};
}

}  // namespace

Result<std::uint64_t> check_bounds(std::string_view name, std::uint64_t value,
                                   const model::CountBounds& bounds) {
    return within_bounds(name, value, bounds);
}

Result<double> check_bounds(std::string_view name, double value,
                            const model::NumberBounds& bounds) {
    return within_bounds(name, value, bounds);
}

Result<float> number(std::string_view name, float value) {
    if (std::isnan(value)) return invalid(name, "value NaN invalid, must be a number");
    return value;
}

Result<model::SearchParams> decode_params(const qdrant::SearchParams& params) {
    model::SearchParams decoded;
    decoded.exact = params.exact();
    decoded.indexed_only = params.indexed_only();
    if (params.has_hnsw_ef()) {
        QD_ASSIGN(decoded.hnsw_ef,
                  check_bounds("hnsw_ef", params.hnsw_ef(), model::bounds::kHnswEf));
    }
    if (params.has_quantization()) {
        QD_TRY(decode_quantization_params(params.quantization(), decoded));
    }
    // The value is only validated. Filtered search always uses ACORN expansion when few points
    // match.
    if (params.acorn().has_max_selectivity()) {
        QD_TRY(check_bounds("acorn.max_selectivity", params.acorn().max_selectivity(),
                            model::bounds::kAcornSelectivity));
    }
    if (params.idf().has_corpus()) {
        QD_ASSIGN(decoded.idf_corpus, in_field("idf.corpus", decode_filter(params.idf().corpus())));
    }
    return decoded;
}

Result<model::LookupFrom> decode_lookup_from(const qdrant::LookupLocation& location) {
    model::LookupFrom lookup;
    lookup.collection = location.collection_name();
    if (location.has_vector_name()) lookup.vector = location.vector_name();
    if (location.has_shard_key_selector()) {
        QD_ASSIGN(lookup.shard_key, decode_shard_keys(location.shard_key_selector()));
    }
    return lookup;
}

Result<model::GroupsQuery::Lookup> decode_with_lookup(const qdrant::WithLookup& lookup) {
    model::GroupsQuery::Lookup decoded;
    decoded.collection = lookup.collection();
    if (lookup.has_with_payload()) {
        QD_ASSIGN(decoded.with_payload, decode_payload_selector(lookup.with_payload()));
    }
    if (lookup.has_with_vectors()) {
        QD_ASSIGN(decoded.with_vector, decode_vector_selector(lookup.with_vectors()));
    }
    return decoded;
}

}  // namespace qdrantd::grpc_api
