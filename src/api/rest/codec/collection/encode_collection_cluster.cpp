// SPDX-License-Identifier: Apache-2.0
#include <fmt/core.h>

#include "api/rest/codec/collection/encode_collection.hpp"
#include "api/rest/json/json_text.hpp"

namespace qdrantd::rest {

namespace {

std::string_view method_word(meta::TransferMethod method) {
    switch (method) {
        case meta::TransferMethod::kStreamRecords:
            return "stream_records";
        case meta::TransferMethod::kSnapshot:
            return "snapshot";
        case meta::TransferMethod::kWalDelta:
            return "wal_delta";
        case meta::TransferMethod::kReshardingStreamRecords:
            return "resharding_stream_records";
    }
    return "";
}

void append_key_field(std::string& out, const std::optional<model::ShardKey>& key) {
    if (!key) return;
    out += R"(,"shard_key":)";
    append_shard_key(out, *key);
}

void append_prefixed_int(std::string& out, std::string_view name, std::uint64_t number) {
    out += name;
    append_int(out, number);
}

/// Two replicas with the same `sequence` must have the same digest.
void append_digest(std::string& out, const shard::StateDigest& digest) {
    append_prefixed_int(out, R"(,"digest":{"sequence":)", digest.applied.value);
    append_prefixed_int(out, R"(,"points":)", digest.points);
    out += fmt::format(R"(,"sum":"{:016x}{:016x}"}})", digest.sum[0], digest.sum[1]);
}

void append_scrub_result(std::string& out, const cluster::ScrubResult& last_scrub) {
    append_prefixed_int(out, R"(,"compared":{"sequence":)", last_scrub.at.value);
    out += last_scrub.equal ? R"(,"equal":true)" : R"(,"equal":false)";
    append_prefixed_int(out, R"(,"unix_time":)",
                        static_cast<std::uint64_t>(last_scrub.when / 1'000'000));
    out.push_back('}');
}

void append_degraded_primary(std::string& out, PeerId peer,
                             const shard::DegradedStatus& degraded_primary) {
    append_prefixed_int(out, R"(,"stand_in":{"peer_id":)", peer.value);
    append_prefixed_int(out, R"(,"since_unix_time":)", degraded_primary.since.value / 1'000'000);
    append_prefixed_int(out, R"(,"operations":)", degraded_primary.operations);
    out.push_back('}');
}

void append_replica(std::string& out, const cluster::ShardReplicaInfo& replica, bool is_local) {
    append_prefixed_int(out, R"({"shard_id":)", replica.shard.value);
    append_key_field(out, replica.key);
    if (is_local) {
        append_prefixed_int(out, R"(,"points_count":)", replica.points);
    } else {
        append_prefixed_int(out, R"(,"peer_id":)", replica.peer.value);
    }
    out += R"(,"state":)";
    append_json_string(out, replica.state);
    if (replica.degraded_primary)
        append_degraded_primary(out, replica.peer, *replica.degraded_primary);
    if (replica.digest) append_digest(out, *replica.digest);
    if (replica.last_scrub) append_scrub_result(out, *replica.last_scrub);
    if (!replica.corruption.empty()) {
        out += R"(,"damage":)";
        append_json_string(out, replica.corruption);
    }
    out.push_back('}');
}

void append_transfer(std::string& out, const meta::Transfer& transfer, const std::string& comment) {
    append_prefixed_int(out, R"({"shard_id":)", transfer.key.shard.value);
    if (transfer.key.to_shard)
        append_prefixed_int(out, R"(,"to_shard_id":)", transfer.key.to_shard->value);
    append_prefixed_int(out, R"(,"from":)", transfer.key.from.value);
    append_prefixed_int(out, R"(,"to":)", transfer.key.to.value);
    out += transfer.keep_source ? R"(,"sync":true,"method":)" : R"(,"sync":false,"method":)";
    append_json_string(out, method_word(transfer.method));
    if (!comment.empty()) {
        out += R"(,"comment":)";
        append_json_string(out, comment);
    }
    out.push_back('}');
}

template <typename List, typename Append>
void append_array(std::string& out, const List& list, Append append) {
    out.push_back('[');
    bool first = true;
    for (const auto& item : list) {
        if (!first) out.push_back(',');
        first = false;
        append(item);
    }
    out.push_back(']');
}

}  // namespace

void append_shard_key(std::string& out, const model::ShardKey& key) {
    if (const auto* number = std::get_if<std::uint64_t>(&key)) {
        append_int(out, *number);
    } else {
        append_json_string(out, std::get<std::string>(key));
    }
}

void append_shard_transfers(std::string& out, const cluster::CollectionClusterInfo& info) {
    std::size_t index = 0;
    append_array(out, info.transfers, [&](const auto& entry) {
        const auto at = index++;
        append_transfer(out, entry, at < info.comments.size() ? info.comments[at] : std::string());
    });
}

void append_reshardings(std::string& out, const cluster::CollectionClusterInfo& info,
                        bool with_stage) {
    using Stage = meta::ReshardingStage;
    out.push_back('[');
    if (const auto& entry = info.resharding) {
        out += entry->up ? R"({"direction":"up")" : R"({"direction":"down")";
        append_prefixed_int(out, R"(,"shard_id":)", entry->shard.value);
        append_prefixed_int(out, R"(,"peer_id":)", entry->peer.value);
        append_key_field(out, entry->key);
        out += R"(,"uuid":)";
        append_json_string(out, entry->uuid);
        if (with_stage) {
            out += R"(,"stage":)";
            append_json_string(
                out, entry->stage == Stage::kReadCommitted    ? "read_hash_ring_committed"
                     : entry->stage == Stage::kWriteCommitted ? "write_hash_ring_committed"
                                                              : "migrating_points");
        }
        out.push_back('}');
    }
    out.push_back(']');
}

void append_collection_cluster(std::string& out, const cluster::CollectionClusterInfo& info) {
    append_prefixed_int(out, R"({"peer_id":)", info.peer.value);
    append_prefixed_int(out, R"(,"shard_count":)", info.shard_count);
    out += R"(,"local_shards":)";
    append_array(out, info.local,
                 [&out](const auto& replica) { append_replica(out, replica, true); });
    out += R"(,"remote_shards":)";
    append_array(out, info.remote,
                 [&out](const auto& replica) { append_replica(out, replica, false); });
    out += R"(,"shard_transfers":)";
    append_shard_transfers(out, info);
    if (info.resharding) {
        out += R"(,"resharding_operations":)";
        append_reshardings(out, info, false);
    }
    out.push_back('}');
}

void append_shard_keys(std::string& out, const std::optional<std::vector<model::ShardKey>>& keys) {
    out += R"({"shard_keys":)";
    if (keys) {
        append_array(out, *keys, [&out](const model::ShardKey& key) {
            out += R"({"key":)";
            append_shard_key(out, key);
            out.push_back('}');
        });
    } else {
        out += "null";
    }
    out.push_back('}');
}

}  // namespace qdrantd::rest
