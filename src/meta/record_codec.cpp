// SPDX-License-Identifier: Apache-2.0
#include "meta/record_codec.hpp"

#include <fmt/core.h>

#include <qdrantd/meta/replica_codec.hpp>
#include <qdrantd/model/config/collection_config_json.hpp>

#include "meta/rules/replica_set_rules.hpp"

namespace qdrantd::meta {

namespace {

/// Precedes a record that carries a version. The oldest format starts with the uid, which is never
/// 0.
constexpr std::uint64_t kVersioned = 0;
constexpr std::uint8_t kRecordVersion = 3;
/// Written only for a record with a resharding, because older builds cannot read it.
constexpr std::uint8_t kRecordWithResharding = 4;
constexpr std::uint8_t kRecordBeforeStages = 2;

enum class KeyKind : std::uint8_t { kNone = 0, kNumber = 1, kWord = 2 };

ShardId read_shard(ByteReader& in) { return ShardId(static_cast<std::uint32_t>(in.varint())); }

/// Reads the fields that the unversioned and versioned formats share.
Status read_common_fields(ByteReader& in, CollectionRecord& record) {
    record.incarnation = in.u64();
    record.config_version = in.varint();
    QD_ASSIGN(record.config, model::decode_collection_config(in.str()));
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        QD_ASSIGN(auto path, model::JsonPath::parse(in.str()));
        QD_ASSIGN(const auto schema, model::decode_field_schema(in.str()));
        record.schema.emplace(std::move(path), schema);
    }
    return {};
}

}  // namespace

void write_shard_key(ByteWriter& out, const std::optional<model::ShardKey>& key) {
    if (!key) {
        out.u8(static_cast<std::uint8_t>(KeyKind::kNone));
    } else if (const auto* number = std::get_if<std::uint64_t>(&*key)) {
        out.u8(static_cast<std::uint8_t>(KeyKind::kNumber));
        out.u64(*number);
    } else {
        out.u8(static_cast<std::uint8_t>(KeyKind::kWord));
        out.str(std::get<std::string>(*key));
    }
}

Result<model::ShardKey> read_shard_key(ByteReader& in) {
    QD_ASSIGN(auto key, read_optional_shard_key(in));
    if (!key) return Error{ErrorCode::kFormat, "a shard key is missing"};
    return std::move(*key);
}

Result<std::optional<model::ShardKey>> read_optional_shard_key(ByteReader& in) {
    std::optional<model::ShardKey> key;
    const auto kind = in.u8();
    switch (static_cast<KeyKind>(kind)) {
        case KeyKind::kNone:
            return key;
        case KeyKind::kNumber:
            key = in.u64();
            return key;
        case KeyKind::kWord:
            key = std::string(in.str());
            return key;
    }
    return Error{ErrorCode::kFormat, fmt::format("a shard key of unknown kind {}", kind)};
}

void write_shards(ByteWriter& out, const std::vector<ShardPlacement>& shards) {
    out.varint(shards.size());
    for (const auto& placement : shards) {
        out.varint(placement.shard.value);
        write_shard_key(out, placement.key);
        write_replica_set(out, placement.set);
        out.u8(static_cast<std::uint8_t>(placement.stage));
        out.varint(placement.min_keys_version);
    }
}

Result<ShardStage> read_stage(ByteReader& in) {
    const auto value = in.u8();
    if (value > static_cast<std::uint8_t>(ShardStage::kAbandoned))
        return Error{ErrorCode::kFormat, fmt::format("unknown shard stage {}", value)};
    return static_cast<ShardStage>(value);
}

Result<std::vector<ShardPlacement>> read_shards(ByteReader& in, bool staged) {
    std::vector<ShardPlacement> shards;
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        ShardPlacement placement;
        placement.shard = read_shard(in);
        QD_ASSIGN(placement.key, read_optional_shard_key(in));
        QD_ASSIGN(placement.set, read_replica_set(in));
        if (staged) {
            QD_ASSIGN(placement.stage, read_stage(in));
            placement.min_keys_version = in.varint();
        }
        shards.push_back(std::move(placement));
    }
    return shards;
}

Result<std::vector<ShardPlacement>> read_legacy_shards(ByteReader& in,
                                                       const model::CollectionConfig& config) {
    std::vector<ShardPlacement> shards;
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        const auto shard = read_shard(in);
        std::vector<PeerId> peers;
        for (auto replicas = in.varint(); replicas > 0 && in.ok(); --replicas)
            peers.emplace_back(in.u64());
        auto& placement = shards.emplace_back(shard, peers);
        placement.set.write_consistency_factor = config.params.write_consistency_factor;
    }
    return shards;
}

void write_transfer_key(ByteWriter& out, const TransferKey& key) {
    out.varint(key.shard.value);
    out.u8(key.to_shard ? 1 : 0);
    if (key.to_shard) out.varint(key.to_shard->value);
    out.u64(key.from.value);
    out.u64(key.to.value);
}

TransferKey read_transfer_key(ByteReader& in) {
    TransferKey key;
    key.shard = read_shard(in);
    if (in.u8() != 0) key.to_shard = read_shard(in);
    key.from = PeerId(in.u64());
    key.to = PeerId(in.u64());
    return key;
}

