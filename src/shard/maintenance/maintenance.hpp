// SPDX-License-Identifier: Apache-2.0
// The background work of one shard. It owns the task groups and the components that run on them,
// and starts each component when another has made work for it.
// Usage: report every change of the shard, and call stop() once the writer has stopped.
// Thread safety: all methods are thread-safe.
// Ownership: borrows the shard and the executors. Nothing runs after stop().
#pragma once

#include <memory>

#include "shard/maintenance/checkpoint.hpp"
#include "shard/maintenance/digester.hpp"
#include "shard/maintenance/field_index_builder.hpp"
#include "shard/maintenance/index_loader.hpp"
#include "shard/maintenance/indexer.hpp"
#include "shard/maintenance/purger.hpp"
#include "shard/maintenance/vacuum.hpp"
#include "shard/write/visibility_waiters.hpp"

namespace qdrantd::shard {

class Maintenance {
  public:
    Maintenance(ShardHost& shard, const ShardOptions& options);

    /// `indexed` lists the payload indexes with which the data was opened.
    void opened(const std::shared_ptr<ShardData>& data, const FieldIndexBuilder::Fields& indexed);
    void failed(const Error& failure);
    void on_applied();
    /// Starts indexing that no write triggers: a retry, or the rebuild of a corrupt disk index.
    void resume_indexing() { indexer_.wake(); }
    /// Call these two before and after the segment gets a new configuration.
    void configure(const model::CollectionConfig& config);
    void reconfigured();
    /// Releases all current and future waiters for visibility or index loading.
    void release_waiters();
    void stop();

    [[nodiscard]] bool idle() const;
    [[nodiscard]] bool optimizing() const;
    [[nodiscard]] const OptimizationLog& optimizations() const { return optimizations_; }
    [[nodiscard]] TaskGroup& background() const { return *background_; }
    /// For short tasks that must not wait behind indexing.
    [[nodiscard]] TaskGroup& checkpoints() const { return *checkpoints_; }
    [[nodiscard]] const std::shared_ptr<VisibilityWaiters>& visibility_waiters() const {
        return visibility_waiters_;
    }
    [[nodiscard]] IndexLoader& loader() { return loader_; }
    [[nodiscard]] FieldIndexBuilder& field_indexes() { return field_indexes_; }
    [[nodiscard]] Purger& purger() { return purger_; }
    [[nodiscard]] Digester& digester() { return digester_; }
    /// A digester that also verifies the files.
    [[nodiscard]] Digester& scrubber() { return scrubber_; }

  private:
    void load_vectors_later(std::weak_ptr<ShardData> opened, Duration pause);
    void vacuumed();

    ShardHost& shard_;
    const std::shared_ptr<TaskGroup> background_;
    const std::shared_ptr<TaskGroup> checkpoints_;
    const std::shared_ptr<TaskGroup> scrubbing_;
    const std::shared_ptr<TaskGroup> loading_;  // on the writers' pool, because reads wait for it
    const std::shared_ptr<VisibilityWaiters> visibility_waiters_;
    OptimizationLog optimizations_;
    Vacuum vacuum_;
    Checkpointer checkpointer_;
    Indexer indexer_;
    IndexLoader loader_;
    FieldIndexBuilder field_indexes_;
    Purger purger_;
    Digester digester_;
    Digester scrubber_;
};

}  // namespace qdrantd::shard
