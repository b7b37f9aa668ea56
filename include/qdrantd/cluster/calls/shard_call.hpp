// SPDX-License-Identifier: Apache-2.0
// Wire format of calls to a remote shard (docs/formats/peer-wire.md). Reads and writes carry
// vectors, so their parts are appended to one body and decoded in place: a consume_* function
// decodes a prefix of its input and removes it. The other calls are PeerMethods. Errors: kFormat
// for input that is truncated, corrupt or of an unknown version.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <qdrantd/cluster/calls/peer_method.hpp>
#include <qdrantd/collection/collection.hpp>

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

CallKind read_kind_of(const collection::ShardRequest& request);
void append_read_request(const collection::ShardRequest& request, std::string& out);
/// REQUIRES (for both decoders): read_kind_of() can return `kind`.
Result<collection::ShardRequest> decode_read_request(CallKind kind, std::string_view bytes);
/// Unless `report` is null, the response begins with that report of the replica's work.
std::string encode_read_response(const collection::ShardResponse& response,
                                 const model::ReadReport* report);
/// Returns nullopt if the peer is too old to send a report.
Result<std::optional<model::ReadReport>> consume_read_report(std::string_view& bytes);
Result<collection::ShardResponse> decode_read_response(CallKind kind, std::string_view bytes);

struct NumberResponse {
    std::uint64_t value = 0;
};
void serialize(WireCodec& codec, NumberResponse& response);

/// Waits for a payload index. `applied` is a metadata index at which the payload index is defined.
struct WaitIndexedRequest {
    ShardAddress address;
    std::uint64_t applied = 0;
    model::JsonPath path;
    model::FieldSchema schema;
};
void serialize(WireCodec& codec, WaitIndexedRequest& request);
/// Responds with a sequence number.
inline constexpr PeerMethod<WaitIndexedRequest, NumberResponse> kWaitIndexedMethod{
    CallKind::kWhenIndexed};

/// Asks whether the writes routed by shard keys older than `keys_version` have finished. The peer
/// responds with 0 or 1 once it has applied the metadata up to `applied`.
struct WritesDrainedRequest {
    ShardAddress address;
    std::uint64_t applied = 0;
    std::uint64_t keys_version = 0;
};
void serialize(WireCodec& codec, WritesDrainedRequest& request);
inline constexpr PeerMethod<WritesDrainedRequest, NumberResponse> kWritesDrainedMethod{
    CallKind::kWritesDrained};

}  // namespace qdrantd::cluster
