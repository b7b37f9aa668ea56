// SPDX-License-Identifier: Apache-2.0
// Resolves the point ids in queries to vectors. Each vector is read once for all queries of a
// request, from the searched collection or from another one.
// Thread safety: free functions; the reply is called on any thread.
// Errors: kNotFound for a missing collection, point or vector; those of reads.
#pragma once

#include <string>
#include <vector>

#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/services/point_service.hpp>
#include <qdrantd/model/point/point_key.hpp>
#include <qdrantd/model/query/query_tree.hpp>

namespace qdrantd::cluster {

/// Returns the collection that a lookup refers to. Fails with kForbidden if the caller may not read
/// it, whether or not it exists.
Result<CollectionRegistry::CollectionPtr> find_for_lookup(const CollectionRegistry& registry,
                                                          const access::Caller& caller,
                                                          const std::string& name);

struct ResolvedQueries {
    std::vector<model::Query> queries;  // with vectors in place of point ids
    /// For each query, the points that it uses as examples and must not return.
    std::vector<std::vector<model::PointKey>> excluded_points;
};

/// `name` is the searched collection as the request names it.
/// REQUIRES: `context` has a deadline.
void look_up_vectors(const CollectionRegistry& registry, const std::string& name,
                     std::vector<model::Query> queries, const ReadContext& context,
                     Reply<ResolvedQueries> reply);

}  // namespace qdrantd::cluster
