// SPDX-License-Identifier: Apache-2.0
#include <charconv>

#include <fmt/core.h>

#include "api/rest/codec/monitoring/encode_cluster.hpp"
#include "api/rest/codec/monitoring/encode_health.hpp"
#include "api/rest/handlers/metadata_read.hpp"
#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

/// Limits the value of a metadata key, because every peer keeps all values in memory and in its
/// log.
constexpr std::size_t kMetadataValueMax = std::size_t{2} * 1024 * 1024;

void cluster_info(const Services& services, Request&, Responder responder) {
    responder.ok([&](JsonWriter& out) { append_cluster_info(out, services.cluster.info()); });
}

void recover_cluster(const Services& services, Request&, Responder responder) {
    services.cluster.recover(reply_bool(std::move(responder)));
}

Status remove_peer(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const auto peer, parse_peer_id(request.params[0]));
    QD_ASSIGN(const bool force, query_flag(request, "force", false));
    QD_ASSIGN(const auto deadline, admin_deadline(request));
    services.cluster.remove_peer(peer, force, deadline, reply_bool(std::move(responder)));
    return {};
}

void append_metadata_keys(JsonWriter& out, const std::vector<std::string>& keys) {
    out.array(keys);
}

void append_metadata_value(JsonWriter& out, const std::optional<std::string>& json) {
    out.value(RawJson{json.value_or("null")});
}

void list_metadata_keys(const Services& services, Request& request, Responder responder) {
    read_metadata(services, request, std::move(responder), [&services](Responder reply) {
        services.cluster.list_keys(reply_with(std::move(reply), append_metadata_keys));
    });
}

void get_metadata_key(const Services& services, Request& request, Responder responder) {
    const auto read = [&services, key = request.params[0]](Responder reply) {
        services.cluster.get_key(key, reply_with(std::move(reply), append_metadata_value));
    };
    read_metadata(services, request, std::move(responder), read);
}

/// Sets a key, or removes it when there is no value.
Status change_metadata_key(const Services& services, Request& request, Responder& responder,
                           std::optional<std::string> value) {
    QD_ASSIGN(const bool wait, query_flag(request, "wait", false));
    QD_ASSIGN(const auto deadline, admin_deadline(request));
    services.cluster.set_key(std::move(request.params[0]), std::move(value), wait, deadline,
                             reply_bool(std::move(responder)));
    return {};
}

/// Like Qdrant, this endpoint reports errors in its body as plain text.
Status put_metadata_key(const Services& services, Request& request, Responder& responder) {
    if (request.body.size() > kMetadataValueMax) {
        responder.send_text(
            413, fmt::format("JSON payload ({} bytes) is larger than allowed (limit: {} bytes).",
                             request.body.size(), kMetadataValueMax));
        return {};
    }
    ValidationIssues issues;
    const auto root = request.parser->parse(request.body, issues);
    if (!root.ok()) {
        responder.send_text(400, root.error().message);
        return {};
    }
    return change_metadata_key(services, request, responder,
                               root->is_null() ? std::nullopt : std::optional(root->text()));
}

Status delete_metadata_key(const Services& services, Request& request, Responder& responder) {
    return change_metadata_key(services, request, responder, std::nullopt);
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

Status cluster_health(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(const auto params, QueryParams::parse(request.query));
    QD_ASSIGN(const auto limit, parse_fail_on(params));
    services.health->check_now([limit, responder = std::move(responder)](
                                   const Result<cluster::ClusterHealthPtr>& health) mutable {
        if (!health.ok()) return responder.error(health.error());
        const auto& report = **health;
        responder.ok([&](JsonWriter& out) { append_health(out, report); },
                     limit && report.verdict >= *limit ? 503 : 200);
    });
    return {};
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
    const auto add = [&](Method method, std::string_view pattern, auto handler) {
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
