// SPDX-License-Identifier: Apache-2.0
// Runs a query whose hits are grouped by a payload field.
// Thread safety: free function; the reply is called on any thread.
// Errors: those of queries.
#pragma once

#include "cluster/query/query_executor.hpp"

namespace qdrantd::cluster {

struct GroupsContext {
    QueryContext query;
    /// The collection of `with_lookup`. Its target is null if the request has no lookup.
    QueryContext lookup;
};

/// No group contains a point of `excluded_points`.
/// REQUIRES: the point ids in the query have been resolved to vectors.
void run_groups(const GroupsContext& context, model::GroupsQuery query,
                std::vector<model::PointKey> excluded_points,
                Reply<std::vector<model::PointGroup>> reply);

}  // namespace qdrantd::cluster
