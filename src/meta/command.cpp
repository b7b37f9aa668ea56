// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/meta/command.hpp>

#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/meta/replica_codec.hpp>
#include <qdrantd/model/config/collection_config_json.hpp>

#include "meta/record_codec.hpp"

namespace qdrantd::meta {

namespace {

// Version 1 stores placements as lists of peers, and version 2 has no shard stages.
constexpr std::uint8_t kVersion = 3;
constexpr std::uint8_t kBeforeStages = 2;
constexpr std::uint8_t kOldestVersion = 1;

// These values are stored on disk and sent on the wire. Do not renumber them.
enum class Kind : std::uint8_t {
    kNoOp = 0,
    kPutPeer = 1,
    kRemovePeer = 2,
    kCreateCollection = 3,
    kSetCollectionConfig = 4,
    kRemoveCollection = 5,
    kSetFieldIndex = 6,
    kChangeAliases = 7,
    kSetClusterKey = 8,
    kAdmitPeer = 9,
    kPeerStarted = 10,
    kChangeReplicas = 11,
    kCreateShardKey = 12,
    kRemoveShardKey = 13,
    kStartTransfer = 14,
    kAbortTransfer = 15,
    kRestartTransfer = 16,
    kDropReplica = 17,
    kSetShardStage = 18,
    kMarkTransferFilled = 19,
    kRaiseFeatureVersion = 20,
    kStartResharding = 30,
    kStepResharding = 31,
    kAbortResharding = 32,
    kFinishRestore = 70,
};
enum class AliasKind : std::uint8_t { kPut = 1, kRemove = 2, kRename = 3 };

struct Encoder {
    ByteWriter& out;

    void kind(Kind value) const { out.u8(static_cast<std::uint8_t>(value)); }

