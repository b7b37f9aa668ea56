// SPDX-License-Identifier: Apache-2.0
#include <charconv>

#include <fmt/core.h>

#include "api/rest/codec/monitoring/encode_cluster.hpp"
#include "api/rest/codec/monitoring/encode_health.hpp"
#include "api/rest/handlers/metadata_read.hpp"
#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"
#include "api/rest/json/json_text.hpp"

namespace qdrantd::rest {

namespace {

/// Limits the value of a metadata key, because every peer keeps all values in memory and in its
/// log.
constexpr std::size_t kMetadataValueMax = std::size_t{2} * 1024 * 1024;

void cluster_info(const Services& services, Request&, Responder responder) {
    responder.ok([&](std::string& out) { append_cluster_info(out, services.cluster.info()); });
}

void recover_cluster(const Services& services, Request&, Responder responder) {
    services.cluster.recover(reply_bool(std::move(responder)));
}

void remove_peer(const Services& services, Request& request, Responder responder) {
    const auto peer = parse_peer_id(request.params[0]);
    if (!peer.ok()) return responder.reject(peer.error());
    const auto params = QueryParams::parse(request.query);
    if (!params.ok()) return responder.reject(params.error());
    const auto force = params->flag("force", false);
    if (!force.ok()) return responder.reject(force.error());
    const auto deadline = params->admin_deadline();
    if (!deadline.ok()) return responder.reject(deadline.error());
    services.cluster.remove_peer(*peer, *force, *deadline, reply_bool(std::move(responder)));
}

void list_metadata_keys(const Services& services, Request& request, Responder responder) {
    read_metadata(services, request, std::move(responder), [&services](Responder reply) {
        services.cluster.list_keys(
            [reply = std::move(reply)](Result<std::vector<std::string>> keys) mutable {
                if (!keys.ok()) return reply.error(keys.error());
                reply.ok([&](std::string& out) {
                    out.push_back('[');
                    for (std::size_t i = 0; i < keys->size(); ++i) {
                        if (i > 0) out.push_back(',');
                        append_json_string(out, (*keys)[i]);
                    }
                    out.push_back(']');
                });
            });
    });
}

void get_metadata_key(const Services& services, Request& request, Responder responder) {
    read_metadata(services, request, std::move(responder),
                  [&services, key = std::move(request.params[0])](Responder reply) mutable {
                      services.cluster.get_key(
                          std::move(key), [reply = std::move(reply)](
                                              Result<std::optional<std::string>> value) mutable {
                              if (!value.ok()) return reply.error(value.error());
                              reply.ok([&](std::string& out) { out += value->value_or("null"); });
                          });
                  });
}

/// Sets a key, or removes it when there is no value.
void change_metadata_key(const Services& services, Request& request, Responder responder,
                         std::optional<std::string> value) {
    const auto params = QueryParams::parse(request.query);
    if (!params.ok()) return responder.reject(params.error());
    const auto wait = params->flag("wait", false);
    if (!wait.ok()) return responder.reject(wait.error());
    const auto deadline = params->admin_deadline();
    if (!deadline.ok()) return responder.reject(deadline.error());
    services.cluster.set_key(std::move(request.params[0]), std::move(value), *wait, *deadline,
                             reply_bool(std::move(responder)));
}

/// Like Qdrant, this endpoint reports errors in its body as plain text.
void reject_value(Responder& responder, std::uint32_t status, std::string text) {
    Response response;
    response.status = status;
    response.content_type = "text/plain; charset=utf-8";
    response.body = std::move(text);
    responder.send(std::move(response));
}

void put_metadata_key(const Services& services, Request& request, Responder responder) {
    if (request.body.size() > kMetadataValueMax) {
        return reject_value(responder, 413,
                            fmt::format("JSON payload ({} bytes) is larger than allowed (limit: {} "
                                        "bytes).",
                                        request.body.size(), kMetadataValueMax));
    }
    ValidationIssues issues;
    const auto root = request.parser->parse(request.body, issues);
    if (!root.ok()) return reject_value(responder, 400, root.error().message);
    std::optional<std::string> value;
    if (!root->is_null()) root->append_text(value.emplace());
    change_metadata_key(services, request, std::move(responder), std::move(value));
}

void delete_metadata_key(const Services& services, Request& request, Responder responder) {
    change_metadata_key(services, request, std::move(responder), std::nullopt);
}

/// Returns the lowest verdict that makes the response a 503, or nullopt if none does.
Result<std::optional<cluster::Severity>> parse_fail_on(const QueryParams& params) {
    using cluster::Severity;
    const auto word = params.find("fail_on");
    if (!word) return std::optional<Severity>();
    for (const auto severity : {Severity::kDegraded, Severity::kAtRisk, Severity::kUnavailable}) {
        if (*word == cluster::verdict_name(severity)) return std::optional(severity);
    }
    return make_error(ErrorCode::kFormat, ErrorReason::kPreformatted,
                      fmt::format("Deserialize error in query parameters: fail_on: unknown variant "
                                  "`{}`, expected one of `degraded`, `at_risk`, `unavailable`",
                                  *word));
}

void cluster_health(const Services& services, Request& request, Responder responder) {
    const auto params = QueryParams::parse(request.query);
    if (!params.ok()) return responder.reject(params.error());
    const auto limit = parse_fail_on(*params);
    if (!limit.ok()) return responder.reject(limit.error());
    services.health->ask([limit = *limit, responder = std::move(responder)](
                             const Result<cluster::ClusterHealthPtr>& health) mutable {
        if (!health.ok()) return responder.error(health.error());
        const auto& report = **health;
        responder.ok([&](std::string& out) { append_health(out, report); },
                     limit && report.verdict >= *limit ? 503 : 200);
    });
}

}  // namespace

Result<PeerId> parse_peer_id(const std::string& text) {
    std::uint64_t id = 0;
    const auto* end = text.data() + text.size();
    const auto parsed = std::from_chars(text.data(), end, id);
    if (parsed.ec == std::errc() && parsed.ptr == end) return PeerId(id);
    return make_error(
        ErrorCode::kFormat, ErrorReason::kPreformatted,
        fmt::format("Deserialize error in path parameters: can not parse \"{}\" to a u64", text));
}

void add_cluster_routes(Router& router, const Services& services) {
    const auto add = [&](Method method, std::string_view pattern, ServiceHandler handler) {
        add_route(router, services, method, pattern, handler);
    };
    add(Method::kGet, "/cluster", cluster_info);
    if (services.health != nullptr) {
        add(Method::kGet, "/cluster/health", cluster_health);
        add(Method::kHead, "/cluster/health", cluster_health);
    }
    add(Method::kPost, "/cluster/recover", recover_cluster);
    add(Method::kDelete, "/cluster/peer/{peer_id}", remove_peer);
    add(Method::kGet, "/cluster/metadata/keys", list_metadata_keys);
    add(Method::kGet, "/cluster/metadata/keys/{key}", get_metadata_key);
    add(Method::kPut, "/cluster/metadata/keys/{key}", put_metadata_key);
    add(Method::kDelete, "/cluster/metadata/keys/{key}", delete_metadata_key);
}

}  // namespace qdrantd::rest
