// SPDX-License-Identifier: Apache-2.0
// The life cycle of a shard in this process. The shard opens on first use and may be evicted while
// idle, unless it has other replicas. An evicted replica keeps reporting its last state.
// How to use: reach the shard through a PinnedShard, and call stop() before releasing the handle.
// Thread safety: all methods.
// Ownership: must be owned by a shared_ptr. It owns the shard and borrows the pools.
//
// Every user holds a pass of the gate from before it reads `serving_` until it is done. Eviction
// clears `serving_` while the gate is empty and then closes the shard under `mutex_`, which open()
// also takes. A request that arrives during an eviction therefore waits in open() and is not
// rejected.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>

#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/base/concurrency/guarded.hpp>
#include <qdrantd/collection/open_shard_cache.hpp>
#include <qdrantd/collection/shard_client.hpp>

namespace qdrantd::collection {

/// An open shard, which is neither evicted nor stopped while this object exists. It may be empty.
struct PinnedShard {
    Gate::Pass pass;
    shard::Shard* shard = nullptr;

    explicit operator bool() const { return shard != nullptr; }
    shard::Shard* operator->() const { return shard; }
};

/// Wraps `reply` so that the gate pass is held until the reply has been called.
template <typename T>
Reply<T> holding(Gate::Pass pass, Reply<T> reply) {
    return [pass = std::move(pass), reply = std::move(reply)](Result<T> result) mutable {
        reply(std::move(result));
        const auto released = std::move(pass);
    };
}

class ShardHandle final : public ClosableShard, public std::enable_shared_from_this<ShardHandle> {
  public:
    struct Options {
        std::string collection;  // for messages
        shard::ShardOptions shard;
        /// Returns the current replica set. Null if the shard is not replicated.
        std::function<std::optional<shard::ReplicationOptions>(ShardId)> replication;
        Executor* searchers = nullptr;
        std::shared_ptr<OpenShardCache> open_shards;  // if null, the shard is never evicted
    };
    explicit ShardHandle(Options options) : options_(std::move(options)) {}

    /// Opens the shard if necessary. Blocks on disk I/O.
    Result<PinnedShard> acquire();
    /// Does the same on the search pool. Fails with kTimeout if `deadline` passes in its queue.
    void acquire_in_pool(Deadline deadline, Reply<PinnedShard> reply);
    /// Returns the shard if it is open to requests, and records the use.
    [[nodiscard]] PinnedShard if_serving();
    /// Returns the shard if it is open to replication, which comes first. It does not count as use.
    [[nodiscard]] PinnedShard if_open();
    /// Opens an evicted shard in the background.
    void reopen_if_evicted();

    /// Wraps `reply` so that the shard is not evicted until it has been called. Unlike a pin, this
    /// lets stop() cancel a long operation instead of waiting for it.
    template <typename T>
    Reply<T> blocking_eviction(Reply<T> reply) {
        awaited_->fetch_add(1);
        return [awaited = awaited_, reply = std::move(reply)](Result<T> result) mutable {
            awaited->fetch_sub(1);
            reply(std::move(result));
        };
    }

    [[nodiscard]] ShardId id() const { return options_.shard.id; }
    [[nodiscard]] Executor& searchers() const { return *options_.searchers; }
    [[nodiscard]] bool replicated() const { return options_.replication != nullptr; }
    [[nodiscard]] std::optional<shard::ReplicationOptions> replication() const {
        return replicated() ? options_.replication(id()) : std::nullopt;
    }
    [[nodiscard]] model::FieldSchemas schema();
    [[nodiscard]] bool has_payload_indexes() const { return has_payload_indexes_; }
    void set_field_indexes(const model::FieldSchemas& fields);
    void set_config(const model::CollectionConfig& config);

    [[nodiscard]] std::optional<replication::ReplicaReport> report();
    /// The info at the time of eviction, or null once it may be out of date.
    [[nodiscard]] std::shared_ptr<const shard::ShardInfo> evicted_info() const {
        return *evicted_info_.read();
    }
    /// Why the last attempt to open the shard failed.
    [[nodiscard]] std::optional<shard::ReplicaFault> open_failure() const {
        return *open_failure_.read();
    }

    bool close_if_idle() override;
    [[nodiscard]] std::uint64_t last_used() const override {
        return last_used_.load(std::memory_order_relaxed);
    }
    [[nodiscard]] std::size_t open_files() override;
    [[nodiscard]] std::uint64_t memory_bytes() override;
    [[nodiscard]] bool is_pinned_open() const override;

    /// Rejects new calls, waits for running ones, and closes the shard.
    void stop() { close(&shard::Shard::stop); }
    /// Like stop(), for a shard whose files are about to be removed.
    void abandon() { close(&shard::Shard::abandon); }

  private:
    /// Enters the gate and records the use of the shard.
    [[nodiscard]] Gate::Pass enter();
    /// REQUIRES: the caller holds a pass.
    Result<shard::Shard*> open();
    void reopen();
    void close(void (shard::Shard::*how)());
    // These three require that `mutex_` is held.
    [[nodiscard]] shard::ShardOptions opening_options();
    [[nodiscard]] bool is_only_replica() const;
    void publish();

    Options options_;  // `mutex_` guards the configuration and the schema, which alone change
    std::atomic<bool> has_payload_indexes_{!options_.shard.schema.empty()};
    Gate gate_;
    std::atomic<std::uint64_t> last_used_{0};
    /// Counts the replies that block eviction. They may outlive this object.
    const std::shared_ptr<std::atomic<std::size_t>> awaited_ =
        std::make_shared<std::atomic<std::size_t>>(0);
    std::atomic<bool> evicted_{false};  // or about to be
    std::atomic<bool> reopen_failed_{false};
    std::atomic<shard::Shard*> replicating_{nullptr};
    std::atomic<shard::Shard*> serving_{nullptr};
    std::mutex mutex_;  // guards opening and the next two members
    OpenShardCache::Registration registration_;
    std::unique_ptr<shard::Shard> shard_;
    Guarded<std::optional<replication::ReplicaReport>> evicted_report_;
    Guarded<std::shared_ptr<const shard::ShardInfo>> evicted_info_;
    Guarded<std::optional<shard::ReplicaFault>> open_failure_;
};

}  // namespace qdrantd::collection
