// SPDX-License-Identifier: Apache-2.0
// Wire format of calls to a remote shard (docs/formats/peer-wire.md): the shard address and options
// that precede a request, and the responses that model/wire.hpp does not cover. The consume_*
// functions decode a prefix of their input and remove it.
// Thread safety: pure functions.
// Errors: kFormat for input that is truncated, corrupt or of an unknown version.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <qdrantd/collection/collection.hpp>
#include <qdrantd/collection/shard_client.hpp>
#include <qdrantd/collection/shard_replica.hpp>

namespace qdrantd::cluster {

/// Identifies a shard within one incarnation of a collection.
struct ShardAddress {
    std::uint64_t uid = 0;          // of the collection
    std::uint64_t incarnation = 0;  // of the collection
    ShardId shard;
    bool operator==(const ShardAddress&) const = default;
};

void append_address(const ShardAddress& address, std::string& out);
Result<ShardAddress> consume_address(std::string_view& bytes);

/// The remote peer enforces the deadline of a write. The deadline of the call is later by this
/// margin, so that the remote peer's response can still arrive.
inline constexpr auto kWriteGrace = std::chrono::seconds(1);
/// The deadline is encoded as the remaining time.
void append_write_options(const collection::WriteOptions& options, std::string& out);
/// Caps the deadline of the write at `call` minus kWriteGrace, so that transit time counts.
Result<collection::WriteOptions> consume_write_options(std::string_view& bytes, Deadline call);
/// The deadline is not encoded, because a read uses the deadline of its call. If the options ask
/// for a report, the decoder creates a new one.
void append_read_options(const collection::ReadOptions& options, std::string& out);
Result<collection::ReadOptions> consume_read_options(std::string_view& bytes, Deadline deadline);
/// Prefixes `response` with the report of the work that the replica did for it.
std::string prepend_read_report(const model::ReadReport& report, std::string_view response);
/// Removes the report from `response`. Returns nullopt if the peer is too old to send one.
Result<std::optional<model::ReadReport>> consume_read_report(std::string& response);

/// Waits for a payload index. `applied` is a metadata index at which the payload index is defined.
struct WaitIndexedRequest {
    std::uint64_t applied = 0;
    model::JsonPath path;
    model::FieldSchema schema;
};
void append_wait_indexed_request(const WaitIndexedRequest& index, std::string& out);
Result<WaitIndexedRequest> decode_wait_indexed_request(std::string_view bytes);

/// Asks whether the writes routed by shard keys older than `keys_version` have finished. The peer
/// responds once it has applied the metadata up to `applied`.
struct WritesDrainedRequest {
    std::uint64_t applied = 0;
    std::uint64_t keys_version = 0;
};
void append_writes_drained_request(const WritesDrainedRequest& request, std::string& out);
Result<WritesDrainedRequest> decode_writes_drained_request(std::string_view bytes);

/// Responses to kChangedSince and kRoutingVersions.
std::string encode_changed_points(const shard::ChangedPoints& changed);
Result<shard::ChangedPoints> decode_changed_points(std::string_view bytes);
std::string encode_routing_versions(const collection::Collection::RoutingVersions& keys);
Result<collection::Collection::RoutingVersions> decode_routing_versions(std::string_view bytes);

std::string encode_number_response(std::uint64_t number);
Result<std::uint64_t> decode_number_response(std::string_view bytes);
std::string encode_shard_info(const shard::ShardInfo& info);
Result<shard::ShardInfo> decode_shard_info(std::string_view bytes);

}  // namespace qdrantd::cluster