Result<TransferMethod> read_transfer_method(ByteReader& in) {
    const auto value = in.u8();
    if (value > static_cast<std::uint8_t>(TransferMethod::kReshardingStreamRecords))
        return Error{ErrorCode::kFormat, fmt::format("unknown transfer method {}", value)};
    return static_cast<TransferMethod>(value);
}

void write_transfer(ByteWriter& out, const Transfer& transfer) {
    write_transfer_key(out, transfer.key);
    out.u8(transfer.keep_source ? 1 : 0);
    out.u8(static_cast<std::uint8_t>(transfer.method));
    out.str(transfer.filter);
    out.u8(transfer.filled ? 1 : 0);
}

Result<Transfer> read_transfer(ByteReader& in, bool staged) {
    Transfer transfer;
    transfer.key = read_transfer_key(in);
    transfer.keep_source = in.u8() != 0;
    QD_ASSIGN(transfer.method, read_transfer_method(in));
    transfer.filter = in.str();
    if (staged) transfer.filled = in.u8() != 0;
    return transfer;
}

Result<ReshardingStage> read_resharding_stage(ByteReader& in) {
    const auto value = in.u8();
    if (value > static_cast<std::uint8_t>(ReshardingStage::kFinished))
        return Error{ErrorCode::kFormat, fmt::format("unknown resharding stage {}", value)};
    return static_cast<ReshardingStage>(value);
}

static void write_resharding(ByteWriter& out, const Resharding& resharding) {
    out.u8(resharding.up ? 1 : 0);
    out.varint(resharding.shard.value);
    out.u64(resharding.peer.value);
    write_shard_key(out, resharding.key);
    out.str(resharding.uuid);
    out.u8(static_cast<std::uint8_t>(resharding.stage));
    out.varint(resharding.version);
    out.u64(resharding.owner_token);
}

static Result<Resharding> read_resharding(ByteReader& in) {
    Resharding resharding;
    resharding.up = in.u8() != 0;
    resharding.shard = read_shard(in);
    resharding.peer = PeerId(in.u64());
    QD_ASSIGN(resharding.key, read_optional_shard_key(in));
    resharding.uuid = in.str();
    QD_ASSIGN(resharding.stage, read_resharding_stage(in));
    resharding.version = in.varint();
    resharding.owner_token = in.u64();
    return resharding;
}

void write_collection(ByteWriter& out, const CollectionRecord& record) {
    out.varint(kVersioned);
    out.u8(record.resharding ? kRecordWithResharding : kRecordVersion);
    out.varint(record.uid);
    out.u64(record.incarnation);
    out.varint(record.config_version);
    out.str(model::encode_collection_config(record.config));
    out.varint(record.schema.size());
    for (const auto& [path, schema] : record.schema) {
        out.str(path.to_string());
        out.str(model::encode_field_schema(schema));
    }
    write_shards(out, record.shards);
    out.varint(record.next_shard);
    out.varint(record.transfers.size());
    for (const auto& transfer : record.transfers)
        write_transfer(out, transfer);
    out.varint(record.keys_version);
    if (record.resharding) write_resharding(out, *record.resharding);
}

Result<CollectionRecord> read_collection(ByteReader& in) {
    CollectionRecord record;
    record.uid = in.varint();
    if (record.uid != kVersioned) {
        QD_TRY(read_common_fields(in, record));
        QD_ASSIGN(record.shards, read_legacy_shards(in, record.config));
        record.next_shard = next_shard_after(record.shards);
        return record;
    }
    const auto version = in.u8();
    if (version < kRecordBeforeStages || version > kRecordWithResharding) {
        return Error{ErrorCode::kFormat, fmt::format("a collection of version {}, this build reads "
                                                     "up to {}",
                                                     version, kRecordWithResharding)};
    }
    const bool staged = version > kRecordBeforeStages;
    record.uid = in.varint();
    QD_TRY(read_common_fields(in, record));
    QD_ASSIGN(record.shards, read_shards(in, staged));
    record.next_shard = static_cast<std::uint32_t>(in.varint());
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        QD_ASSIGN(auto transfer, read_transfer(in, staged));
        record.transfers.push_back(std::move(transfer));
    }
    if (staged) record.keys_version = in.varint();
    if (version == kRecordWithResharding) {
        QD_ASSIGN(record.resharding, read_resharding(in));
    }
    return record;
}

void write_string_map(ByteWriter& out, const std::map<std::string, std::string>& strings) {
    out.varint(strings.size());
    for (const auto& [key, value] : strings) {
        out.str(key);
        out.str(value);
    }
}

std::map<std::string, std::string> read_string_map(ByteReader& in) {
    std::map<std::string, std::string> strings;
    for (auto remaining = in.varint(); remaining > 0 && in.ok(); --remaining) {
        auto key = std::string(in.str());
        strings[std::move(key)] = in.str();
    }
    return strings;
}

void write_proposal_result(ByteWriter& out, const ProposalResult& result) {
    out.u64(result.id.origin);
    out.u64(result.id.counter);
    out.u8(result.changed ? 1 : 0);
    out.u8(result.error_code);
    out.str(result.error);
}

ProposalResult read_proposal_result(ByteReader& in) {
    ProposalResult result;
    result.id.origin = in.u64();
    result.id.counter = in.u64();
    result.changed = in.u8() != 0;
    result.error_code = in.u8();
    result.error = in.str();
    return result;
}

}  // namespace qdrantd::meta
