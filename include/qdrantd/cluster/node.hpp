// SPDX-License-Identifier: Apache-2.0
// The layer behind the API front ends of one process: the metadata, the collections and the thread
// pools that serve them.
// How to use: call Node::open(), pass the services to the API front ends and consensus() to the
// peer RPC server, then call start(). Call stop() before stopping anything that the options lent.
// Thread safety: all methods.
// Ownership: owns the pools, the metadata and all collections.
// Errors: open() fails if the storage directory or the metadata is unusable. A corrupt shard does
// not affect the others.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <qdrantd/audit/audit_log.hpp>
#include <qdrantd/cluster/backups/backup_options.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>
#include <qdrantd/cluster/placement/placement_settings.hpp>
#include <qdrantd/cluster/services/audit_service.hpp>
#include <qdrantd/cluster/services/backup_service.hpp>
#include <qdrantd/cluster/services/cluster_health.hpp>
#include <qdrantd/cluster/services/cluster_service.hpp>
#include <qdrantd/cluster/services/collection_service.hpp>
#include <qdrantd/cluster/services/point_service.hpp>
#include <qdrantd/cluster/services/query_service.hpp>
#include <qdrantd/cluster/services/snapshot_service.hpp>
#include <qdrantd/cluster/services/usage_service.hpp>
#include <qdrantd/cluster/snapshots/snapshot_options.hpp>
#include <qdrantd/collection/open_shard_cache.hpp>
#include <qdrantd/meta/shard_placement.hpp>
#include <qdrantd/shard/shard.hpp>

namespace qdrantd::cluster {

/// Defaults for the fields that a create request omits.
struct CollectionDefaults {
    model::HnswConfig hnsw;
    model::OptimizersConfig optimizers;
    model::WalConfig wal;
    std::optional<std::uint32_t> shard_number;  // if unset, shard_number_per_node times the peers
    std::uint32_t shard_number_per_node = 1;
    std::uint32_t replication_factor = 1;
    std::uint32_t write_consistency_factor = 1;
    bool on_disk_payload = true;
    std::optional<model::Memory> payload_memory;
    /// These two apply to vectors for which the request sets neither.
    std::optional<bool> vectors_on_disk;
    std::optional<model::Memory> vectors_memory;
    std::optional<model::QuantizationConfig> quantization;
    std::string strict_mode_json;  // the request overrides individual limits
};

/// How this process takes part in a cluster.
struct ClusterOptions {
    PeerId requested_peer_id;    // used only at the very first start; 0 generates an id
    std::string version;         // reported to other peers
    PeerCalls* calls = nullptr;  // the peer RPC client; must outlive the node
    struct Opened {
        std::unique_ptr<consensus::Consensus> consensus;  // not started yet
        consensus::Transport* transport = nullptr;        // must outlive the node
    };
    /// Decides from the store how the peer starts, and opens its consensus with `observer`. May
    /// block on the network, because joining contacts other peers. Node::open() returns its error.
    std::function<Result<Opened>(std::unique_ptr<consensus::MetaStore> store,
                                 consensus::MetaObserver& observer)>
        open_consensus;
};

/// The remote service that turns texts, images and objects into vectors. The built-in model does
/// not need it.
struct InferenceOptions {
    std::string address;  // a URL; empty if there is no service
    Duration timeout = std::chrono::seconds(600);
    std::string token;  // sent to the service; may be empty
    net::TlsClientConfig trust;
    std::size_t concurrent_requests_max = 64;  // at least 1
};

struct NodeOptions {
    std::string storage_path;
    SnapshotOptions snapshots;
    std::size_t search_threads = 2;
    std::size_t search_queue_max = 10000;  // queued reads; more are rejected with kUnavailable
    std::size_t write_threads = 4;  // writers block on disk I/O, so use a few more than cores
    std::size_t background_threads = 2;
    std::uint32_t max_collections = 0;  // 0: no limit
    shard::Durability durability = shard::Durability::kDisk;
    std::uint32_t sync_interval_ms = 5000;
    /// The log that each shard retains for lagging replicas.
    std::uint64_t log_tail_bytes = 64UL << 20;
    /// The method that is reported if a transfer request names none, or if the log does not reach
    /// back far enough. Defaults to snapshot.
    std::optional<meta::TransferMethod> transfer_method;
    /// Automatic transfers per collection; 0 disables them.
    std::uint32_t incoming_transfers_max = 1;
    std::uint32_t outgoing_transfers_max = 1;
    /// Lets the remaining replica of a shard accept writes without quorum.
    bool degraded_primaries = true;
    bool resharding = true;                    // if false, resharding requests are rejected
    std::size_t update_queue_max = 200;        // queued updates per shard
    std::size_t update_bytes_max = 1UL << 30;  // queued updates of all shards together
    collection::OpenShardCache::Limits open_shards;
    std::size_t block_cache_bytes = 64UL << 20;
    std::size_t write_buffer_bytes = 128UL << 20;
    /// Whether this node reconciles the process's MemoryBudget. At most one node may do so.
    bool enforces_memory_budget = false;
    void (*purge_allocator)() = nullptr;  // returns free pages to the system; may be null
    Duration read_timeout = std::chrono::seconds(60);  // for requests without a timeout
    /// A filtered read that takes at least this long reports its missing indexes (UsageService).
    Duration slow_query = std::chrono::milliseconds(1200);
    /// Local replicas receive every update, but serve reads only if no other replica can.
    bool listener = false;
    /// Enables recovery mode: local shards stay closed, and requests for their points fail with
    /// this text. Metadata can still be changed.
    std::optional<std::string> recovery_mode;
    /// Called once, on a thread of the node, when every collection has opened or failed to open.
    std::function<void()> opened;
    CollectionDefaults defaults;
    model::OptimizersConfigDiff optimizers;  // overrides the collections' settings
    model::QuotaConfig quotas;               // the initial quotas, if the metadata has none
    std::size_t updates_max = 0;             // concurrent client updates; 0: no limit
    std::size_t shard_open_concurrency = 4;  // per collection
    InferenceOptions inference;
    BackupOptions backups;
    std::shared_ptr<audit::AuditLog> audit;  // null if auditing is disabled
    std::optional<ClusterOptions> cluster;   // unset in standalone mode
    PlacementSettings placement;             // used only in a cluster
};

class Node {
  public:
    static Result<std::unique_ptr<Node>> open(const NodeOptions& options);
    virtual ~Node() = default;

