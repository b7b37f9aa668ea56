// SPDX-License-Identifier: Apache-2.0
// What the bodies of all families share: ids, paths, selectors, optional fields.
// Thread safety: free functions. Errors: kFormat texts of json_value.hpp; values out of range go
// into the issues of the document; kUnsupported names what this build does not serve.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/filter/filter.hpp>
#include <qdrantd/model/json/json_path.hpp>
#include <qdrantd/model/point/payload.hpp>
#include <qdrantd/model/point/point_id.hpp>
#include <qdrantd/model/query/query.hpp>
#include <qdrantd/model/query/query_rules.hpp>
#include <qdrantd/model/point/shard_key.hpp>
#include <qdrantd/model/point/vector.hpp>

#include "api/rest/json/json_value.hpp"

namespace qdrantd::rest {

Result<model::PointId> decode_point_id(const JsonValue& value);
Result<std::vector<model::PointId>> decode_point_ids(const JsonValue& value);
Result<model::JsonPath> decode_path(const JsonValue& value);
Result<std::vector<model::JsonPath>> decode_paths(const JsonValue& value);
Result<model::Payload> decode_payload(const JsonValue& value);
Result<model::PayloadSelector> decode_payload_selector(const JsonValue& value);
Result<model::VectorSelector> decode_vector_selector(const JsonValue& value);
Result<std::string> decode_string(const JsonValue& value);
/// `{"lon", "lat"}` in degrees, within their ranges.
Result<model::GeoPoint> decode_geo_point(const JsonValue& value);

/// The place of a word among those that are allowed.
Result<std::size_t> decode_enum(const JsonValue& value, std::span<const std::string_view> words);

/// An optional field: nothing for an absent or null one.
Result<std::optional<bool>> optional_bool(const JsonValue* value);
Result<std::optional<std::uint64_t>> optional_u64(const JsonValue* value);
Result<std::optional<double>> optional_number(const JsonValue* value);
/// Notes `value V invalid, must be N or larger` below the minimum.
Result<std::optional<std::uint64_t>> optional_u64_at_least(const JsonValue* value, std::uint64_t least);

/// Notes `value V invalid, …` outside of the bounds.
Result<std::optional<std::uint64_t>> optional_within(const JsonValue* value,
                                                     const model::CountBounds& bounds);
Result<std::optional<double>> optional_within(const JsonValue* value,
                                              const model::NumberBounds& bounds);
/// A word of a request and what it stands for.
template <typename T>
struct EnumName {
    std::string_view name;
    T value;
};
/// `unknown variant `x`, expected one of …`.
Error unknown_variant(const JsonValue& value, std::string_view word,
                   std::span<const std::string_view> known);
template <typename T, std::size_t N>
Result<T> decode_enum(const JsonValue& value, const std::array<EnumName<T>, N>& words) {
    QD_ASSIGN(const auto text, value.string());
    std::array<std::string_view, N> known;
    for (std::size_t i = 0; i < N; ++i) {
        if (words[i].name == text) return words[i].value;
        known[i] = words[i].name;
    }
    return unknown_variant(value, text, known);
}
template <typename T, std::size_t N>
Result<std::optional<T>> optional_enum(const JsonValue* value,
                                       const std::array<EnumName<T>, N>& words) {
    if (value == nullptr) return std::optional<T>();
    QD_ASSIGN(const auto found, decode_enum(*value, words));
    return std::optional<T>(found);
}

Error missing_field(const JsonValue& object, std::string_view name);
Error unsupported(std::string_view what);
Result<model::ShardKey> decode_shard_key(const JsonValue& value);
/// A key, a list of keys, or `{"target", "fallback"}`; null is none.
Result<model::ShardKeySelector> optional_shard_keys(const JsonValue* value);
/// `shard_key` of a body that is one request, of each of its `searches`, of each of its
/// Whether a request wants to know what it costs (`explain`, ours).
Result<bool> is_explain_requested(const JsonValue& root);

/// `operations`. REQUIRES: the body was decoded as such.
Result<std::vector<model::ShardKeySelector>> shard_keys_of_request(const JsonValue& root);
Result<std::vector<model::ShardKeySelector>> shard_keys_of_searches(const JsonValue& root);
Result<std::vector<model::ShardKeySelector>> shard_keys_of_operations(const JsonValue& root);

/// `"vector"` of a point to store: dense, multi, named, to be made by a model (spec data.md §3.2).
Result<model::NamedVectors> decode_point_vectors(const JsonValue& value);
/// Of a name that is given twice the last one counts, as everywhere in JSON.
void put_vector(model::NamedVectors& vectors, std::string_view name, model::VectorValue vector);
/// One vector of a point: dense list, sparse object, list of rows or inference object.
Result<model::VectorValue> decode_vector(const JsonValue& value);
/// `{"indices", "values"}`, sorted by index.
Result<model::SparseVector> decode_sparse(const JsonValue& value);
/// Dense list or list of rows. REQUIRES: an array.
Result<model::VectorValue> decode_dense_or_multivector(const JsonValue& value);
/// `{"text"|"image"|"object", "model", "options"?}`; nothing for all else.
Result<std::optional<model::PendingVector>> decode_inference(const JsonValue& value);

}  // namespace qdrantd::rest
