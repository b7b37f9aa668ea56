// SPDX-License-Identifier: Apache-2.0
// The encoding of the records that commands, snapshots and stored rows share.
// Errors: reading past the end clears the reader's ok().
#pragma once

#include <vector>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/meta/state.hpp>

namespace qdrantd::meta {

void write_shard_key(ByteWriter& out, const std::optional<model::ShardKey>& key);
Result<model::ShardKey> read_shard_key(ByteReader& in);
Result<std::optional<model::ShardKey>> read_optional_shard_key(ByteReader& in);
/// Pass `staged` = false to read placements and transfers in the format that has no stages.
void write_shards(ByteWriter& out, const std::vector<ShardPlacement>& shards);
Result<std::vector<ShardPlacement>> read_shards(ByteReader& in, bool staged);
Result<ShardStage> read_stage(ByteReader& in);
/// Reads the oldest format, which has a list of peers for each shard instead of a replica set.
Result<std::vector<ShardPlacement>> read_legacy_shards(ByteReader& in,
                                                       const model::CollectionConfig& config);
void write_transfer_key(ByteWriter& out, const TransferKey& key);
TransferKey read_transfer_key(ByteReader& in);
Result<TransferMethod> read_transfer_method(ByteReader& in);
void write_transfer(ByteWriter& out, const Transfer& transfer);
Result<Transfer> read_transfer(ByteReader& in, bool staged);
Result<ReshardingStage> read_resharding_stage(ByteReader& in);
void write_collection(ByteWriter& out, const CollectionRecord& record);
Result<CollectionRecord> read_collection(ByteReader& in);
void write_string_map(ByteWriter& out, const std::map<std::string, std::string>& strings);
std::map<std::string, std::string> read_string_map(ByteReader& in);
void write_proposal_result(ByteWriter& out, const ProposalResult& result);
ProposalResult read_proposal_result(ByteReader& in);

}  // namespace qdrantd::meta
