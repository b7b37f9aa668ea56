// SPDX-License-Identifier: Apache-2.0
// Computes the query vector of the `average_vector` recommendation strategy: twice the mean of the
// positive examples minus the mean of the negative ones, or just the positive mean if there are no
// negative examples. Multivectors are concatenated instead, with negative examples negated.
//
// Errors: kBadInput if the examples differ in kind or dimension.
#pragma once

#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/point/vector.hpp>

namespace qdrantd::query {

/// REQUIRES: `positive` is not empty.
Result<model::VectorValue> average_target(const std::vector<model::VectorValue>& positive,
                                          const std::vector<model::VectorValue>& negative);

}  // namespace qdrantd::query
