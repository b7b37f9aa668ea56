// SPDX-License-Identifier: Apache-2.0
// The interface of the single writer of a shard (standalone_writer.hpp, replicated_writer.hpp).
// Usage: install() the open shard. Only the update queue's strand calls commit().
// Thread safety: install() and set_params() are thread-safe.
// Errors: go to the waiters. A disk failure is reported to on_failure once, and nothing is written
// until the next install().
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "shard/shard_data.hpp"
#include "shard/write/resolver.hpp"
#include "shard/write/update_queue.hpp"

namespace qdrantd::shard {

struct WriterHooks {
    /// Called after each batch has been applied and published.
    std::function<void()> on_applied;
    /// The store can no longer be trusted, so the shard must be reopened or failed.
    std::function<void(const Error&)> on_failure;
    /// A log record that another replica needs is corrupt. The writer continues.
    std::function<void(const Error&)> on_corruption;
};

struct WriterLimits {
    MutationLimits mutation;
    /// An operation whose log records and rows fit into this size is atomic. A larger one is split
    /// between points into batches of this size. On a replicated shard, only each mutation is
    /// atomic.
    std::size_t atomic_bytes = 64UL << 20;
};

class ShardWriter {
  public:
    virtual ~ShardWriter() = default;
    /// If `data` is null, writes fail with `rejection`.
    virtual void install(std::shared_ptr<ShardData> data, Error rejection) = 0;
    virtual void set_params(const model::CollectionParams& params) = 0;
    virtual void commit(std::vector<PendingUpdate> group) = 0;
};

}  // namespace qdrantd::shard
