// SPDX-License-Identifier: Apache-2.0
// QueryService over the collections of this process. Thread safety: all methods. Ownership: borrows
// its parts.
#pragma once

#include <qdrantd/cluster/services/query_service.hpp>

#include "cluster/requests/inference_client.hpp"
#include "cluster/query/query_lookups.hpp"
#include "cluster/query/query_executor.hpp"

namespace qdrantd::cluster {

class LocalQueryService final : public QueryService {
  public:
    struct Dependencies {
        const CollectionRegistry* registry = nullptr;
        Executor* workers = nullptr;  // for what takes time and asks no shard
        InferenceClient* inference = nullptr;
        Duration read_timeout{};  // where the request says none
    };
    explicit LocalQueryService(const Dependencies& parts) : deps_(parts) {}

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
    /// The collection, once strict mode allows the request there; the context then has a deadline.
    template <typename T>
    Result<CollectionRegistry::CollectionPtr> admit(const std::string& name, const T& request,
                                          ReadContext& context) const;
    [[nodiscard]] QueryContext place(const CollectionRegistry::CollectionPtr& target,
                                   const ReadContext& context) const;
    /// Makes queries ready to be planned: no vector is missing.
    void prepare(const std::string& name, std::vector<model::Query> queries,
                 const ReadContext& context, Reply<ResolvedQueries> reply) const;

    const Dependencies deps_;
};

}  // namespace qdrantd::cluster