    virtual PointService& points() = 0;
    virtual QueryService& queries() = 0;
    virtual CollectionService& collections() = 0;
    virtual ClusterService& cluster() = 0;
    virtual SnapshotService& snapshots() = 0;
    virtual HealthService& health() = 0;
    virtual BackupService& backups() = 0;
    virtual UsageService& usage() = 0;
    virtual AuditService& audit() = 0;
    /// This peer's id. A standalone server has one too.
    [[nodiscard]] virtual PeerId peer() const = 0;
    /// Returns null in standalone mode.
    virtual consensus::Consensus* consensus() = 0;
    /// The handler for RPCs from other peers.
    virtual PeerCallHandler& call_handler() = 0;
    /// Starts taking part in the cluster, and opens all collections in the background.
    /// ClusterService::ready() becomes true when that is done.
    virtual void start() = 0;
    /// Restores the snapshots. Call it after start() and before accepting requests. Blocks.
    virtual Status restore(const StartupSnapshots& snapshots) = 0;
    /// Cancels running snapshot creations and recoveries, and rejects new ones. Call it before
    /// stop(), from any thread, while the servers are still listening.
    virtual void cancel_snapshots() = 0;
    /// Moves primaries to in-sync replicas on other peers and leaves the in-sync sets, so that
    /// writes do not wait for this peer. Call it before stop(), while the servers are still
    /// listening. Blocks for a few seconds at most.
    virtual void transfer_leadership() = 0;
    /// Rejects new work, finishes running work, flushes and closes. May be called more than once.
    virtual void stop() = 0;
};

}  // namespace qdrantd::cluster
