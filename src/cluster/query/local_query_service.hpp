// SPDX-License-Identifier: Apache-2.0
// Implements QueryService over the collections of this process.
// Thread safety: all methods.
// Ownership: borrows the dependencies.
#pragma once

#include <qdrantd/cluster/services/query_service.hpp>

#include "cluster/query/query_executor.hpp"
#include "cluster/query/query_lookups.hpp"
#include "cluster/requests/inference_client.hpp"

namespace qdrantd::cluster {

class LocalQueryService final : public QueryService {
  public:
    struct Dependencies {
        const CollectionRegistry* registry = nullptr;
        Executor* workers = nullptr;  // runs CPU-heavy steps that involve no shard
        InferenceClient* inference = nullptr;
        Duration read_timeout{};  // for requests without a timeout
    };
    explicit LocalQueryService(const Dependencies& deps) : deps_(deps) {}

    void query(const std::string& collection, std::vector<model::Query> queries,
               ReadContext context,
               Reply<std::vector<std::vector<model::ScoredPoint>>> reply) override;
    void groups(const std::string& collection, model::GroupsQuery query, ReadContext context,
                Reply<std::vector<model::PointGroup>> reply) override;
    void matrix(const std::string& collection, model::MatrixRequest request, ReadContext context,
                Reply<model::DistanceMatrix> reply) override;
    void facet(const std::string& collection, model::FacetRequest request, ReadContext context,
               Reply<std::vector<model::FacetHit>> reply) override;

  private:
    /// Returns the collection if strict mode allows the request, and gives `context` a deadline.
    template <typename T>
    Result<CollectionRegistry::CollectionPtr> admit(const std::string& name, const T& request,
                                                    ReadContext& context) const;
    [[nodiscard]] QueryContext query_context_of(const CollectionRegistry::CollectionPtr& target,
                                                const ReadContext& context) const;
    /// Resolves inference objects and point ids to vectors, so that the queries can be planned.
    void prepare(const std::string& name, std::vector<model::Query> queries,
                 const ReadContext& context, Reply<ResolvedQueries> reply) const;

    const Dependencies deps_;
};

}  // namespace qdrantd::cluster
