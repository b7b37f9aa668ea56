// SPDX-License-Identifier: Apache-2.0
// Implements PointService over the collections of this process.
// Thread safety: all methods.
// Ownership: borrows the registry, the inference client and the workers.
#pragma once

#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/services/point_service.hpp>

#include "cluster/requests/inference_client.hpp"
#include "cluster/requests/update_limiter.hpp"

namespace qdrantd::cluster {

class LocalPointService final : public PointService {
  public:
    /// `updates_max` limits the number of concurrent updates; 0 means no limit.
    LocalPointService(const CollectionRegistry& registry, InferenceClient& inference,
                      Executor& workers, Duration read_timeout, std::size_t updates_max = 0)
        : registry_(registry),
          inference_(inference),
          workers_(workers),
          read_timeout_(read_timeout),
          limiter_(updates_max == 0 ? nullptr : std::make_shared<UpdateLimiter>(updates_max)) {}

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

  private:
    /// The part of update() that follows inference.
    void apply(const std::string& collection, std::vector<model::UpdateOperation> operations,
               WriteContext context, Reply<std::vector<model::UpdateResult>> reply);
    [[nodiscard]] collection::ReadOptions options_of(const collection::Collection& target,
                                                     ReadContext context,
                                                     std::string_view stage) const;

    const CollectionRegistry& registry_;
    InferenceClient& inference_;
    Executor& workers_;
    const Duration read_timeout_;
    const std::shared_ptr<UpdateLimiter> limiter_;  // shared with replies; null: no limit
};

}  // namespace qdrantd::cluster
