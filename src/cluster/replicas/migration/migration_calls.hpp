// SPDX-License-Identifier: Apache-2.0
// The RPCs of migration jobs; see docs/formats/peer-wire.md.
#pragma once

#include <qdrantd/cluster/replicas/protocol/replica_calls.hpp>
#include <qdrantd/collection/collection.hpp>
#include <qdrantd/model/wire.hpp>
#include <qdrantd/shard/changed_points.hpp>

namespace qdrantd::cluster::replica_calls {

struct ChangesQuery {
    ShardRequest address;
    OpSeq since;
};
inline void serialize(WireCodec& codec, ChangesQuery& query) {
    codec.nested(query.address);
    codec.varint(query.since);
}
struct ChangesResponse {
    shard::ChangedPoints changed;
};
inline void serialize(WireCodec& codec, ChangesResponse& response) {
    auto& changed = response.changed;
    std::string ids;
    if (!codec.decoding()) model::append_wire(model::RetrieveRequest{changed.ids, {}, {}}, ids);
    codec.varint(changed.until);
    codec.rest(ids);
    if (!codec.decoding()) return;
    auto request = model::read_wire<model::RetrieveRequest>(ids);
    codec.require(request.ok());
    if (request.ok()) changed.ids = std::move(request->ids);
}
inline constexpr PeerMethod<ChangesQuery, ChangesResponse> kChangedSince{CallKind::kChangedSince};

struct RoutingResponse {
    collection::Collection::RoutingVersions versions;
};
inline void serialize(WireCodec& codec, RoutingResponse& response) {
    codec.constant(kMessageVersion);
    codec.varint(response.versions.newest, response.versions.oldest);
    codec.require_end();
}
/// The shard in the request is 0, and only names the collection.
inline constexpr PeerMethod<ShardRequest, RoutingResponse> kRoutingVersions{
    CallKind::kRoutingVersions};

}  // namespace qdrantd::cluster::replica_calls
