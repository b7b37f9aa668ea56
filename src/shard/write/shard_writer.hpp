// SPDX-License-Identifier: Apache-2.0
// The one that changes a shard: alone (writer.hpp), or as one of its copies
// (replicated_writer.hpp). How to use: install() the opened shard; commit() is called by the update
// queue's lane only. Thread safety: install() and set_params() from any thread, commit() from the
// lane. Errors: answered to the waiters. A disk that refuses is told to on_failure once; nothing is
// written until the next install().
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "shard/write/resolver.hpp"
#include "shard/shard_data.hpp"
#include "shard/write/update_queue.hpp"

namespace qdrantd::shard {

struct WriterHooks {
    /// After each batch: operations are applied and shown.
    std::function<void()> on_applied;
    /// The store is not to be trusted any more: reopen it, or give the shard up.
    std::function<void(const Error&)> on_failure;
    /// A part of the log that another copy needs is damaged; everything else goes on.
    std::function<void(const Error&)> on_corruption;
};

struct WriterLimits {
    MutationLimits mutation;
    /// An operation whose log records and rows take up to this is applied wholly or not at all; a
    /// larger one in parts of this size, whole points each. With other copies, each effect is a
    /// part.
    std::size_t atomic_bytes = 64UL << 20;
};

class ShardWriter {
  public:
    virtual ~ShardWriter() = default;
    /// Null: refuse writes, saying why.
    virtual void install(std::shared_ptr<ShardData> data, Error rejection) = 0;
    virtual void set_params(const model::CollectionParams& params) = 0;
    virtual void commit(std::vector<PendingUpdate> group) = 0;
};

}  // namespace qdrantd::shard
