// SPDX-License-Identifier: Apache-2.0
// The commands that change the replicated metadata. A proposer encodes a Command into a consensus
// entry, and every peer decodes it and applies it to its meta::State in log order.
// Errors: decode_command() returns kFormat for an unknown version or kind, and kChecksum for a
// wrong length. An unknown command must stop the applier; it is never skipped.
// Format: docs/formats/meta-command.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/meta/resharding.hpp>
#include <qdrantd/meta/restore.hpp>
#include <qdrantd/meta/shard_placement.hpp>
#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::meta {

/// Identifies a proposal across retries by the proposer's process start and a counter, so that the
/// proposal is applied only once.
using ProposalId = OperationId;

/// Adds a peer or changes its address. A removed peer is rejected.
struct PutPeer {
    PeerId peer;
    std::string uri;
    bool operator==(const PutPeer&) const = default;
};
/// Removes a peer and all its replicas. A shard that loses its last in-sync replica is left without
/// a primary. Only AdmitPeer brings the peer back. The command also purges the replicas of an
/// unknown peer.
struct RemovePeer {
    PeerId peer;
    bool operator==(const RemovePeer&) const = default;
};
/// Adds a peer, even a previously removed one. It mirrors a Raft membership entry.
struct AdmitPeer {
    PeerId peer;
    std::string uri;
    bool operator==(const AdmitPeer&) const = default;
};

/// Records the current process start of `peer`, to which promotions refer.
struct PeerStarted {
    PeerId peer;
    replication::ProcessStart start;
    bool operator==(const PeerStarted&) const = default;
};

/// Creates a collection. Its replica sets get the configured write consistency factor and the known
/// process starts of their primaries.
struct CreateCollection {
    std::string name;
    model::CollectionConfig config;
    std::vector<ShardPlacement> shards;
    // A random number from the proposer that distinguishes collections of the same name.
    std::uint64_t incarnation = 0;
    bool operator==(const CreateCollection&) const = default;
};
/// Replaces the configuration if the incarnation and version are still those that the proposer saw.
/// Otherwise the result is false, and the proposer retries.
struct SetCollectionConfig {
    std::string name;
    std::uint64_t expected_version = 0;
    model::CollectionConfig config;
    std::uint64_t incarnation = 0;
    bool operator==(const SetCollectionConfig&) const = default;
};
/// Removes a collection and its aliases. It has no effect if the collection does not exist or is of
/// another incarnation.
struct RemoveCollection {
    std::string name;
    std::uint64_t incarnation = 0;  // 0 matches any.
    bool operator==(const RemoveCollection&) const = default;
};
/// Adds or replaces a payload index, or removes it if there is no schema. The result is false if
/// the collection is of another incarnation.
struct SetFieldIndex {
    std::string collection;
    model::JsonPath path;
    std::optional<model::FieldSchema> schema;
    std::uint64_t incarnation = 0;  // 0 matches any.
    bool operator==(const SetFieldIndex&) const = default;
};

struct PutAlias {
    std::string alias, collection;
    bool operator==(const PutAlias&) const = default;
};
struct RemoveAlias {
    std::string alias;
    bool operator==(const RemoveAlias&) const = default;
};
struct RenameAlias {
    std::string from, to;
    bool operator==(const RenameAlias&) const = default;
};
using AliasAction = std::variant<PutAlias, RemoveAlias, RenameAlias>;
/// Applies the actions in order. As in Qdrant, those before a failing one remain in effect.
struct ChangeAliases {
    std::vector<AliasAction> actions;
    bool operator==(const ChangeAliases&) const = default;
};

/// Sets a cluster metadata key to a JSON value, or removes the key if there is no value.
struct SetClusterKey {
    std::string key;
    std::optional<std::string> value_json;
    bool operator==(const SetClusterKey&) const = default;
};

