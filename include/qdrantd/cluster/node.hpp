// SPDX-License-Identifier: Apache-2.0
// The floor behind the doors of one process: the metadata, the collections and the pools that serve
// them. How to use: Node::open(), hand points(), queries(), collections() and cluster() to the
// doors and consensus() to the other peers' door, start(), stop(); then stop what the options lent.
// Thread safety: all methods. Ownership: owns the pools, the metadata and all collections.
// Errors: open() fails when the storage folder or the metadata cannot be used; a damaged shard
// fails alone.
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
#include <qdrantd/cluster/services/usage_service.hpp>
#include <qdrantd/cluster/services/point_service.hpp>
#include <qdrantd/cluster/services/query_service.hpp>
#include <qdrantd/cluster/services/snapshot_service.hpp>
#include <qdrantd/cluster/snapshots/snapshot_options.hpp>
#include <qdrantd/collection/open_shard_cache.hpp>
#include <qdrantd/meta/shard_placement.hpp>
#include <qdrantd/shard/shard.hpp>

namespace qdrantd::cluster {

/// Defaults for what a create request leaves open.
struct CollectionDefaults {
    model::HnswConfig hnsw;
    model::OptimizersConfig optimizers;
    model::WalConfig wal;
    std::optional<std::uint32_t> shard_number;  // unset: shard_number_per_node times the peers
    std::uint32_t shard_number_per_node = 1;
    std::uint32_t replication_factor = 1;
    std::uint32_t write_consistency_factor = 1;
    bool on_disk_payload = true;
    std::optional<model::Memory> payload_memory;
    /// Of vectors that the request does not place.
    std::optional<bool> vectors_on_disk;
    std::optional<model::Memory> vectors_memory;
    std::optional<model::QuantizationConfig> quantization;
    std::string strict_mode_json;  // what the request says wins, limit by limit
};

/// How this process takes part in a cluster.
struct ClusterOptions {
    PeerId requested_peer_id;          // honoured at the very first start only; 0 draws one
    std::string version;         // told to other peers
    PeerCalls* calls = nullptr;  // to other peers; must live until the node is destroyed
    struct Opened {
        std::unique_ptr<consensus::Consensus> consensus;  // not started yet
        consensus::Transport* transport = nullptr;        // must live until the node is destroyed
    };
    /// Decides how the peer starts, from what its store says, and opens its consensus with
    /// `observer`. May block on the network: joining asks other peers. Its error is that of
    /// Node::open().
    std::function<Result<Opened>(std::unique_ptr<consensus::MetaStore> store,
                                 consensus::MetaObserver& observer)>
        open_consensus;
};

/// The service that turns texts, images and objects into vectors; the built-in model needs none.
struct InferenceOptions {
    std::string address;  // a URL; empty: there is none
    Duration timeout = std::chrono::seconds(600);
    std::string token;  // told to the service; may be empty
    net::TlsClientConfig trust;
    std::size_t concurrent_requests_max = 64;  // at least 1
};

struct NodeOptions {
    std::string storage_path;
    SnapshotOptions snapshots;
    std::size_t search_threads = 2;
    std::size_t search_queue_max = 10000;  // waiting reads; beyond it kUnavailable
    std::size_t write_threads = 4;         // writers block on the disk, so a few more than cores
    std::size_t background_threads = 2;
    std::uint32_t max_collections = 0;  // 0 = no limit
    shard::Durability durability = shard::Durability::kDisk;
    std::uint32_t sync_interval_ms = 5000;
    std::uint64_t log_tail_bytes = 64UL << 20;  // of a shard, for copies that were away
    /// Shown where a request for a transfer names none, or the log does not reach; none: snapshot.
    std::optional<meta::TransferMethod> transfer_method;
    std::uint32_t incoming_transfers_max = 1;  // begun unasked, of one collection; 0: never
    std::uint32_t outgoing_transfers_max = 1;
    /// Where a majority of peers is lost, the copy that is left of a shard takes writes alone.
    bool degraded_primaries = true;
    bool resharding = true;  // false: requests to change the number of shards are refused
    std::size_t update_queue_max = 200;        // waiting updates per shard
    std::size_t update_bytes_max = 1UL << 30;  // of the waiting updates of all shards
    collection::OpenShardCache::Limits open_shards;
    std::size_t block_cache_bytes = 64UL << 20;
    std::size_t write_buffer_bytes = 128UL << 20;
    Duration read_timeout = std::chrono::seconds(60);  // where the request says none
    /// From this time on a filtered read tells which index it misses (UsageService).
    Duration slow_query = std::chrono::milliseconds(1200);
    /// The copies here take every update, and serve only what no other copy does.
    bool listener = false;
    /// Recovery mode: shards that are here stay closed, and requests for their points fail with
    /// this text. Metadata can be changed.
    std::optional<std::string> recovery_mode;
    /// Called once, on a thread of the node, when all collections were opened, or failed to.
    std::function<void()> opened;
    CollectionDefaults defaults;
    model::OptimizersConfigDiff optimizers;  // beats what the collections say
    model::QuotaConfig quotas;               // set where the metadata have none yet
    std::size_t updates_max = 0;             // of clients at one time; 0: no limit
    std::size_t shard_open_concurrency = 4;   // of one collection
    InferenceOptions inference;
    BackupOptions backups;
    std::shared_ptr<audit::AuditLog> audit;  // null: there is none
    std::optional<ClusterOptions> cluster;   // unset: the process stands alone
    PlacementSettings placement;             // of a peer of a cluster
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
    virtual UsageService& costs() = 0;
    virtual AuditService& audit() = 0;
    /// This peer's id; a process that stands alone has one, too.
    [[nodiscard]] virtual PeerId peer() const = 0;
    /// Null in a process that stands alone.
    virtual consensus::Consensus* consensus() = 0;
    /// What answers calls of other peers.
    virtual PeerCallHandler& call_handler() = 0;
    /// Takes part in the cluster and opens all collections in the background;
    /// ClusterService::ready() turns true when done.
    virtual void start() = 0;
    /// Restores what was asked for; after start() and before requests come. Blocks.
    virtual Status restore(const StartupSnapshots& snapshots) = 0;
    /// Before stop(), while all doors are open: ends snapshots that are made or recovered, and
    /// begins none. From any thread.
    virtual void cancel_snapshots() = 0;
    /// Before stop(), while all doors are open: other peers that have copies in sync take over, and
    /// wait for those here no more. Blocks for some seconds at most.
    virtual void transfer_leadership() = 0;
    /// Refuses new work, finishes what runs, flushes and closes. May be called more than once.
    virtual void stop() = 0;
};

}  // namespace qdrantd::cluster
