// SPDX-License-Identifier: Apache-2.0
#include "cluster/node/node_storage.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>

#include <fmt/core.h>

#include <qdrantd/storage/disk_budget.hpp>

#include "cluster/foreign_data.hpp"

namespace qdrantd::cluster {

NodeStorage::NodeStorage(const NodeOptions& options, NodeExecutors& executors,
                         const ClusterContext& cluster)
    : options_(options),
      executors_(executors),
      shared_({options.block_cache_bytes, options.write_buffer_bytes, nullptr}),
      open_shards_(collection::OpenShardCache::make(options.open_shards, executors.write)),
      quota_guard_(std::make_shared<QuotaGuard>(QuotaGuard::Dependencies{
          [&cluster] { return cluster.log != nullptr ? cluster.log->published() : nullptr; },
          [&options] { return read_usage(options.storage_path); }})) {}

NodeStorage::~NodeStorage() {
    if (lock_file_ >= 0) ::close(lock_file_);
}

Status NodeStorage::lock_directory() {
    const auto& directory = options_.storage_path;
    std::error_code error;
    std::filesystem::create_directories(directory, error);
    if (error) {
        return Error{ErrorCode::kIo, fmt::format("cannot use the storage directory {}: {}",
                                                 directory, error.message())};
    }
    const auto path = directory + "/.lock";
    lock_file_ = ::open(path.c_str(), O_CREAT | O_RDWR | O_CLOEXEC, 0644);
    if (lock_file_ < 0)
        return Error{ErrorCode::kIo, fmt::format("cannot open {}: {}", path, std::strerror(errno))};
    if (::flock(lock_file_, LOCK_EX | LOCK_NB) == 0) return {};
    return Error{ErrorCode::kIo,
                 fmt::format("the storage directory {} is in use by another process", directory)};
}

Result<std::unique_ptr<consensus::MetaStore>> NodeStorage::open() {
    QD_TRY(lock_directory());
    QD_TRY(reject_legacy_storage(options_.storage_path));
    const auto requested = options_.cluster ? options_.cluster->requested_peer_id : PeerId();
    // The server must start even on a full disk, so that collections can be deleted.
    auto& budget = shared_.disk_budget();
    budget.start(options_.storage_path);
    while (true) {
        auto store = consensus::MetaStore::open(options_.storage_path + "/meta", shared_, requested,
                                                [&budget] { budget.maintain_metadata_reserve(); });
        const bool full = !store.ok() && store.error().code == ErrorCode::kInsufficientStorage;
        if (!full || !budget.release_metadata_reserve()) return store;
    }
}

shard::ShardOptions NodeStorage::shard_options() {
    shard::ShardOptions shard;
    shard.durability = options_.durability;
    shard.sync_interval_ms = options_.sync_interval_ms;
    shard.log_tail_bytes = options_.log_tail_bytes;
    shard.queue_operations_max = options_.update_queue_max;
    shard.update_budget = waiting_updates_;
    shard.pause = write_pause_;
    shard.growth = quota_guard_;
    shard.writers = &executors_.write;
    shard.background = &executors_.background;
    shard.checkpoints = &executors_.checkpoints;
    shard.scrub_executor = &executors_.scrubbing;
    shard.shared = &shared_;
    return shard;
}

}  // namespace qdrantd::cluster
