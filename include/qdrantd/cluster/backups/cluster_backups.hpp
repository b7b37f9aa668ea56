// SPDX-License-Identifier: Apache-2.0
// This peer's BackupService. It coordinates the jobs that clients request here, and takes part in
// the jobs that other peers coordinate (docs/operations/backups.md).
// How to use: call register_handlers(), then start() to run the schedule. To shut down, call
// begin_shutdown() and then stop().
// Thread safety: all methods.
// Ownership: borrows its Dependencies until stop() has returned.
// Errors: see BackupService.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <qdrantd/cluster/backups/backup_options.hpp>
#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/calls/collection_registry.hpp>
#include <qdrantd/cluster/services/backup_service.hpp>
#include <qdrantd/cluster/services/cluster_health.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/cluster/snapshots/local_snapshots.hpp>
#include <qdrantd/consensus/meta_log.hpp>
#include <qdrantd/shard/write_pause.hpp>
#include <qdrantd/storage/rocksdb_store.hpp>

namespace qdrantd::cluster {

class ClusterBackups : public BackupService {
  public:
    struct Dependencies {
        PeerId self;
        std::string storage_path;
        BackupOptions options;
        PeerCalls* calls = nullptr;  // null on a single node
        const CollectionRegistry* registry = nullptr;
        consensus::MetaLog* log = nullptr;
        CollectionService* collections = nullptr;
        LocalSnapshots* snapshots = nullptr;
        storage::SharedResources* shared = nullptr;
        std::shared_ptr<shard::WritePause> pause;  // pauses writes to the local shards
        /// The consensus leader, or 0 if none is known. A single node is its own leader.
        std::function<PeerId()> leader;
        /// Distinguishes this cluster's backups from others in the same target. Never 0.
        std::function<std::uint64_t()> cluster_id;
    };
    static std::unique_ptr<ClusterBackups> open(Dependencies dependencies);

    virtual void register_handlers(CallTable& table) = 0;
    virtual void start() = 0;
    /// For the health report. Does not block.
    [[nodiscard]] virtual std::vector<Finding> findings() const = 0;
    /// Cancels running work without waiting for it.
    virtual void begin_shutdown() = 0;
    virtual void stop() = 0;
};

}  // namespace qdrantd::cluster
