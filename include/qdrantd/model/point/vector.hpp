// SPDX-License-Identifier: Apache-2.0
// Vectors as they appear in requests and records. The unnamed vector has the name "".
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace qdrantd::model {

using DenseVector = std::vector<float>;

/// After validation, the indices are sorted and unique.
struct SparseVector {
    std::vector<std::uint32_t> indices;
    std::vector<float> values;
    bool operator==(const SparseVector&) const = default;
};

/// Rows of equal length, concatenated.
struct MultiVector {
    std::uint32_t dimension = 0;
    std::vector<float> values;
    bool operator==(const MultiVector&) const = default;
};

/// An input that a model turns into a vector before the request is processed further.
struct InferenceObject {
    enum class Kind : std::uint8_t { kText, kImage, kObject };
    Kind kind = Kind::kText;
    std::string model;
    std::string text;        // Set for kText.
    std::string input_json;  // The input as received: a JSON string, or any JSON value for kObject.
    std::string options_json;  // A JSON object, or empty if not given.
    bool operator==(const InferenceObject&) const = default;
};
/// Shared, because requests are copied. Never null.
using PendingVector = std::shared_ptr<const InferenceObject>;

/// Inference replaces every PendingVector before a request reaches a collection. The wire format
/// stores the variant index.
using VectorValue = std::variant<DenseVector, SparseVector, MultiVector, PendingVector>;

struct NamedVector {
    std::string name;
    VectorValue value;
    bool operator==(const NamedVector&) const = default;
};

/// The vectors of one point, with unique names. A point has few, so a list suffices.
using NamedVectors = std::vector<NamedVector>;

inline const VectorValue* find_vector(const NamedVectors& vectors, std::string_view name) {
    for (const auto& vector : vectors) {
        if (vector.name == name) return &vector.value;
    }
    return nullptr;
}

}  // namespace qdrantd::model
