// SPDX-License-Identifier: Apache-2.0
// What a query refers to instead of saying it: points whose vectors it means, and objects that
// models turn into vectors (spec search.md §2.1, §5). How to use: for_each_input() to collect and to
// replace them. Pure. Thread safety: free functions.
#pragma once

#include <functional>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/query/query_tree.hpp>

namespace qdrantd::query {

/// Calls `visit` for every vector of the stage and of its prefetches, with the stage that has it;
/// ends with its first error.
using InputVisitor = std::function<Status(const model::QueryStage&, model::VectorInput&)>;
Status for_each_input(model::QueryStage& stage, const InputVisitor& visit);

/// Leaves out examples that are still ids, as older endpoints do with points that lack the vector
/// (search.md §2.1). A pair goes with either side. The vector of a nearest search stays.
void drop_unresolved_ids(model::QueryStage& stage);

/// Calls `visit` for the stage and each of its prefetches; ends with its first error.
Status for_each_stage(const model::QueryStage& stage,
                  const std::function<Status(const model::QueryStage&)>& visit);

}  // namespace qdrantd::query