    void operator()(const NoOp&) const { kind(Kind::kNoOp); }
    void operator()(const PutPeer& change) const {
        kind(Kind::kPutPeer);
        out.u64(change.peer.value);
        out.str(change.uri);
    }
    void operator()(const RemovePeer& change) const {
        kind(Kind::kRemovePeer);
        out.u64(change.peer.value);
    }
    void operator()(const AdmitPeer& change) const {
        kind(Kind::kAdmitPeer);
        out.u64(change.peer.value);
        out.str(change.uri);
    }
    void operator()(const CreateCollection& change) const {
        kind(Kind::kCreateCollection);
        out.str(change.name);
        out.str(model::encode_collection_config(change.config));
        write_shards(out, change.shards);
        out.u64(change.incarnation);
    }
    void operator()(const SetCollectionConfig& change) const {
        kind(Kind::kSetCollectionConfig);
        out.str(change.name);
        out.varint(change.expected_version);
        out.str(model::encode_collection_config(change.config));
        out.u64(change.incarnation);
    }
    void operator()(const RemoveCollection& change) const {
        kind(Kind::kRemoveCollection);
        out.str(change.name);
        out.u64(change.incarnation);
    }
    void operator()(const SetFieldIndex& change) const {
        kind(Kind::kSetFieldIndex);
        out.str(change.collection);
        out.str(change.path.to_string());
        out.u8(change.schema ? 1 : 0);
        if (change.schema) out.str(model::encode_field_schema(*change.schema));
        out.u64(change.incarnation);
    }
    void operator()(const ChangeAliases& change) const {
        kind(Kind::kChangeAliases);
        out.varint(change.actions.size());
        for (const auto& action : change.actions)
            std::visit(*this, action);
    }
    void operator()(const PutAlias& action) const {
        alias(AliasKind::kPut, action.alias, action.collection);
    }
    void operator()(const RemoveAlias& action) const {
        alias(AliasKind::kRemove, action.alias, "");
    }
    void operator()(const RenameAlias& action) const {
        alias(AliasKind::kRename, action.from, action.to);
    }
    void operator()(const SetClusterKey& change) const {
        kind(Kind::kSetClusterKey);
        out.str(change.key);
        out.u8(change.value_json ? 1 : 0);
        if (change.value_json) out.str(*change.value_json);
    }
    void operator()(const PeerStarted& change) const {
        kind(Kind::kPeerStarted);
        out.u64(change.peer.value);
        out.u64(change.start.value);
    }
    void operator()(const ChangeReplicas& change) const {
        kind(Kind::kChangeReplicas);
        out.varint(change.lease_term);
        out.varint(change.changes.size());
        for (const auto& item : change.changes) {
            out.str(item.collection);
            out.u64(item.incarnation);
            out.varint(item.shard.value);
            write_set_change(out, item.change);
        }
    }
    void operator()(const CreateShardKey& change) const {
        collection_header(Kind::kCreateShardKey, change);
        write_shard_key(out, change.key);
        write_shards(out, change.shards);
    }
    void operator()(const RemoveShardKey& change) const {
        collection_header(Kind::kRemoveShardKey, change);
        write_shard_key(out, change.key);
    }
    void operator()(const StartTransfer& change) const {
        collection_header(Kind::kStartTransfer, change);
        write_transfer(out, change.transfer);
    }
    void operator()(const AbortTransfer& change) const {
        collection_header(Kind::kAbortTransfer, change);
        write_transfer_key(out, change.key);
    }
    void operator()(const RestartTransfer& change) const {
        collection_header(Kind::kRestartTransfer, change);
        write_transfer_key(out, change.key);
        out.u8(static_cast<std::uint8_t>(change.method));
    }
    void operator()(const DropReplica& change) const {
        collection_header(Kind::kDropReplica, change);
        out.varint(change.shard.value);
        out.u64(change.peer.value);
    }
    void operator()(const SetShardStage& change) const {
        collection_header(Kind::kSetShardStage, change);
        write_transfer_key(out, change.key);
        out.u8(static_cast<std::uint8_t>(change.before));
        out.u8(static_cast<std::uint8_t>(change.stage));
        out.varint(change.min_keys_version);
    }
    void operator()(const MarkTransferFilled& change) const {
        collection_header(Kind::kMarkTransferFilled, change);
        write_transfer_key(out, change.key);
    }
    void operator()(const RaiseFeatureVersion& change) const {
        kind(Kind::kRaiseFeatureVersion);
        out.varint(change.feature_version);
        out.varint(change.peers.size());
        for (const auto peer : change.peers)
            out.u64(peer.value);
    }
    void operator()(const StartResharding& change) const {
        collection_header(Kind::kStartResharding, change);
        write_shard_key(out, change.key);
        out.u64(change.peer.value);
        out.str(change.uuid);
        write_shards(out,
                     change.placed ? std::vector{*change.placed} : std::vector<ShardPlacement>());
    }
    void operator()(const StepResharding& change) const {
        collection_header(Kind::kStepResharding, change);
        out.varint(change.expected_version);
        out.u8(static_cast<std::uint8_t>(change.stage));
        out.u64(change.owner_token);
    }
    void operator()(const AbortResharding& change) const {
        collection_header(Kind::kAbortResharding, change);
    }
    void operator()(const FinishRestore& change) const {
        kind(Kind::kFinishRestore);
        out.u64(change.restore);
        out.u8(change.commit ? 1 : 0);
        out.u8(change.overwrite ? 1 : 0);
        out.varint(change.collections);
        write_string_map(out, change.aliases);
        write_string_map(out, change.cluster_keys);
    }

  private:
    template <typename CollectionChange>
    void collection_header(Kind value, const CollectionChange& change) const {
        kind(value);
        out.str(change.collection);
        out.u64(change.incarnation);
    }
    void alias(AliasKind value, std::string_view first, std::string_view second) const {
        out.u8(static_cast<std::uint8_t>(value));
        out.str(first);
        out.str(second);
    }
};

Result<CreateCollection> read_create(ByteReader& in, std::uint8_t version) {
    CreateCollection change;
    change.name = in.str();
    QD_ASSIGN(change.config, model::decode_collection_config(in.str()));
    QD_ASSIGN(change.shards, version == 1 ? read_legacy_shards(in, change.config)
                                          : read_shards(in, version > kBeforeStages));
    change.incarnation = in.u64();
    return change;
}

Result<SetCollectionConfig> read_set_config(ByteReader& in) {
    SetCollectionConfig change;
    change.name = in.str();
    change.expected_version = in.varint();
    QD_ASSIGN(change.config, model::decode_collection_config(in.str()));
    change.incarnation = in.u64();
    return change;
}

Result<SetFieldIndex> read_field_index(ByteReader& in) {
    SetFieldIndex change;
    change.collection = in.str();
    QD_ASSIGN(change.path, model::JsonPath::parse(in.str()));
    if (in.u8() != 0) {
        QD_ASSIGN(change.schema, model::decode_field_schema(in.str()));
    }
    change.incarnation = in.u64();
    return change;
}

Result<ChangeAliases> read_aliases(ByteReader& in) {
    ChangeAliases change;
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        const auto kind = in.u8();
        auto first = std::string(in.str());
        auto second = std::string(in.str());
        switch (static_cast<AliasKind>(kind)) {
            case AliasKind::kPut:
                change.actions.emplace_back(PutAlias{first, second});
                break;
            case AliasKind::kRemove:
                change.actions.emplace_back(RemoveAlias{first});
                break;
            case AliasKind::kRename:
                change.actions.emplace_back(RenameAlias{first, second});
                break;
            default:
                return Error{ErrorCode::kFormat,
                             fmt::format("metadata alias action of unknown kind {}", kind)};
        }
    }
    return change;
}

Result<ChangeReplicas> read_change_replicas(ByteReader& in) {
    ChangeReplicas change;
    change.lease_term = in.varint();
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        ReplicaChange item;
        item.collection = in.str();
        item.incarnation = in.u64();
        item.shard = ShardId(static_cast<std::uint32_t>(in.varint()));
        QD_ASSIGN(item.change, read_set_change(in));
        change.changes.push_back(std::move(item));
    }
    return change;
}

