// SPDX-License-Identifier: Apache-2.0
// Changes of the replicated metadata: what a consensus entry carries. Plain data, encoded by
// encode() and applied by meta::State. How to use: fill a Command, encode() it into an entry; every
// peer decodes and applies it in log order. Thread safety: values. Ownership: owns its data.
// Errors: decode gives kFormat naming an unknown version or kind, which must stop application and
// is never skipped; kChecksum for bytes that end early or late. Format:
// docs/formats/meta-command.md.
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

/// Names a proposal through retries: the proposing process start and a counter of it. Applied once.
using ProposalId = OperationId;

/// Adds a peer or changes its address. Refused for a peer that was removed.
struct PutPeer {
    PeerId peer;
    std::string uri;
    bool operator==(const PutPeer&) const = default;
};
/// Takes a peer out, and its copies out of all sets, even the last one in sync of a shard, which
/// nobody reigns over then. It comes back only by being admitted. Also purges the copies of a peer
/// that is not known.
struct RemovePeer {
    PeerId peer;
    bool operator==(const RemovePeer&) const = default;
};
/// Takes a peer in, also one that was removed: what a membership entry of Raft says.
struct AdmitPeer {
    PeerId peer;
    std::string uri;
    bool operator==(const AdmitPeer&) const = default;
};

/// Says that a process of `peer` runs under `start`: promotions name it.
struct PeerStarted {
    PeerId peer;
    replication::ProcessStart start;
    bool operator==(const PeerStarted&) const = default;
};

/// Its shards' sets get the write consistency factor of the configuration, and their primaries the
/// starts that are known.
struct CreateCollection {
    std::string name;
    model::CollectionConfig config;
    std::vector<ShardPlacement> shards;
    std::uint64_t incarnation = 0;  // drawn by the proposer: tells lives of one name apart
    bool operator==(const CreateCollection&) const = default;
};
/// Replaces the configuration if it still is the version of the incarnation that the proposer saw;
/// else the outcome is a conflict and it tries again.
struct SetCollectionConfig {
    std::string name;
    std::uint64_t expected_version = 0;
    model::CollectionConfig config;
    std::uint64_t incarnation = 0;
    bool operator==(const SetCollectionConfig&) const = default;
};
/// Removes a collection and its aliases; changes nothing when there is none, or when an incarnation
/// is named and it is another one.
struct RemoveCollection {
    std::string name;
    std::uint64_t incarnation = 0;  // 0: any
    bool operator==(const RemoveCollection&) const = default;
};
/// Adds or replaces a payload index; without a schema removes it. A conflict, as above, when an
/// incarnation is named and it is another one.
struct SetFieldIndex {
    std::string collection;
    model::JsonPath path;
    std::optional<model::FieldSchema> schema;
    std::uint64_t incarnation = 0;  // 0: any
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
/// In order; the actions before a failing one stay (spec data.md §2.5).
struct ChangeAliases {
    std::vector<AliasAction> actions;
    bool operator==(const ChangeAliases&) const = default;
};

/// Sets a key of the cluster's own metadata to a JSON value; without a value removes it.
struct SetClusterKey {
    std::string key;
    std::optional<std::string> value_json;
    bool operator==(const SetClusterKey&) const = default;
};

/// One change of one shard's set.
struct ReplicaChange {
    std::string collection;
    std::uint64_t incarnation = 0;
    ShardId shard;
    replication::SetChange change;
    bool operator==(const ReplicaChange&) const = default;
};
/// Each change applies or is void; answered with whether one applied. Void is also what names a
/// collection, shard or member that is not there.
struct ChangeReplicas {
    std::vector<ReplicaChange> changes;
    /// The Raft term in which the leases were reckoned. In an entry of another term each counts as
    /// kLongestLeaseMs.
    std::uint64_t lease_term = 0;
    bool operator==(const ChangeReplicas&) const = default;
};
inline constexpr std::uint32_t kLongestLeaseMs = 2000;

/// Names shards of a collection with custom sharding. Their numbers are given when it is applied;
/// those of `shards` do not count.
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
/// Lists a transfer; its target catches up, is admitted to the set, and goes on until its index is
/// as complete as that of the source. To become active ends the transfer.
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
/// Removes the copy of one peer; never the last one in sync.
struct DropReplica {
    std::string collection;
    std::uint64_t incarnation = 0;
    ShardId shard;
    PeerId peer;
    bool operator==(const DropReplica&) const = default;
};

/// Moves the target of a listed copying of points on; kActive ends the copying. Changes nothing
/// where the target's stage is not `before`, or the source was closed again since `min_keys_version`.
struct SetShardStage {
    std::string collection;
    std::uint64_t incarnation = 0;
    TransferKey key;
    ShardStage before = ShardStage::kPartial;
    ShardStage stage = ShardStage::kPartial;
    std::uint64_t min_keys_version = 0;  // of the source; 0: any
    bool operator==(const SetShardStage&) const = default;
};
/// The target of a listed transfer has its data: what is left comes from the log.
struct MarkTransferFilled {
    std::string collection;
    std::uint64_t incarnation = 0;
    TransferKey key;
    bool operator==(const MarkTransferFilled&) const = default;
};

/// From now on entries may say what builds of `feature_version` read (metadata_level.hpp). `peers` have said
/// that they do; changes nothing where others are members by now.
struct RaiseFeatureVersion {
    std::uint32_t feature_version = 0;
    std::vector<PeerId> peers;
    bool operator==(const RaiseFeatureVersion&) const = default;
};

/// Changes nothing: a new leader's first entry.
struct NoOp {
    bool operator==(const NoOp&) const = default;
};

using Change =
    std::variant<NoOp, PutPeer, RemovePeer, CreateCollection, SetCollectionConfig,
                 RemoveCollection, SetFieldIndex, ChangeAliases, SetClusterKey, AdmitPeer,
                 PeerStarted, ChangeReplicas, CreateShardKey, RemoveShardKey, StartTransfer,
                 AbortTransfer, RestartTransfer, DropReplica, SetShardStage, MarkTransferFilled,
                 RaiseFeatureVersion, StartResharding, StepResharding, AbortResharding, FinishRestore>;

struct Command {
    ProposalId id;
    Change change;
    bool operator==(const Command&) const = default;
};

std::string encode(const Command& command);
Result<Command> decode_command(std::string_view bytes);

}  // namespace qdrantd::meta
