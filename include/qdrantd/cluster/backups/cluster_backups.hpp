// SPDX-License-Identifier: Apache-2.0
// BackupService of this peer, which leads what it is asked for, and the part of this peer in the
// backups that others lead (docs/backups.md). How to use: register_handlers() a table of calls, start() for
// the schedule, begin_shutdown() and stop() in this order. Thread safety: all methods. Ownership: borrows
// what Parts names until stop() returned. Errors: see the facade.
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
        PeerCalls* calls = nullptr;  // null: no other peers
        const CollectionRegistry* registry = nullptr;
        consensus::MetaLog* log = nullptr;
        CollectionService* collections = nullptr;
        LocalSnapshots* snapshots = nullptr;
        storage::SharedResources* shared = nullptr;
        std::shared_ptr<shard::WritePause> pause;  // of the shards here
        /// The consensus leader, or 0 if none is known. A single node is its own leader.
        std::function<PeerId()> leader;
        /// Tells this cluster's backups from those of others in the same target. Never 0.
        std::function<std::uint64_t()> cluster_id;
    };
    static std::unique_ptr<ClusterBackups> open(Dependencies parts);

    virtual void register_handlers(CallTable& table) = 0;
    virtual void start() = 0;
    /// For the health report. Does not block.
    [[nodiscard]] virtual std::vector<Finding> findings() const = 0;
    /// Ends what runs, soon.
    virtual void begin_shutdown() = 0;
    virtual void stop() = 0;
};

}  // namespace qdrantd::cluster
