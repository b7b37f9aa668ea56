// SPDX-License-Identifier: Apache-2.0
// The point and query services of a cluster peer: every request passes the MetadataFence before a
// name is resolved. A read is also validated when it finishes, because resharding does not wait
// for the reads of a peer that lost its lease; such a read runs again with the new routes.
// Thread safety: all methods. Ownership: borrows the dependencies.
// Errors: those of the fence and of the wrapped services.
#pragma once

#include <memory>

#include <qdrantd/cluster/replicas/failover/replica_control_loop.hpp>
#include <qdrantd/cluster/replicas/protocol/lease_client.hpp>
#include <qdrantd/cluster/routing/metadata_fence.hpp>
#include <qdrantd/cluster/services/point_service.hpp>
#include <qdrantd/cluster/services/query_service.hpp>

#include "cluster/catalog/reconciler.hpp"

namespace qdrantd::cluster {

class FencedServices final : public PointService, public QueryService {
  public:
    struct Dependencies {
        PointService* points = nullptr;
        QueryService* queries = nullptr;
        MetadataFence* fence = nullptr;
        const LeaseClient* lease = nullptr;
        const Reconciler* reconciler = nullptr;
        Duration read_timeout{};  // for reads without a deadline
    };
    /// `executor` resumes the requests that waited at the fence.
    FencedServices(PointService& points, QueryService& queries, ReplicaControlLoop& control_loop,
                   const LeaseClient& lease, const Reconciler& reconciler, consensus::MetaLog& log,
                   Executor& executor, Duration read_timeout);

    PointService& points() { return *this; }
    QueryService& queries() { return *this; }
    MetadataFence& fence() { return *fence_; }

    void update(const std::string& collection, std::vector<model::UpdateOperation> operations,
                WriteContext context, Reply<std::vector<model::UpdateResult>> reply) override;
    void retrieve(const std::string& collection, model::RetrieveRequest request,
                  ReadContext context, Reply<std::vector<model::Record>> reply) override;
    void scroll(const std::string& collection, model::ScrollRequest request, ReadContext context,
                Reply<model::ScrollPage> reply) override;
    void count(const std::string& collection, model::CountRequest request, ReadContext context,
               Reply<std::uint64_t> reply) override;
    void clean_up(const std::string& collection, ShardId shard, WriteContext context,
                  Reply<model::UpdateResult> reply) override;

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
    const std::shared_ptr<MetadataFence> fence_;
    const Dependencies deps_;
};

}  // namespace qdrantd::cluster
