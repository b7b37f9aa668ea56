// SPDX-License-Identifier: Apache-2.0
// The vectors that queries mean by the ids of points (spec search.md §2.1): reads each of them once
// for all queries of a request, in the collection that is searched or in another one. How to use:
// look_up_vectors(). Thread safety: free function; the reply comes on any thread. Errors: kNotFound
// for a collection, a point, or a point without the vector; those of reads.
#pragma once

#include <string>
#include <vector>

#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/services/point_service.hpp>
#include <qdrantd/model/point/point_key.hpp>
#include <qdrantd/model/query/query_tree.hpp>

namespace qdrantd::cluster {

/// The collection of that name for something that is looked up there. kForbidden where the caller
/// may not read it, whether it is there or not.
Result<CollectionRegistry::CollectionPtr> find_for_lookup(const CollectionRegistry& registry,
                                                const access::Caller& caller,
                                                const std::string& name);

struct ResolvedQueries {
    std::vector<model::Query> queries;  // without ids
    /// Of each query: points that it names and therefore does not find.
    std::vector<std::vector<model::PointKey>> excluded_points;
};

/// `name`: of the searched collection, as the request has it. REQUIRES: `context` has a deadline.
void look_up_vectors(const CollectionRegistry& registry, const std::string& name,
                     std::vector<model::Query> queries, const ReadContext& context,
                     Reply<ResolvedQueries> reply);

}  // namespace qdrantd::cluster