/// Reads a command for one incarnation of a collection. `read_rest` reads the remaining fields.
template <typename T, typename ReadRest>
Result<Change> read_collection_change(ByteReader& in, ReadRest read_rest) {
    T change;
    change.collection = in.str();
    change.incarnation = in.u64();
    QD_TRY(read_rest(change));
    return Change(std::move(change));
}

Result<Change> read_shard_change(Kind kind, ByteReader& in, bool staged) {
    switch (kind) {
        case Kind::kCreateShardKey:
            return read_collection_change<CreateShardKey>(
                in, [&in, staged](CreateShardKey& change) -> Status {
                    QD_ASSIGN(change.key, read_shard_key(in));
                    QD_ASSIGN(change.shards, read_shards(in, staged));
                    return {};
                });
        case Kind::kRemoveShardKey:
            return read_collection_change<RemoveShardKey>(
                in, [&in](RemoveShardKey& change) -> Status {
                    QD_ASSIGN(change.key, read_shard_key(in));
                    return {};
                });
        case Kind::kStartTransfer:
            return read_collection_change<StartTransfer>(
                in, [&in, staged](StartTransfer& change) -> Status {
                    QD_ASSIGN(change.transfer, read_transfer(in, staged));
                    return {};
                });
        case Kind::kAbortTransfer:
            return read_collection_change<AbortTransfer>(in,
                                                         [&in](AbortTransfer& change) -> Status {
                                                             change.key = read_transfer_key(in);
                                                             return {};
                                                         });
        case Kind::kRestartTransfer:
            return read_collection_change<RestartTransfer>(
                in, [&in](RestartTransfer& change) -> Status {
                    change.key = read_transfer_key(in);
                    QD_ASSIGN(change.method, read_transfer_method(in));
                    return {};
                });
        case Kind::kSetShardStage:
            return read_collection_change<SetShardStage>(
                in, [&in](SetShardStage& change) -> Status {
                    change.key = read_transfer_key(in);
                    QD_ASSIGN(change.before, read_stage(in));
                    QD_ASSIGN(change.stage, read_stage(in));
                    change.min_keys_version = in.varint();
                    return {};
                });
        case Kind::kMarkTransferFilled:
            return read_collection_change<MarkTransferFilled>(
                in, [&in](MarkTransferFilled& change) -> Status {
                    change.key = read_transfer_key(in);
                    return {};
                });
        default:
            return read_collection_change<DropReplica>(in, [&in](DropReplica& change) -> Status {
                change.shard = ShardId(static_cast<std::uint32_t>(in.varint()));
                change.peer = PeerId(in.u64());
                return {};
            });
    }
}

Result<Change> read_resharding_change(Kind kind, ByteReader& in) {
    switch (kind) {
        case Kind::kStartResharding:
            return read_collection_change<StartResharding>(
                in, [&in](StartResharding& change) -> Status {
                    QD_ASSIGN(change.key, read_optional_shard_key(in));
                    change.peer = PeerId(in.u64());
                    change.uuid = in.str();
                    QD_ASSIGN(auto placed, read_shards(in, true));
                    if (!placed.empty()) change.placed = std::move(placed.front());
                    return {};
                });
        case Kind::kStepResharding:
            return read_collection_change<StepResharding>(
                in, [&in](StepResharding& change) -> Status {
                    change.expected_version = in.varint();
                    QD_ASSIGN(change.stage, read_resharding_stage(in));
                    change.owner_token = in.u64();
                    return {};
                });
        default:
            return read_collection_change<AbortResharding>(
                in, [](AbortResharding&) { return Status(); });
    }
}

