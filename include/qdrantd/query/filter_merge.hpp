// SPDX-License-Identifier: Apache-2.0
// Combines the filter of a query stage with those of all enclosing stages.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include <qdrantd/model/filter/filter.hpp>

namespace qdrantd::query {

/// The filters of the enclosing stages. They are shared, because any number of prefetches may
/// inherit a large one.
using OuterFilters = std::vector<std::shared_ptr<const model::Filter>>;

/// Returns a filter that matches the points that `own` and every outer filter match. Each outer
/// filter is nested intact, because joining two `should` lists would accept a point that only one
/// of the filters accepts.
std::optional<model::Filter> merge_filters(const OuterFilters& outer,
                                           std::optional<model::Filter> own);

}  // namespace qdrantd::query
