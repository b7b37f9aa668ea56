// SPDX-License-Identifier: Apache-2.0
// Handlers that report and change the placement of a collection's replicas.
#include "api/rest/codec/collection/decode_cluster.hpp"
#include "api/rest/codec/collection/encode_collection.hpp"
#include "api/rest/handlers/metadata_read.hpp"
#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

void get_cluster(const Services& services, Request& request, Responder responder) {
    const auto params = QueryParams::parse(request.query);
    if (!params.ok()) return responder.reject(params.error());
    const auto digests = params->flag("digests", false);
    if (!digests.ok()) return responder.reject(digests.error());
    const auto read = [&services, name = request.params[0], digests = *digests](Responder reply) {
        services.collections.cluster_info(
            name, digests, Deadline::after(services.options.read_timeout),
            [reply = std::move(reply)](Result<cluster::CollectionClusterInfo> info) mutable {
                if (!info.ok()) return reply.error(info.error());
                reply.ok([&](std::string& out) { append_collection_cluster(out, *info); });
            });
    };
    read_metadata(services, request, std::move(responder), read);
}

void list_shard_keys(const Services& services, Request& request, Responder responder) {
    const auto read = [&services, name = request.params[0]](Responder reply) {
        services.collections.shard_keys(
            name, [reply = std::move(reply)](
                      Result<std::optional<std::vector<model::ShardKey>>> keys) mutable {
                if (!keys.ok()) return reply.error(keys.error());
                reply.ok([&](std::string& out) { append_shard_keys(out, *keys); });
            });
    };
    read_metadata(services, request, std::move(responder), read);
}

/// Decodes the body and proposes the operation to the cluster.
template <typename T>
void propose_cluster_change(const Services& services, Request& request, Responder responder,
                            Result<T> (*decode)(const JsonValue&)) {
    const auto params = QueryParams::parse(request.query);
    if (!params.ok()) return responder.reject(params.error());
    const auto deadline = params->admin_deadline();
    if (!deadline.ok()) return responder.reject(deadline.error());
    auto decoded = decode_body(request, decode);
    if (!decoded.ok()) return responder.reject(decoded.error());
    services.collections.change_cluster(std::move(request.params[0]), *std::move(decoded),
                                        *deadline, reply_bool(std::move(responder)));
}

void post_cluster(const Services& services, Request& request, Responder responder) {
    propose_cluster_change(services, request, std::move(responder), decode_cluster_operation);
}

void create_shard_key(const Services& services, Request& request, Responder responder) {
    propose_cluster_change(services, request, std::move(responder), decode_create_sharding_key);
}

void delete_shard_key(const Services& services, Request& request, Responder responder) {
    propose_cluster_change(services, request, std::move(responder), decode_drop_sharding_key);
}

}  // namespace

void add_collection_cluster_routes(Router& router, const Services& services) {
    const auto add = [&](Method method, std::string_view pattern, ServiceHandler handler) {
        add_route(router, services, method, pattern, handler);
    };
    add(Method::kGet, "/collections/{collection_name}/cluster", get_cluster);
    add(Method::kPost, "/collections/{collection_name}/cluster", post_cluster);
    add(Method::kGet, "/collections/{collection_name}/shards", list_shard_keys);
    add(Method::kPut, "/collections/{collection_name}/shards", create_shard_key);
    add(Method::kPost, "/collections/{collection_name}/shards/delete", delete_shard_key);
}

}  // namespace qdrantd::rest