FinishRestore read_finish_restore(ByteReader& in) {
    FinishRestore change;
    change.restore = in.u64();
    change.commit = in.u8() != 0;
    change.overwrite = in.u8() != 0;
    change.collections = in.varint();
    change.aliases = read_string_map(in);
    change.cluster_keys = read_string_map(in);
    return change;
}

template <typename T>
Result<Change> as_change(Result<T> read) {
    if (!read.ok()) return std::move(read).error();
    return Change(std::move(*read));
}

Result<Change> read_change(ByteReader& in, std::uint8_t version) {
    const auto kind = in.u8();
    switch (static_cast<Kind>(kind)) {
        case Kind::kNoOp:
            return Change(NoOp{});
        case Kind::kPutPeer: {
            const PeerId peer(in.u64());
            return Change(PutPeer{peer, std::string(in.str())});
        }
        case Kind::kRemovePeer:
            return Change(RemovePeer{PeerId(in.u64())});
        case Kind::kCreateCollection:
            return as_change(read_create(in, version));
        case Kind::kSetCollectionConfig:
            return as_change(read_set_config(in));
        case Kind::kRemoveCollection: {
            RemoveCollection change;
            change.name = in.str();
            change.incarnation = in.u64();
            return Change(std::move(change));
        }
        case Kind::kSetFieldIndex:
            return as_change(read_field_index(in));
        case Kind::kChangeAliases:
            return as_change(read_aliases(in));
        case Kind::kAdmitPeer: {
            const PeerId peer(in.u64());
            return Change(AdmitPeer{peer, std::string(in.str())});
        }
        case Kind::kPeerStarted: {
            const PeerId peer(in.u64());
            return Change(PeerStarted{peer, replication::ProcessStart(in.u64())});
        }
        case Kind::kChangeReplicas:
            return as_change(read_change_replicas(in));
        case Kind::kCreateShardKey:
        case Kind::kRemoveShardKey:
        case Kind::kStartTransfer:
        case Kind::kAbortTransfer:
        case Kind::kRestartTransfer:
        case Kind::kDropReplica:
        case Kind::kSetShardStage:
        case Kind::kMarkTransferFilled:
            return read_shard_change(static_cast<Kind>(kind), in, version > kBeforeStages);
        case Kind::kRaiseFeatureVersion: {
            RaiseFeatureVersion change;
            change.feature_version = static_cast<std::uint32_t>(in.varint());
            for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining)
                change.peers.emplace_back(in.u64());
            return Change(std::move(change));
        }
        case Kind::kStartResharding:
        case Kind::kStepResharding:
        case Kind::kAbortResharding:
            return read_resharding_change(static_cast<Kind>(kind), in);
        case Kind::kFinishRestore:
            return Change(read_finish_restore(in));
        case Kind::kSetClusterKey: {
            SetClusterKey change;
            change.key = in.str();
            if (in.u8() != 0) change.value_json = in.str();
            return Change(std::move(change));
        }
    }
    return Error{ErrorCode::kFormat, fmt::format("metadata entry of unknown kind {}", kind)};
}

}  // namespace

std::string encode(const Command& command) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(kVersion);
    out.u64(command.id.origin);
    out.u64(command.id.counter);
    std::visit(Encoder{out}, command.change);
    return bytes;
}

Result<Command> decode_command(std::string_view bytes) {
    ByteReader in(bytes);
    const auto version = in.u8();
    if (version < kOldestVersion || version > kVersion) {
        return Error{ErrorCode::kFormat,
                     fmt::format("metadata entry of version {}, this build reads {} to {}", version,
                                 kOldestVersion, kVersion)};
    }
    Command command;
    command.id.origin = in.u64();
    command.id.counter = in.u64();
    QD_ASSIGN(command.change, read_change(in, version));
    if (!in.ok() || !in.at_end())
        return Error{ErrorCode::kChecksum, "a metadata entry is truncated or has trailing bytes"};
    return command;
}

}  // namespace qdrantd::meta
