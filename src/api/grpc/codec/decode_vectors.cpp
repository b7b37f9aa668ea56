// SPDX-License-Identifier: Apache-2.0
// Decodes vectors in both wire formats. Current clients send one message type per kind of vector.
// Older clients send flat `data`, with `indices` for a sparse vector and `vectors_count` for a
// multivector.
#include <algorithm>
#include <limits>

#include <fmt/core.h>

#include <qdrantd/model/point/point_rules.hpp>

#include "api/grpc/codec/codec.hpp"
#include "api/grpc/codec/decode_errors.hpp"

namespace qdrantd::grpc_api {

namespace {

using Floats = google::protobuf::RepeatedField<float>;
using Indices = google::protobuf::RepeatedField<std::uint32_t>;

Result<model::VectorValue> dense_of(const Floats& data) {
    if (data.empty()) return invalid("vector", "dense vector must not be empty");
    return model::VectorValue(model::DenseVector(data.begin(), data.end()));
}

Result<model::SparseVector> sparse_of(const Indices& indices, const Floats& values) {
    model::SparseVector sparse{{indices.begin(), indices.end()}, {values.begin(), values.end()}};
    if (const auto issue = model::normalize_sparse(sparse))
        return invalid(fmt::format("vector.{}", issue->field), issue->detail);
    return sparse;
}

Error dimension_mismatch(std::size_t size) {
    return invalid("vector", model::row_size_issue(size));
}

Status check_multivector_size(std::size_t count) {
    if (const auto issue = model::multivector_size_issue(count)) return invalid("vector", *issue);
    return {};
}

Result<model::MultiVector> multivector_of(const Floats& data, std::uint32_t count) {
    const auto floats = static_cast<std::size_t>(data.size());
    if (count == 0 || floats < count) return dimension_mismatch(0);
    if (floats % count != 0) {
        return invalid("vector",
                       fmt::format("{} values cannot be split into {} vectors of equal dimension",
                                   floats, count));
    }
    QD_TRY(check_multivector_size(floats));
    return model::MultiVector{static_cast<std::uint32_t>(floats / count),
                              {data.begin(), data.end()}};
}

Result<model::VectorValue> flat_vector(const qdrant::Vector& vector) {
    if (vector.has_indices()) {
        QD_ASSIGN(auto sparse, sparse_of(vector.indices().data(), vector.data()));
        return model::VectorValue(std::move(sparse));
    }
    if (!vector.has_vectors_count()) return dense_of(vector.data());
    QD_ASSIGN(auto rows, multivector_of(vector.data(), vector.vectors_count()));
    return model::VectorValue(std::move(rows));
}

using InferenceKind = model::InferenceObject::Kind;

/// `input` is the model's input, which is stored as JSON.
template <typename Message>
Result<std::shared_ptr<model::InferenceObject>> inference_of(InferenceKind kind,
                                                             const Message& message,
                                                             const qdrant::Value& input) {
    auto object = std::make_shared<model::InferenceObject>();
    object->kind = kind;
    object->model = message.model();
    if (object->model.empty()) {
        return invalid("model", "value \"\" invalid, must be at least 1 characters");
    }
    QD_ASSIGN(object->input_json, to_json(input));
    if (!message.options().empty()) {
        QD_ASSIGN(object->options_json, to_json(message.options()));
    }
    return object;
}

template <typename Message>
Result<model::VectorValue> pending_vector(const Message& message) {
    QD_ASSIGN(auto pending, decode_inference(message));
    return model::VectorValue(std::move(pending));
}

}  // namespace

Result<model::SparseVector> decode_sparse(const qdrant::SparseVector& vector) {
    return sparse_of(vector.indices(), vector.values());
}

Result<model::MultiVector> decode_multivector(const qdrant::MultiDenseVector& rows) {
    if (rows.vectors().empty()) return invalid("vector", "multivector must not be empty");
    const auto dimension = static_cast<std::size_t>(rows.vectors(0).data_size());
    std::size_t floats = 0;
    for (const auto& row : rows.vectors()) {
        const auto size = static_cast<std::size_t>(row.data_size());
        if (size == 0 || size != dimension) return dimension_mismatch(size);
        floats += size;
    }
    QD_TRY(check_multivector_size(floats));
    model::MultiVector multi;
    multi.dimension = static_cast<std::uint32_t>(dimension);
    multi.values.reserve(floats);
    for (const auto& row : rows.vectors())
        multi.values.insert(multi.values.end(), row.data().begin(), row.data().end());
    return multi;
}

Result<model::PendingVector> decode_inference(const qdrant::Document& document) {
    qdrant::Value text;
    text.set_string_value(document.text());
    QD_ASSIGN(auto object, inference_of(InferenceKind::kText, document, text));
    object->text = document.text();
    return model::PendingVector(std::move(object));
}

Result<model::PendingVector> decode_inference(const qdrant::Image& image) {
    if (!image.has_image()) return malformed("Empty image value is not allowed");
    QD_ASSIGN(auto object, inference_of(InferenceKind::kImage, image, image.image()));
    return model::PendingVector(std::move(object));
}

Result<model::PendingVector> decode_inference(const qdrant::InferenceObject& object) {
    if (!object.has_object()) return malformed("Empty object value is not allowed");
    QD_ASSIGN(auto decoded, inference_of(InferenceKind::kObject, object, object.object()));
    return model::PendingVector(std::move(decoded));
}

Result<model::VectorValue> decode_vector(const qdrant::Vector& vector) {
    switch (vector.vector_case()) {
        case qdrant::Vector::kDense:
            return dense_of(vector.dense().data());
        case qdrant::Vector::kSparse: {
            QD_ASSIGN(auto sparse, decode_sparse(vector.sparse()));
            return model::VectorValue(std::move(sparse));
        }
        case qdrant::Vector::kMultiDense: {
            QD_ASSIGN(auto rows, decode_multivector(vector.multi_dense()));
            return model::VectorValue(std::move(rows));
        }
        case qdrant::Vector::kDocument:
            return pending_vector(vector.document());
        case qdrant::Vector::kImage:
            return pending_vector(vector.image());
        case qdrant::Vector::kObject:
            return pending_vector(vector.object());
        case qdrant::Vector::VECTOR_NOT_SET:
            break;
    }
    return flat_vector(vector);
}

Result<model::NamedVectors> decode_vectors(const qdrant::Vectors& vectors) {
    model::NamedVectors decoded;
    const auto add = [&](const std::string& name, const qdrant::Vector& vector) -> Status {
        QD_ASSIGN(auto value, decode_vector(vector));
        if (name.empty() && std::holds_alternative<model::SparseVector>(value)) {
            return malformed("Sparse vector must be named");
        }
        decoded.push_back({name, std::move(value)});
        return {};
    };
    switch (vectors.vectors_options_case()) {
        case qdrant::Vectors::kVector:
            QD_TRY(add("", vectors.vector()));
            return decoded;
        case qdrant::Vectors::kVectors:
            for (const auto& [name, vector] : vectors.vectors().vectors())
                QD_TRY(add(name, vector));
            // Protobuf maps are unordered.
            std::sort(decoded.begin(), decoded.end(),
                      [](const auto& a, const auto& b) { return a.name < b.name; });
            return decoded;
        case qdrant::Vectors::VECTORS_OPTIONS_NOT_SET:
            break;
    }
    return malformed("Expected some vectors");
}

}  // namespace qdrantd::grpc_api
