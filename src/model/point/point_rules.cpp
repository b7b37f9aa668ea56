// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/point/point_rules.hpp>

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/core.h>

namespace qdrantd::model {

std::optional<SparseVectorIssue> normalize_sparse(SparseVector& sparse) {
    auto& indices = sparse.indices;
    if (indices.size() != sparse.values.size())
        return SparseVectorIssue{"values",
                                 "Validation error: must be the same length as indices [{}]"};
    if (!std::is_sorted(indices.begin(), indices.end())) {
        std::vector<std::pair<std::uint32_t, float>> entries;
        entries.reserve(indices.size());
        for (std::size_t i = 0; i < indices.size(); ++i)
            entries.emplace_back(indices[i], sparse.values[i]);
        std::sort(entries.begin(), entries.end(),
                  [](const auto& a, const auto& b) { return a.first < b.first; });
        for (std::size_t i = 0; i < entries.size(); ++i)
            std::tie(indices[i], sparse.values[i]) = entries[i];
    }
    if (std::adjacent_find(indices.begin(), indices.end()) == indices.end()) return std::nullopt;
    return SparseVectorIssue{"indices", "Validation error: must be unique [{}]"};
}

std::string row_size_issue(std::size_t size) {
    if (size == 0) return "all vectors must be non-empty";
    return fmt::format("all vectors must have the same dimension, found vector with dimension {}",
                       size);
}

std::optional<std::string> multivector_size_issue(std::size_t values) {
    constexpr std::size_t kValuesLimit = 1'048'576;
    if (values < kValuesLimit) return std::nullopt;
    return fmt::format("total number of values must be less than {}, found {}", kValuesLimit,
                       values);
}

bool is_explainable(const UpdateOperation& operation) {
    const auto* removal = std::get_if<DeletePoints>(&operation);
    return removal != nullptr && std::holds_alternative<Filter>(removal->selector);
}

}  // namespace qdrantd::model
