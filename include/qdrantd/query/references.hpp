// SPDX-License-Identifier: Apache-2.0
// Traverses the inputs of a query, so that the caller can collect the indirect ones (point ids and
// inference objects) and replace them with vectors.
#pragma once

#include <functional>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/query/query_tree.hpp>

namespace qdrantd::query {

/// Calls `visit` for every input of the stage and its prefetches, together with the stage that
/// contains it. Stops at the first error.
using InputVisitor = std::function<Status(const model::QueryStage&, model::VectorInput&)>;
Status for_each_input(model::QueryStage& stage, const InputVisitor& visit);

/// Removes the examples that are still ids, as the legacy endpoints do for points that lack the
/// vector. A context pair is removed if either side is an id. The input of a nearest-neighbour
/// query is never removed.
void drop_unresolved_ids(model::QueryStage& stage);

/// Calls `visit` for the stage and, recursively, its prefetches. Stops at the first error.
Status for_each_stage(const model::QueryStage& stage,
                      const std::function<Status(const model::QueryStage&)>& visit);

}  // namespace qdrantd::query
