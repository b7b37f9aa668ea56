// SPDX-License-Identifier: Apache-2.0
// The one vector that stands for several examples (spec search.md §2.2, `average_vector`): twice
// the mean of the positive ones minus the mean of the negative ones, or the positive mean alone.
// Multivectors are not averaged but joined, negative rows with their signs turned. Pure. Thread
// safety: free function. Errors: kBadInput for examples of different kinds or dimensions.
#pragma once

#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/point/vector.hpp>

namespace qdrantd::query {

/// REQUIRES: there are positive examples.
Result<model::VectorValue> average_target(const std::vector<model::VectorValue>& positive,
                                          const std::vector<model::VectorValue>& negative);

}  // namespace qdrantd::query
