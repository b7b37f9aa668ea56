// SPDX-License-Identifier: Apache-2.0
// Validates the vectors of points and queries against the collection's configuration.
#include <qdrantd/model/validate.hpp>

#include <algorithm>
#include <cmath>

#include <fmt/core.h>

namespace qdrantd::model {

namespace {

/// The maximum number of values in all rows of one multivector.
constexpr std::size_t kMultiVectorValuesMax = (1U << 20U) - 1;

Error wrong_input(std::string message) { return Error{ErrorCode::kBadInput, std::move(message)}; }

Error unknown_vector(std::string_view name) {
    return wrong_input(fmt::format("Not existing vector name error: {}", name));
}
Error sparse_mismatch() {
    return wrong_input("Conversion between sparse and regular vectors failed");
}
Error multi_mismatch() {
    return wrong_input("Conversion between multi and regular vectors failed");
}

/// Identifies the vector that is being checked, for error messages.
struct VectorRef {
    std::string_view name;
    const PointId* point = nullptr;  // Null if the vector does not belong to a point.

    [[nodiscard]] std::string for_name() const {
        return name.empty() ? std::string() : fmt::format(" for vector '{}'", name);
    }
    [[nodiscard]] Status check_dimension(std::size_t expected, std::size_t actual) const {
        if (expected == actual) return {};
        return wrong_input(fmt::format("Vector dimension error: expected dim: {}, got {}{}",
                                       expected, actual, for_name()));
    }
    [[nodiscard]] Status check_finite(const std::vector<float>& values) const {
        const auto finite = [](float value) { return std::isfinite(value); };
        if (std::all_of(values.begin(), values.end(), finite)) return {};
        return wrong_input(
            fmt::format("Vector contains a value that is not finite{}{}", for_name(),
                        point == nullptr ? "" : fmt::format(" (point {})", point->to_string())));
    }
};

Error unresolved_inference() {
    return {ErrorCode::kInternal,
            "InferenceService URL not configured - please provide valid address in config"};
}

struct CheckDense {
    const VectorParams& params;
    VectorRef ref;

    Status operator()(const DenseVector& vector) const {
        QD_TRY(ref.check_dimension(params.size, vector.size()));
        return ref.check_finite(vector);
    }
    Status operator()(const MultiVector& vector) const {
        QD_TRY(ref.check_dimension(params.size, vector.dimension));
        if (!params.multivector) return multi_mismatch();
        const auto value_count = vector.values.size();
        if (value_count == 0 || value_count % vector.dimension != 0) {
            return wrong_input(
                fmt::format("A multivector must consist of complete vectors of dimension {}{}",
                            params.size, ref.for_name()));
        }
        if (value_count > kMultiVectorValuesMax) {
            return wrong_input(fmt::format("A multivector has {} values, but the limit is {}{}",
                                           value_count, kMultiVectorValuesMax, ref.for_name()));
        }
        return ref.check_finite(vector.values);
    }
    Status operator()(const SparseVector& /*vector*/) const { return sparse_mismatch(); }
    Status operator()(const PendingVector& /*vector*/) const { return unresolved_inference(); }
};

struct CheckSparse {
    VectorRef ref;

    Status operator()(const SparseVector& vector) const {
        const auto& indices = vector.indices;
        if (indices.size() != vector.values.size()) {
            return wrong_input(fmt::format("A sparse vector has {} indices but {} values{}",
                                           indices.size(), vector.values.size(), ref.for_name()));
        }
        if (std::adjacent_find(indices.begin(), indices.end(), std::greater_equal<>()) !=
            indices.end()) {
            return wrong_input(fmt::format("Indices of a sparse vector are not unique and sorted{}",
                                           ref.for_name()));
        }
        return ref.check_finite(vector.values);
    }
    Status operator()(const DenseVector& /*vector*/) const { return sparse_mismatch(); }
    Status operator()(const MultiVector& /*vector*/) const { return multi_mismatch(); }
    Status operator()(const PendingVector& /*vector*/) const { return unresolved_inference(); }
};

Status check_value(const CollectionParams& params, const VectorValue& value, const VectorRef& ref) {
    const auto name = std::string(ref.name);
    const auto dense = params.vectors.by_name.find(name);
    if (dense != params.vectors.by_name.end())
        return std::visit(CheckDense{dense->second, ref}, value);
    if (params.sparse_vectors.contains(name)) return std::visit(CheckSparse{ref}, value);
    return unknown_vector(name);
}

Status check_points(const CollectionParams& params, const auto& points) {
    if (points.empty()) return Error{ErrorCode::kBadRequest, "Empty update request"};
    for (const auto& point : points) {
        for (const auto& vector : point.vectors)
            QD_TRY(check_value(params, vector.value, {vector.name, &point.id}));
    }
    return {};
}

Status check_selector_not_empty(const PointSelector& selector) {
    if (const auto* ids = std::get_if<std::vector<PointId>>(&selector); ids && ids->empty()) {
        return Error{ErrorCode::kBadRequest, "Empty update request"};
    }
    return {};
}

struct CheckUpdate {
    const CollectionParams& params;

