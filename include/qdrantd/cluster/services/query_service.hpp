// SPDX-License-Identifier: Apache-2.0
// The facade for queries of all kinds: resolves what they refer to (ids, other collections,
// models), plans them, asks the collection and puts the answer together. Thread safety: all
// methods. Replies come exactly once, on any thread, and must not block. Errors: classes and texts
// of spec search.md §1.3; kTimeout past the deadline; kUnavailable when a queue is full.
#pragma once

#include <string>
#include <vector>

#include <qdrantd/cluster/services/point_service.hpp>
#include <qdrantd/model/query/query_tree.hpp>

namespace qdrantd::cluster {

class QueryService {
  public:
    virtual ~QueryService() = default;

    /// One list for each query, in their order. One that fails fails all.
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
