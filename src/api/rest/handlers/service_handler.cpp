// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/ui/web_assets.hpp>

#include "api/rest/codec/monitoring/encode_cluster.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

/// How long one probe may wait for the peer to become ready.
constexpr std::chrono::milliseconds kReadyWait{500};

void root(const Services& services, Responder responder) {
    responder.send({.body = model::json_text({{"title", "qdrant - vector search engine"},
                                              {"version", services.options.version},
                                              {"commit", unless_empty(services.options.commit)}})});
}

/// The status says whether this peer should receive requests, and stays 200 once it is. The text
/// reflects the current state of the shards.
void ready(const Services& services, Responder responder) {
    services.cluster.ready(
        Deadline::after(kReadyWait),
        [&services, responder = std::move(responder)](Result<bool> is_ready) mutable {
            const auto health = services.health != nullptr ? services.health->last() : nullptr;
            const bool peer_ready = is_ready.ok() && *is_ready;
            const bool shards_ready = !health || health->verdict < cluster::Severity::kUnavailable;
            responder.send_text(peer_ready ? 200 : 503, peer_ready && shards_ready
                                                            ? "all shards are ready"
                                                            : "some shards are not ready");
        });
}

/// The build packs the document with the files of the web UI, even if it cannot build the web UI.
void send_openapi(const Services& /*services*/, Request& /*request*/, Responder responder) {
    const auto* document = ui::find_web_asset("openapi.json");
    QD_ASSERT(document != nullptr);
    Response response;
    response.body = std::string(document->content);
    responder.send(std::move(response));
}

}  // namespace

void add_service_routes(Router& router, const Services& services) {
    router.add_probe(
        "/", [&services](Request&, Responder responder) { root(services, std::move(responder)); });
    for (const auto* path : {"/healthz", "/livez"}) {
        router.add_probe(path, [](Request&, Responder responder) {
            responder.send_text(200, "healthz check passed");
        });
    }
    router.add_probe("/readyz", [&services](Request&, Responder responder) {
        ready(services, std::move(responder));
    });
    add_route(router, services, Method::kGet, "/openapi.json", send_openapi);
}

void add_unimplemented_routes(Router& router) {
    struct Endpoint {
        Method method;
        std::string_view pattern;
    };
    using enum Method;
    constexpr std::string_view kCollectionPath = "/collections/{collection_name}";
    constexpr std::array kServerEndpoints{
        Endpoint{kGet, "/issues"},
        Endpoint{kDelete, "/issues"},
        Endpoint{kGet, "/logger"},
        Endpoint{kPost, "/logger"},
        Endpoint{kGet, "/profiler/slow_requests"},
        Endpoint{kGet, "/snapshots"},
        Endpoint{kPost, "/snapshots"},
        Endpoint{kGet, "/snapshots/{snapshot_name}"},
        Endpoint{kDelete, "/snapshots/{snapshot_name}"},
    };
    constexpr std::array kCollectionEndpoints{
        Endpoint{kGet, "/snapshots"},
        Endpoint{kPost, "/snapshots"},
        Endpoint{kGet, "/snapshots/{snapshot_name}"},
        Endpoint{kDelete, "/snapshots/{snapshot_name}"},
        Endpoint{kPut, "/snapshots/recover"},
        Endpoint{kPost, "/snapshots/upload"},
        Endpoint{kGet, "/shards/{shard_id}/snapshots"},
        Endpoint{kPost, "/shards/{shard_id}/snapshots"},
        Endpoint{kGet, "/shards/{shard_id}/snapshots/{snapshot_name}"},
        Endpoint{kDelete, "/shards/{shard_id}/snapshots/{snapshot_name}"},
        Endpoint{kPut, "/shards/{shard_id}/snapshots/recover"},
        Endpoint{kPost, "/shards/{shard_id}/snapshots/upload"},
        Endpoint{kGet, "/shards/{shard_id}/snapshot"},
        Endpoint{kGet, "/shards/{shard_id}/snapshot/partial/manifest"},
        Endpoint{kPost, "/shards/{shard_id}/snapshot/partial/create"},
        Endpoint{kPost, "/shards/{shard_id}/snapshot/partial/recover"},
        Endpoint{kPost, "/shards/{shard_id}/snapshot/partial/recover_from"},
    };
    const auto add = [&router](Method method, const std::string& pattern) {
        router.add(method, pattern, [pattern](Request&, Responder responder) {
            responder.reject(unsupported(fmt::format("endpoint `{}`", pattern)));
        });
    };
    for (const auto& entry : kServerEndpoints)
        add(entry.method, std::string(entry.pattern));
    for (const auto& entry : kCollectionEndpoints)
        add(entry.method, std::string(kCollectionPath) + std::string(entry.pattern));
}

}  // namespace qdrantd::rest
