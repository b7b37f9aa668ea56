// SPDX-License-Identifier: Apache-2.0
#include <fmt/format.h>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/ui/web_assets.hpp>

#include "api/rest/codec/monitoring/encode_cluster.hpp"
#include "api/rest/json/json_text.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

/// How long one probe may wait for the condition (spec cluster.md §2.4).
constexpr std::chrono::milliseconds kReadyWait{500};

void send_text(Responder& responder, std::uint32_t status, std::string body) {
    Response response;
    response.status = status;
    response.content_type = "text/plain; charset=utf-8";
    response.body = std::move(body);
    responder.send(std::move(response));
}

void append_version(std::string& out, const std::string& version) {
    out += R"("version":)";
    append_json_string(out, version);
}

void root(const Services& services, Responder responder) {
    Response response;
    response.body = R"({"title":"qdrant - vector search engine",)";
    append_version(response.body, services.options.version);
    if (!services.options.commit.empty()) {
        response.body += R"(,"commit":)";
        append_json_string(response.body, services.options.commit);
    }
    response.body.push_back('}');
    responder.send(std::move(response));
}

/// The status tells whether this peer is to get requests, and stays once it is; the text tells how
/// the shards are now.
void ready(const Services& services, Responder responder) {
    services.cluster.ready(
        Deadline::after(kReadyWait),
        [&services, responder = std::move(responder)](Result<bool> is) mutable {
            const auto health = services.health != nullptr ? services.health->last() : nullptr;
            const bool here = is.ok() && *is;
            const bool all = !health || health->verdict < cluster::Severity::kUnavailable;
            send_text(responder, here ? 200 : 503,
                      here && all ? "all shards are ready" : "some shards are not ready");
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
            send_text(responder, 200, "healthz check passed");
        });
    }
    router.add_probe("/readyz", [&services](Request&, Responder responder) {
        ready(services, std::move(responder));
    });
    add_route(router, services, Method::kGet, "/openapi.json", send_openapi);
}

void add_unimplemented_routes(Router& router) {
    struct Unserved {
        Method method;
        std::string_view pattern;
    };
    using enum Method;
    constexpr std::string_view kC = "/collections/{collection_name}";
    constexpr std::array kTop{
        Unserved{kGet, "/issues"},
        Unserved{kDelete, "/issues"},
        Unserved{kGet, "/logger"},
        Unserved{kPost, "/logger"},
        Unserved{kGet, "/profiler/slow_requests"},
        Unserved{kGet, "/snapshots"},
        Unserved{kPost, "/snapshots"},
        Unserved{kGet, "/snapshots/{snapshot_name}"},
        Unserved{kDelete, "/snapshots/{snapshot_name}"},
    };
    constexpr std::array kCollection{
        Unserved{kGet, "/snapshots"},
        Unserved{kPost, "/snapshots"},
        Unserved{kGet, "/snapshots/{snapshot_name}"},
        Unserved{kDelete, "/snapshots/{snapshot_name}"},
        Unserved{kPut, "/snapshots/recover"},
        Unserved{kPost, "/snapshots/upload"},
        Unserved{kGet, "/shards/{shard_id}/snapshots"},
        Unserved{kPost, "/shards/{shard_id}/snapshots"},
        Unserved{kGet, "/shards/{shard_id}/snapshots/{snapshot_name}"},
        Unserved{kDelete, "/shards/{shard_id}/snapshots/{snapshot_name}"},
        Unserved{kPut, "/shards/{shard_id}/snapshots/recover"},
        Unserved{kPost, "/shards/{shard_id}/snapshots/upload"},
        Unserved{kGet, "/shards/{shard_id}/snapshot"},
        Unserved{kGet, "/shards/{shard_id}/snapshot/partial/manifest"},
        Unserved{kPost, "/shards/{shard_id}/snapshot/partial/create"},
        Unserved{kPost, "/shards/{shard_id}/snapshot/partial/recover"},
        Unserved{kPost, "/shards/{shard_id}/snapshot/partial/recover_from"},
    };
    const auto add = [&router](Method method, const std::string& pattern) {
        router.add(method, pattern, [pattern](Request&, Responder responder) {
            responder.reject(unsupported(fmt::format("endpoint `{}`", pattern)));
        });
    };
    for (const auto& entry : kTop)
        add(entry.method, std::string(entry.pattern));
    for (const auto& entry : kCollection)
        add(entry.method, std::string(kC) + std::string(entry.pattern));
}

}  // namespace qdrantd::rest
