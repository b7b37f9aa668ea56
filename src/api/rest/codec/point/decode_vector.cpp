// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/point/point_rules.hpp>

#include "api/rest/codec/decode_common.hpp"

namespace qdrantd::rest {

namespace {

Result<model::VectorValue> decode_multi(const JsonValue& value) {
    model::MultiVector multi;
    std::optional<std::string> rejection;
    for (const auto& row : value.elements()) {
        const auto before = multi.values.size();
        QD_TRY(row.append_floats(multi.values));
        const auto size = multi.values.size() - before;
        if (before == 0) multi.dimension = static_cast<std::uint32_t>(size);
        if (!rejection && (size != multi.dimension || size == 0))
            rejection = model::row_size_issue(size);
    }
    if (!rejection) rejection = model::multivector_size_issue(multi.values.size());
    if (rejection) value.issue(*rejection);
    return model::VectorValue(std::move(multi));
}

/// Detects an inference object. A vector is never a string, so a string in `model` cannot be a
/// named vector.
bool names_model(const JsonValue& object) {
    for (const auto& entry : object.members()) {
        if (entry.key() == "model" && entry.is(JsonKind::kString)) return true;
    }
    return false;
}

}  // namespace

Result<std::optional<model::PendingVector>> decode_inference(const JsonValue& value) {
    using Object = model::InferenceObject;
    using Pending = std::optional<model::PendingVector>;
    if (!names_model(value)) return Pending();
    JsonValue name;
    std::optional<JsonValue> text, image, other, options;
    QD_TRY(read_object(value, "an inference object",
                       {{"model", name},
                        {"text", text},
                        {"image", image, kOptionalKey},
                        {"object", other, kOptionalKey},
                        {"options", options}}));
    const bool is_text = text && text->is(JsonKind::kString);
    const auto& input = is_text ? text : image ? image : other;
    if (!input) return Pending();
    auto object = std::make_shared<Object>();
    object->kind = is_text ? Object::Kind::kText
                   : image ? Object::Kind::kImage
                           : Object::Kind::kObject;
    if (is_text) object->text = *text->string();
    object->input_json = input->text();
    QD_TRY(read_value(name, object->model));
    if (object->model.empty()) name.issue("value \"\" invalid, must be at least 1 characters");
    if (options) {
        if (!options->is(JsonKind::kObject)) return options->wrong_type("a map");
        object->options_json = options->text();
    }
    return Pending(std::move(object));
}

Result<model::SparseVector> decode_sparse(const JsonValue& value) {
    JsonValue indices, values;
    QD_TRY(read_object(value, "sparse vector",
                       {{"indices", indices, kRequired}, {"values", values, kRequired}}));
    model::SparseVector sparse;
    QD_TRY(indices.append_u32(sparse.indices));
    QD_TRY(values.append_floats(sparse.values));
    if (const auto issue = model::normalize_sparse(sparse))
        value.issue_at(issue->field, issue->detail);
    return sparse;
}

Result<model::VectorValue> decode_dense_or_multivector(const JsonValue& value) {
    if (const auto rows = value.elements(); !rows.empty() && rows->is(JsonKind::kArray))
        return decode_multi(value);
    model::DenseVector dense;
    QD_TRY(value.append_floats(dense));
    return model::VectorValue(std::move(dense));
}

Result<model::VectorValue> decode_vector(const JsonValue& value) {
    if (value.is(JsonKind::kArray)) {
        QD_ASSIGN(auto rows, decode_dense_or_multivector(value));
        if (const auto* dense = std::get_if<model::DenseVector>(&rows); dense && dense->empty()) {
            value.issue("dense vector must not be empty");
        }
        return rows;
    }
    if (!value.is(JsonKind::kObject)) {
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
    if (value.is(JsonKind::kArray)) {
        QD_ASSIGN(auto unnamed, decode_vector(value));
        vectors.push_back({"", std::move(unnamed)});
        return vectors;
    }
    if (!value.is(JsonKind::kObject)) {
        return value.wrong_type("a vector, a list of vectors, or a map of named vectors");
    }
    QD_ASSIGN(auto pending, decode_inference(value));
    if (pending) {
        vectors.push_back({"", model::VectorValue(*std::move(pending))});
        return vectors;
    }
    for (const auto& entry : value.map_entries()) {
        QD_ASSIGN(auto vector, decode_vector(entry));
        put_vector(vectors, entry.key(), std::move(vector));
    }
    return vectors;
}

}  // namespace qdrantd::rest
