// SPDX-License-Identifier: Apache-2.0
// The service for all kinds of queries. It resolves their references (point ids, other collections,
// models), plans them, runs them on the collection and assembles the response.
// Thread safety: all methods. A reply is called exactly once, on any thread, and must not block.
// Errors: the same classes and texts as Qdrant's; kTimeout after the deadline; kUnavailable if a
// queue is full.
#pragma once

#include <string>
#include <vector>

#include <qdrantd/cluster/services/point_service.hpp>
#include <qdrantd/model/query/query_tree.hpp>

namespace qdrantd::cluster {

class QueryService {
  public:
    virtual ~QueryService() = default;

    /// Replies with one list per query, in order. If one query fails, the whole batch fails.
    virtual void query(const std::string& collection, std::vector<model::Query> queries,
                       ReadContext context,
                       Reply<std::vector<std::vector<model::ScoredPoint>>> reply) = 0;
    virtual void groups(const std::string& collection, model::GroupsQuery query,
                        ReadContext context, Reply<std::vector<model::PointGroup>> reply) = 0;
    virtual void matrix(const std::string& collection, model::MatrixRequest request,
                        ReadContext context, Reply<model::DistanceMatrix> reply) = 0;
    virtual void facet(const std::string& collection, model::FacetRequest request,
                       ReadContext context, Reply<std::vector<model::FacetHit>> reply) = 0;
};

}  // namespace qdrantd::cluster