    Status operator()(const UpsertPoints& upsert) const {
        return check_points(params, upsert.points);
    }
    Status operator()(const UpdateVectors& update) const {
        return check_points(params, update.points);
    }
    Status operator()(const DeleteVectors& removal) const {
        if (removal.ids && removal.ids->empty())
            return Error{ErrorCode::kBadRequest, "Empty update request"};
        return check_names(params, removal.names);
    }
    Status operator()(const auto& operation) const {
        return check_selector_not_empty(operation.selector);
    }

    static Status check_names(const CollectionParams& params,
                              const std::vector<std::string>& names) {
        for (const auto& name : names) {
            if (!params.has_vector(name)) return unknown_vector(name);
        }
        return {};
    }
};

/// Checks the vectors that a ranking compares with.
struct CheckRanking {
    const CollectionParams& params;
    const std::string& name;

    Status operator()(const ExampleScore& score) const {
        QD_TRY(check_all(score.positive));
        return check_all(score.negative);
    }
    Status operator()(const ContextScore& score) const {
        if (score.target) QD_TRY(check_one(*score.target));
        for (const auto& pair : score.pairs) {
            QD_TRY(check_one(pair.positive));
            QD_TRY(check_one(pair.negative));
        }
        return {};
    }
    Status operator()(const FeedbackScore& score) const {
        QD_TRY(check_one(score.target));
        for (const auto& item : score.items)
            QD_TRY(check_one(item.example));
        return {};
    }
    // The remaining rankings have no vectors.
    Status operator()(const std::monostate& /*none*/) const { return {}; }
    Status operator()(const TextScore& /*score*/) const { return {}; }
    Status operator()(const OrderBy& /*order*/) const { return {}; }
    Status operator()(const SampleOrder& /*order*/) const { return {}; }

  private:
    [[nodiscard]] Status check_one(const VectorValue& value) const {
        return check_value(params, value, {name});
    }
    [[nodiscard]] Status check_all(const std::vector<VectorValue>& values) const {
        for (const auto& value : values)
            QD_TRY(check_one(value));
        return {};
    }
};

}  // namespace

Status validate_vector(const CollectionParams& params, std::string_view name,
                       const VectorValue& value) {
    return check_value(params, value, {name});
}

Status validate_vectors(const CollectionParams& params, const NamedVectors& vectors) {
    for (const auto& vector : vectors)
        QD_TRY(check_value(params, vector.value, {vector.name}));
    return {};
}

Status validate_update(const CollectionParams& params, const UpdateOperation& operation) {
    return std::visit(CheckUpdate{params}, operation);
}

Status validate_query(const CollectionParams& params, const QueryRequest& request) {
    QD_TRY(validate_vector_selector(params, request.with_vector));
    const bool ranked = !std::holds_alternative<std::monostate>(request.ranking);
    if (!request.nearest && !ranked && request.score_threshold) {
        return Error{
            ErrorCode::kBadRequest,
            "A query is needed to use the score_threshold. Can't have score_threshold without "
            "defining a query."};
    }
    QD_TRY(std::visit(CheckRanking{params, request.using_vector}, request.ranking));
    if (!request.nearest) return {};
    if (!params.has_vector(request.using_vector)) return unknown_vector(request.using_vector);
    if (const auto* value = std::get_if<VectorValue>(&request.nearest->target))
        return check_value(params, *value, {request.using_vector});
    return {};
}

Status validate_vector_selector(const CollectionParams& params, const VectorSelector& selector) {
    return CheckUpdate::check_names(params, selector.names);
}

void normalize(std::span<float> vector) {
    float sum = 0;
    for (const float value : vector)
        sum += value * value;
    // Unit vectors stay as they are, so that normalizing twice changes nothing.
    if (std::abs(sum - 1.0F) <= 1.0e-6F) return;
    if (sum >= 1.1920929e-7F && std::isfinite(sum)) {
        const float norm = std::sqrt(sum);
        for (float& value : vector)
            value /= norm;
        return;
    }
    // The squares of very short or very long vectors underflow or overflow in a float.
    double wide_sum = 0;
    for (const float value : vector)
        wide_sum += static_cast<double>(value) * static_cast<double>(value);
    if (wide_sum == 0 || !std::isfinite(wide_sum)) return;
    const double norm = std::sqrt(wide_sum);
    for (float& value : vector)
        value = static_cast<float>(static_cast<double>(value) / norm);
}

}  // namespace qdrantd::model
