// SPDX-License-Identifier: Apache-2.0
// Handlers for collection snapshots and storage snapshots. Every call waits for completion.
#include <qdrantd/model/filter/datetime.hpp>

#include "api/grpc/handlers/admin_call.hpp"
#include "api/grpc/server/method_registry.hpp"
#include "qdrant/snapshots.pb.h"

namespace qdrantd::grpc_api {

namespace {

using cluster::SnapshotDescription;

/// A request for a storage snapshot has no collection name.
template <typename Request>
cluster::SnapshotScope snapshot_subject(const Request& request) {
    if constexpr (requires { request.collection_name(); }) {
        return {request.collection_name(), std::nullopt};
    } else {
        return {};
    }
}

void encode_snapshot(const SnapshotDescription& snapshot, qdrant::SnapshotDescription& out) {
    out.set_name(snapshot.name);
    out.set_size(static_cast<std::int64_t>(snapshot.size));
    if (snapshot.checksum) out.set_checksum(*snapshot.checksum);
    if (!snapshot.creation_time) return;
    constexpr std::int64_t kSecond = 1'000'000;
    if (const auto time = model::parse_datetime(*snapshot.creation_time))
        out.mutable_creation_time()->set_seconds(*time / kSecond);
}

template <typename Request>
void create_snapshot(const Services& services, const CallContext& /*call*/, Request& request,
                     Responder<qdrant::CreateSnapshotResponse> responder) {
    services.snapshots.create(
        snapshot_subject(request),
        reply_with<SnapshotDescription>(
            std::move(responder),
            [](const auto& created, qdrant::CreateSnapshotResponse& response) {
                encode_snapshot(created, *response.mutable_snapshot_description());
            }));
}

template <typename Request>
void list_snapshots(const Services& services, const CallContext& /*call*/, Request& request,
                    Responder<qdrant::ListSnapshotsResponse> responder) {
    services.snapshots.list(snapshot_subject(request),
                            reply_with<std::vector<SnapshotDescription>>(
                                std::move(responder),
                                [](const auto& snapshots, qdrant::ListSnapshotsResponse& response) {
                                    for (const auto& snapshot : snapshots)
                                        encode_snapshot(snapshot,
                                                        *response.add_snapshot_descriptions());
                                }));
}

template <typename Request>
void delete_snapshot(const Services& services, const CallContext& /*call*/, Request& request,
                     Responder<qdrant::DeleteSnapshotResponse> responder) {
    services.snapshots.remove(
        snapshot_subject(request), request.snapshot_name(),
        reply_with<bool>(std::move(responder),
                         [](bool /*removed*/, qdrant::DeleteSnapshotResponse& /*response*/) {}));
}

}  // namespace

void add_snapshot_methods(MethodRegistry& methods) {
    using namespace qdrant;  // NOLINT(google-build-using-namespace): names of messages
    methods.add("/qdrant.Snapshots/Create", create_snapshot<CreateSnapshotRequest>);
    methods.add("/qdrant.Snapshots/List", list_snapshots<ListSnapshotsRequest>);
    methods.add("/qdrant.Snapshots/Delete", delete_snapshot<DeleteSnapshotRequest>);
    methods.add("/qdrant.Snapshots/CreateFull", create_snapshot<CreateFullSnapshotRequest>);
    methods.add("/qdrant.Snapshots/ListFull", list_snapshots<ListFullSnapshotsRequest>);
    methods.add("/qdrant.Snapshots/DeleteFull", delete_snapshot<DeleteFullSnapshotRequest>);
}

}  // namespace qdrantd::grpc_api
