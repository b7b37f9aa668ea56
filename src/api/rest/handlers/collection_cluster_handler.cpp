// SPDX-License-Identifier: Apache-2.0
// Where the copies of a collection's shards are, and changes of that (spec cluster.md §2.5-2.6).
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
    const auto read = [&services, name = request.params[0], digests = *digests](Responder to) {
        services.collections.cluster_info(
            name, digests, Deadline::after(services.options.read_timeout),
            [to = std::move(to)](Result<cluster::CollectionClusterInfo> info) mutable {
                if (!info.ok()) return to.error(info.error());
                to.ok([&](std::string& out) { append_collection_cluster(out, *info); });
            });
    };
    read_metadata(services, request, std::move(responder), read);
}

void get_keys(const Services& services, Request& request, Responder responder) {
    const auto read = [&services, name = request.params[0]](Responder to) {
        services.collections.shard_keys(
            name,
            [to = std::move(to)](Result<std::optional<std::vector<model::ShardKey>>> keys) mutable {
                if (!keys.ok()) return to.error(keys.error());
                to.ok([&](std::string& out) { append_shard_keys(out, *keys); });
            });
    };
    read_metadata(services, request, std::move(responder), read);
}

/// Decodes the body and proposes what it asks for.
template <typename T>
void change(const Services& services, Request& request, Responder responder,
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
    change(services, request, std::move(responder), decode_cluster_operation);
}

void put_key(const Services& services, Request& request, Responder responder) {
    change(services, request, std::move(responder), decode_create_sharding_key);
}

void delete_key(const Services& services, Request& request, Responder responder) {
    change(services, request, std::move(responder), decode_drop_sharding_key);
}

}  // namespace

void add_collection_cluster_routes(Router& router, const Services& services) {
    const auto add = [&](Method method, std::string_view pattern, ServiceHandler handler) {
        add_route(router, services, method, pattern, handler);
    };
    add(Method::kGet, "/collections/{collection_name}/cluster", get_cluster);
    add(Method::kPost, "/collections/{collection_name}/cluster", post_cluster);
    add(Method::kGet, "/collections/{collection_name}/shards", get_keys);
    add(Method::kPut, "/collections/{collection_name}/shards", put_key);
    add(Method::kPost, "/collections/{collection_name}/shards/delete", delete_key);
}

}  // namespace qdrantd::rest
