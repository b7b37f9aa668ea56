// SPDX-License-Identifier: Apache-2.0
#include <numeric>

#include <fmt/core.h>

#include "api/rest/codec/decode_common.hpp"

namespace qdrantd::rest {

using Kind = JsonValue::Kind;

namespace {

/// A stored multivector must have fewer floats than this in total.
constexpr std::size_t kMultiVectorFloatsMax = 1'048'576;

bool first_is_array(const JsonValue& array) {
    JsonValue element;
    return JsonArray(array).next(element) && element.is(Kind::kArray);
}

void sort_by_index(model::SparseVector& sparse) {
    if (std::is_sorted(sparse.indices.begin(), sparse.indices.end())) return;
    std::vector<std::size_t> order(sparse.indices.size());
    std::iota(order.begin(), order.end(), std::size_t{0});
    std::sort(order.begin(), order.end(),
              [&](auto a, auto b) { return sparse.indices[a] < sparse.indices[b]; });
    model::SparseVector sorted;
    sorted.indices.reserve(order.size());
    sorted.values.reserve(order.size());
    for (const auto at : order) {
        sorted.indices.push_back(sparse.indices[at]);
        sorted.values.push_back(sparse.values[at]);
    }
    sparse = std::move(sorted);
}

Result<model::VectorValue> decode_multi(const JsonValue& value) {
    model::MultiVector multi;
    std::optional<std::string> rejection;
    JsonValue row;
    for (JsonArray rows(value); rows.next(row);) {
        const auto before = multi.values.size();
        QD_TRY(row.append_floats(multi.values));
        const auto size = multi.values.size() - before;
        if (before == 0) multi.dimension = static_cast<std::uint32_t>(size);
        if (rejection || (size == multi.dimension && size != 0)) continue;
        rejection = size == 0 ? "all vectors must be non-empty"
                              : fmt::format(
                                    "all vectors must have the same dimension, found vector "
                                    "with dimension {}",
                                    size);
    }
    if (!rejection && multi.values.size() >= kMultiVectorFloatsMax) {
        rejection = fmt::format("total number of values must be less than {}, found {}",
                                kMultiVectorFloatsMax, multi.values.size());
    }
    if (rejection) value.issue(*rejection);
    return model::VectorValue(std::move(multi));
}

/// Detects an inference object. A vector is never a string, so a string in `model` cannot be a
/// named vector.
bool names_model(const JsonValue& object) {
    std::string_view key;
    JsonValue entry;
    for (JsonObject entries(object); entries.next(key, entry);) {
        if (key == "model" && entry.is(Kind::kString)) return true;
    }
    return false;
}

}  // namespace

Result<std::optional<model::PendingVector>> decode_inference(const JsonValue& value) {
    using Object = model::InferenceObject;
    using Pending = std::optional<model::PendingVector>;
    if (!value.is(Kind::kObject) || !names_model(value)) return Pending();
    constexpr std::array<Field, 5> kFields{
        {{"model"}, {"text"}, {"image"}, {"object"}, {"options"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "an inference object"));
    auto object = std::make_shared<Object>();
    const JsonValue* input = nullptr;
    if (fields[1] != nullptr && fields[1]->is(Kind::kString)) {
        object->kind = Object::Kind::kText;
        input = fields[1];
        QD_ASSIGN(object->text, decode_string(*input));
    } else if (fields.given(2) != nullptr) {
        object->kind = Object::Kind::kImage;
        input = fields.given(2);
    } else if (fields.given(3) != nullptr) {
        object->kind = Object::Kind::kObject;
        input = fields.given(3);
    } else {
        return Pending();
    }
    input->append_text(object->input_json);
    QD_ASSIGN(object->model, decode_string(*fields[0]));
    if (object->model.empty()) {
        fields[0]->issue("value \"\" invalid, must be at least 1 characters");
    }
    if (const auto* options = fields[4]; options != nullptr) {
        if (!options->is(Kind::kObject)) return options->wrong_type("a map");
        options->append_text(object->options_json);
    }
    return Pending(std::move(object));
}

Result<model::SparseVector> decode_sparse(const JsonValue& value) {
    QD_ASSIGN(const auto fields,
              read_fields(value, std::array<Field, 2>{{{"indices"}, {"values"}}}, "sparse vector"));
    if (fields[0] == nullptr) return missing_field(value, "indices");
    if (fields[1] == nullptr) return missing_field(value, "values");
    model::SparseVector sparse;
    QD_TRY(fields[0]->append_u32(sparse.indices));
    QD_TRY(fields[1]->append_floats(sparse.values));
    if (sparse.indices.size() != sparse.values.size()) {
        value.issue_at("values", "Validation error: must be the same length as indices [{}]");
        return sparse;
    }
    sort_by_index(sparse);
    if (std::adjacent_find(sparse.indices.begin(), sparse.indices.end()) != sparse.indices.end()) {
        value.issue_at("indices", "Validation error: must be unique [{}]");
    }
    return sparse;
}

Result<model::VectorValue> decode_dense_or_multivector(const JsonValue& value) {
    if (first_is_array(value)) return decode_multi(value);
    model::DenseVector dense;
    QD_TRY(value.append_floats(dense));
    return model::VectorValue(std::move(dense));
}

Result<model::VectorValue> decode_vector(const JsonValue& value) {
    if (value.is(Kind::kArray)) {
        QD_ASSIGN(auto rows, decode_dense_or_multivector(value));
        if (const auto* dense = std::get_if<model::DenseVector>(&rows); dense && dense->empty()) {
            value.issue("dense vector must not be empty");
        }
        return rows;
    }
    if (!value.is(Kind::kObject)) {
        return value.wrong_type("a list of numbers, a list of such lists, or a sparse vector");
    }
    QD_ASSIGN(auto pending, decode_inference(value));
    if (pending) return model::VectorValue(*std::move(pending));
    QD_ASSIGN(auto sparse, decode_sparse(value));
    return model::VectorValue(std::move(sparse));
}

void put_vector(model::NamedVectors& vectors, std::string_view name, model::VectorValue vector) {
    const auto same = std::find_if(vectors.begin(), vectors.end(),
                                   [&](const auto& other) { return other.name == name; });
    if (same != vectors.end()) {
        same->value = std::move(vector);
    } else {
        vectors.push_back({std::string(name), std::move(vector)});
    }
}

Result<model::NamedVectors> decode_point_vectors(const JsonValue& value) {
    model::NamedVectors vectors;
    if (value.is(Kind::kArray)) {
        QD_ASSIGN(auto unnamed, decode_vector(value));
        vectors.push_back({"", std::move(unnamed)});
        return vectors;
    }
    if (!value.is(Kind::kObject)) {
        return value.wrong_type("a vector, a list of vectors, or a map of named vectors");
    }
    QD_ASSIGN(auto pending, decode_inference(value));
    if (pending) {
        vectors.push_back({"", model::VectorValue(*std::move(pending))});
        return vectors;
    }
    std::string_view name;
    JsonValue entry;
    for (JsonObject entries(value, true); entries.next(name, entry);) {
        QD_ASSIGN(auto vector, decode_vector(entry));
        put_vector(vectors, name, std::move(vector));
    }
    return vectors;
}

}  // namespace qdrantd::rest
