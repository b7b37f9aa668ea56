// SPDX-License-Identifier: Apache-2.0
// The rules for the points in a request that all API front ends share. A decoder reports an issue
// with the path of the offending field.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include <qdrantd/model/point/update.hpp>

namespace qdrantd::model {

struct SparseVectorIssue {
    std::string_view field;  // `indices` or `values`
    std::string_view detail;
};

/// Sorts the vector by index, and returns an issue if its lengths differ or an index repeats.
std::optional<SparseVectorIssue> normalize_sparse(SparseVector& sparse);

/// Describes a row of a multivector that is empty, or whose size differs from that of the first.
std::string row_size_issue(std::size_t size);
/// Returns an issue if a multivector has too many values in total.
std::optional<std::string> multivector_size_issue(std::size_t values);

/// Only a deletion by filter can explain how its points were selected.
[[nodiscard]] bool is_explainable(const UpdateOperation& operation);

}  // namespace qdrantd::model
