// SPDX-License-Identifier: Apache-2.0
// Checks the strict mode limits on the length of individual stored vectors.
#include <fmt/core.h>

#include <qdrantd/model/config/strict_mode.hpp>

namespace qdrantd::model {

namespace {

Status check_length(const std::map<std::string, std::uint64_t>& limits, const std::string& name,
                    std::size_t length, std::string_view kind, std::string_view unit) {
    const auto limit = limits.find(name);
    if (limit == limits.end() || length <= limit->second) return {};
    return Error{ErrorCode::kBadRequest,
                 fmt::format("{} '{}' has a limit of {} {}, but {} were provided!", kind, name,
                             limit->second, unit, length)};
}

Status check_lengths(const StrictMode& limits, const auto& points) {
    for (const auto& point : points) {
        for (const NamedVector& vector : point.vectors) {
            if (const auto* multi = std::get_if<MultiVector>(&vector.value)) {
                const auto rows = multi->values.size() / std::max(multi->dimension, 1U);
                QD_TRY(check_length(limits.max_rows, vector.name, rows, "Multivector", "vectors"));
            } else if (const auto* sparse = std::get_if<SparseVector>(&vector.value)) {
                QD_TRY(check_length(limits.max_indices, vector.name, sparse->indices.size(),
                                    "Sparse vector", "indices"));
            }
        }
    }
    return {};
}

}  // namespace

Status check_vector_lengths(const StrictMode& limits, const UpdateOperation& operation) {
    if (const auto* upsert = std::get_if<UpsertPoints>(&operation))
        return check_lengths(limits, upsert->points);
    if (const auto* update = std::get_if<UpdateVectors>(&operation))
        return check_lengths(limits, update->points);
    return {};
}

}  // namespace qdrantd::model
