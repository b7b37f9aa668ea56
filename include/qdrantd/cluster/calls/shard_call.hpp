// SPDX-License-Identifier: Apache-2.0
// Bytes of the calls to a shard of another peer (docs/formats/peer-wire.md): which shard is meant
// and how, in front of the request; and the answers that model/wire.hpp does not have.
// Thread safety: pure functions. Errors: kFormat for bytes that are cut, damaged or of another
// version.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <qdrantd/collection/collection.hpp>
#include <qdrantd/collection/shard_client.hpp>
#include <qdrantd/collection/shard_replica.hpp>

namespace qdrantd::cluster {

/// A shard of one life of one collection.
struct ShardAddress {
    std::uint64_t uid = 0;          // of the collection
    std::uint64_t incarnation = 0;  // of the collection
    ShardId shard;
    bool operator==(const ShardAddress&) const = default;
};

void append_address(const ShardAddress& address, std::string& out);
/// Takes it off the front of `bytes`.
Result<ShardAddress> consume_address(std::string_view& bytes);

/// A write's deadline bounds its wait, which the other peer answers for; its own answer is waited
/// for so much longer: the deadline of the call.
inline constexpr auto kWriteGrace = std::chrono::seconds(1);
/// The deadline travels as the time that is left.
void append_write_options(const collection::WriteOptions& options, std::string& out);
/// The write's deadline is never later than that of the call, `call`, allows: the time it took to
/// get here counts.
Result<collection::WriteOptions> consume_write_options(std::string_view& bytes, Deadline call);
/// Its deadline is that of the call. A report that is wanted is a new one at the called peer.
void append_read_options(const collection::ReadOptions& options, std::string& out);
Result<collection::ReadOptions> consume_read_options(std::string_view& bytes, Deadline deadline);
/// Puts what a copy did for its answer in front of it.
std::string prepend_read_report(const model::ReadReport& report, std::string_view answer);
/// Takes it off. Nothing where the peer's version does not tell.
Result<std::optional<model::ReadReport>> consume_read_report(std::string& answer);

/// A payload index that is waited for, and the entry of the metadata from which on it is wanted.
struct WaitIndexedRequest {
    std::uint64_t applied = 0;
    model::JsonPath path;
    model::FieldSchema schema;
};
void append_wait_indexed_request(const WaitIndexedRequest& index, std::string& out);
Result<WaitIndexedRequest> decode_wait_indexed_request(std::string_view bytes);

/// Asks whether writes that were routed by older keys are over, once the entry is applied.
struct WritesDrainedRequest {
    std::uint64_t applied = 0;
    std::uint64_t keys_version = 0;
};
void append_writes_drained_request(const WritesDrainedRequest& asked, std::string& out);
Result<WritesDrainedRequest> decode_writes_drained_request(std::string_view bytes);

/// Answers of kChangedSince and kRoutingVersions.
std::string encode_changed_points(const shard::ChangedPoints& changed);
Result<shard::ChangedPoints> decode_changed_points(std::string_view bytes);
std::string encode_routing_versions(const collection::Collection::RoutingVersions& keys);
Result<collection::Collection::RoutingVersions> decode_routing_versions(std::string_view bytes);

/// An answer that is one number.
std::string encode_number_response(std::uint64_t number);
Result<std::uint64_t> decode_number_response(std::string_view bytes);
std::string encode_shard_info(const shard::ShardInfo& info);
Result<shard::ShardInfo> decode_shard_info(std::string_view bytes);

}  // namespace qdrantd::cluster