/// A change to one shard's replica set.
struct ReplicaChange {
    std::string collection;
    std::uint64_t incarnation = 0;
    ShardId shard;
    replication::SetChange change;
    bool operator==(const ReplicaChange&) const = default;
};
/// Applies each change that is not void, and returns whether any applied. A change that names an
/// unknown collection, shard or peer is void.
struct ChangeReplicas {
    std::vector<ReplicaChange> changes;
    /// The Raft term in which the remaining lease times were computed. If the entry has another
    /// term, each counts as kLongestLeaseMs.
    std::uint64_t lease_term = 0;
    bool operator==(const ChangeReplicas&) const = default;
};
inline constexpr std::uint32_t kLongestLeaseMs = 2000;

/// Adds a shard key and its shards to a collection with custom sharding. The shard ids are assigned
/// when the command is applied; those in `shards` are ignored.
struct CreateShardKey {
    std::string collection;
    std::uint64_t incarnation = 0;
    model::ShardKey key;
    std::vector<ShardPlacement> shards;
    bool operator==(const CreateShardKey&) const = default;
};
struct RemoveShardKey {
    std::string collection;
    std::uint64_t incarnation = 0;
    model::ShardKey key;
    bool operator==(const RemoveShardKey&) const = default;
};
/// Starts a transfer. The target catches up, joins the in-sync set, and continues until its index
/// is as complete as the source's. The transfer ends when the target becomes active.
struct StartTransfer {
    std::string collection;
    std::uint64_t incarnation = 0;
    Transfer transfer;
    bool operator==(const StartTransfer&) const = default;
};
struct AbortTransfer {
    std::string collection;
    std::uint64_t incarnation = 0;
    TransferKey key;
    bool operator==(const AbortTransfer&) const = default;
};
struct RestartTransfer {
    std::string collection;
    std::uint64_t incarnation = 0;
    TransferKey key;
    TransferMethod method = TransferMethod::kSnapshot;
    bool operator==(const RestartTransfer&) const = default;
};
/// Drops the replica on one peer, unless it is the last one in sync.
struct DropReplica {
    std::string collection;
    std::uint64_t incarnation = 0;
    ShardId shard;
    PeerId peer;
    bool operator==(const DropReplica&) const = default;
};

/// Advances the target shard of a point migration; kActive ends the migration. It has no effect if
/// the target's stage is not `before`, or if the source was closed again after `min_keys_version`.
struct SetShardStage {
    std::string collection;
    std::uint64_t incarnation = 0;
    TransferKey key;
    ShardStage before = ShardStage::kPartial;
    ShardStage stage = ShardStage::kPartial;
    std::uint64_t min_keys_version = 0;  // The source's value; 0 matches any.
    bool operator==(const SetShardStage&) const = default;
};
/// Records that a transfer's target has its snapshot and continues from the log.
struct MarkTransferFilled {
    std::string collection;
    std::uint64_t incarnation = 0;
    TransferKey key;
    bool operator==(const MarkTransferFilled&) const = default;
};

/// Allows entries that require `feature_version` (feature_version.hpp). `peers` have reported that
/// they support it. The command has no effect if the cluster has other members by now.
struct RaiseFeatureVersion {
    std::uint32_t feature_version = 0;
    std::vector<PeerId> peers;
    bool operator==(const RaiseFeatureVersion&) const = default;
};

/// A new leader's first entry, which changes nothing.
struct NoOp {
    bool operator==(const NoOp&) const = default;
};

using Change = std::variant<NoOp, PutPeer, RemovePeer, CreateCollection, SetCollectionConfig,
                            RemoveCollection, SetFieldIndex, ChangeAliases, SetClusterKey,
                            AdmitPeer, PeerStarted, ChangeReplicas, CreateShardKey, RemoveShardKey,
                            StartTransfer, AbortTransfer, RestartTransfer, DropReplica,
                            SetShardStage, MarkTransferFilled, RaiseFeatureVersion, StartResharding,
                            StepResharding, AbortResharding, FinishRestore>;

struct Command {
    ProposalId id;
    Change change;
    bool operator==(const Command&) const = default;
};

std::string encode(const Command& command);
Result<Command> decode_command(std::string_view bytes);

}  // namespace qdrantd::meta
