// SPDX-License-Identifier: Apache-2.0
// Handlers that report and change the placement of a collection's replicas.
#include "api/rest/codec/collection/decode_cluster.hpp"
#include "api/rest/codec/collection/encode_collection.hpp"
#include "api/rest/handlers/metadata_read.hpp"
#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

Status get_cluster(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const bool digests, query_flag(request, "digests", false));
    QD_ASSIGN(const bool primaries, query_flag(request, "primaries", false));
    const auto read = [&services, name = request.params[0], digests, primaries](Responder reply) {
        services.collections.cluster_info(
            name, digests, Deadline::after(services.options.read_timeout),
            [reply = std::move(reply),
             primaries](const Result<cluster::CollectionClusterInfo>& info) mutable {
                if (!info.ok()) return reply.error(info.error());
                reply.ok(
                    [&](JsonWriter& out) { append_collection_cluster(out, *info, primaries); });
            });
    };
    read_metadata(services, request, std::move(responder), read);
    return {};
}

void list_shard_keys(const Services& services, Request& request, Responder responder) {
    const auto read = [&services, name = request.params[0]](Responder reply) {
        services.collections.shard_keys(name, reply_with(std::move(reply), append_shard_keys));
    };
    read_metadata(services, request, std::move(responder), read);
}

/// Decodes the body and proposes the operation to the cluster.
template <auto kDecode>
Status change_cluster(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const auto deadline, admin_deadline(request));
    QD_ASSIGN(auto operation, decode_body(request, kDecode));
    services.collections.change_cluster(std::move(request.params[0]), std::move(operation),
                                        deadline, reply_bool(std::move(responder)));
    return {};
}

}  // namespace

void add_collection_cluster_routes(Router& router, const Services& services) {
    const auto add = [&](Method method, std::string_view pattern, auto handler) {
        add_route(router, services, method, pattern, handler);
    };
    add(Method::kGet, "/collections/{collection_name}/cluster", get_cluster);
    add(Method::kPost, "/collections/{collection_name}/cluster",
        change_cluster<decode_cluster_operation>);
    add(Method::kGet, "/collections/{collection_name}/shards", list_shard_keys);
    add(Method::kPut, "/collections/{collection_name}/shards",
        change_cluster<decode_create_sharding_key>);
    add(Method::kPost, "/collections/{collection_name}/shards/delete",
        change_cluster<decode_drop_sharding_key>);
}

}  // namespace qdrantd::rest
