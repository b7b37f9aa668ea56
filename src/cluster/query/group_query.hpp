// SPDX-License-Identifier: Apache-2.0
// Runs a query whose hits are grouped by a payload field (spec search.md §6.1). How to use:
// run_groups(). Thread safety: free function; the reply comes on any thread. Errors: those of
// queries.
#pragma once

#include "cluster/query/query_executor.hpp"

namespace qdrantd::cluster {

struct GroupsContext {
    QueryContext query;
    /// Where records are that belong to the groups; its target is null where none are asked for.
    QueryContext lookup;
};

/// REQUIRES: ids in the query were looked up; no group contains a point of `excluded_points`.
void run_groups(const GroupsContext& place, model::GroupsQuery query,
                std::vector<model::PointKey> excluded_points, Reply<std::vector<model::PointGroup>> reply);

}  // namespace qdrantd::cluster
