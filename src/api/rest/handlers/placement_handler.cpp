// SPDX-License-Identifier: Apache-2.0
// Handlers for replica placement: draining a peer, and the autopilot
// (docs/operations/placement.md).
#include <qdrantd/cluster/services/placement_service.hpp>

#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"
#include "api/rest/json/json_text.hpp"

namespace qdrantd::rest {

namespace {

using cluster::PlacementReport;
using cluster::PlacementService;
using cluster::PlacementStep;
using cluster::StepKind;
using cluster::StepReason;

/// Returns the name of the cluster operation that performs the same step manually.
std::string_view action_name(StepKind kind) {
    switch (kind) {
        case StepKind::kReplicate:
            return "replicate_shard";
        case StepKind::kMove:
            return "move_shard";
        case StepKind::kDrop:
            return "drop_replica";
    }
    return "unknown";
}

std::string_view reason_name(StepReason reason) {
    switch (reason) {
        case StepReason::kDrain:
            return "drain";
        case StepReason::kPeerLost:
            return "peer_lost";
        case StepReason::kReplicaMissing:
            return "copy_missing";
        case StepReason::kZone:
            return "zone";
        case StepReason::kBalance:
            return "balance";
        case StepReason::kRequest:
            return "request";
    }
    return "unknown";
}

std::string_view status_name(const PlacementStep& step, const PlacementReport& report) {
    if (step.started) return "running";
    const bool allowed = step.reason == StepReason::kDrain || (report.enabled && !report.paused);
    if (!allowed) return "suggested";
    if (step.wait_ms > 0) return "waiting";
    return step.ready ? "next" : "later";
}

void append_peer_or_null(std::string& out, PeerId peer) {
    if (peer == PeerId()) {
        out += "null";
    } else {
        append_int(out, peer.value);
    }
}

void append_step(std::string& out, const PlacementStep& step, const PlacementReport& report) {
    out += fmt::format(R"({{"action":"{}","collection":)", action_name(step.kind));
    append_json_string(out, step.collection);
    out += fmt::format(R"(,"shard_id":{},"from_peer_id":{},"to_peer_id":)", step.shard.value,
                       step.from.value);
    append_peer_or_null(out, step.to);
    out += fmt::format(R"(,"status":"{}","wait_sec":{},"reason":"{}","why":)",
                       status_name(step, report), (step.wait_ms + 999) / 1000,
                       reason_name(step.reason));
    append_json_string(out, step.explanation);
    out.push_back('}');
}

void append_obstacle(std::string& out, const cluster::PlacementObstacle& obstacle) {
    out += R"({"collection":)";
    append_json_string(out, obstacle.collection);
    out += fmt::format(R"(,"shard_id":{},"peer_id":)", obstacle.shard.value);
    append_peer_or_null(out, obstacle.peer);
    out += R"(,"why":)";
    append_json_string(out, obstacle.explanation);
    out.push_back('}');
}

/// Appends `"name":[…]` with the items for which `matches` is true.
template <typename T, typename Predicate, typename Append>
void append_matching(std::string& out, std::string_view name, const std::vector<T>& items,
                     Predicate matches, Append append) {
    out += fmt::format(R"("{}":[)", name);
    std::string_view comma;
    for (const auto& item : items) {
        if (!matches(item)) continue;
        out += comma;
        append(item);
        comma = ",";
    }
    out.push_back(']');
}

void append_peer_placement(std::string& out, const cluster::PeerPlacement& peer) {
    out += fmt::format(R"("{}":{{"zone":)", peer.peer.value);
    if (peer.zone.empty()) {
        out += "null";
    } else {
        append_json_string(out, peer.zone);
    }
    out += fmt::format(R"(,"draining":{},"silent_sec":{},"replicas":{},"replica_bytes":{},)",
                       peer.drain_since.has_value(), (peer.unresponsive_ms + 999) / 1000,
                       peer.replicas, peer.bytes);
    out += R"("free_disk_bytes":)";
    out += peer.free_bytes ? std::to_string(*peer.free_bytes) : "null";
    out.push_back('}');
}

void append_report(std::string& out, const PlacementReport& report) {
    out += fmt::format(
        R"({{"enabled":{},"paused":{},"grace_sec":{},"max_transfers":{},"copy_bytes_per_sec":{},)",
        report.enabled, report.paused, report.grace_sec, report.transfers_max,
        report.copy_bytes_per_sec);
    out += R"("peers":{)";
    std::string_view comma;
    for (const auto& peer : report.peers) {
        out += comma;
        append_peer_placement(out, peer);
        comma = ",";
    }
    out += "},";
    const auto all = [](const auto&) { return true; };
    append_matching(out, "plan", report.steps, all,
                    [&](const auto& step) { append_step(out, step, report); });
    out.push_back(',');
    append_matching(out, "obstacles", report.obstacles, all,
                    [&](const auto& obstacle) { append_obstacle(out, obstacle); });
    out.push_back('}');
}

void append_drain(std::string& out, const cluster::PeerPlacement& peer,
                  const PlacementReport& report) {
    const std::string_view status = !peer.drain_since    ? "not_draining"
                                    : peer.replicas == 0 ? "empty"
                                                         : "draining";
    out += fmt::format(R"({{"peer_id":{},"status":"{}","since":)", peer.peer.value, status);
    if (peer.drain_since) {
        append_timestamp(out, *peer.drain_since * 1000);
    } else {
        out += "null";
    }
    out +=
        fmt::format(R"(,"replicas_at_start":{},"replicas_left":{},)",
                    peer.drain_since ? peer.replicas_at_drain_start : peer.replicas, peer.replicas);
    const bool drains = peer.drain_since.has_value();
    append_matching(
        out, "plan", report.steps,
        [&](const PlacementStep& step) { return drains && step.leaving == peer.peer; },
        [&](const auto& step) { append_step(out, step, report); });
    out.push_back(',');
    append_matching(
        out, "obstacles", report.obstacles,
        [&](const auto& obstacle) { return drains && obstacle.peer == peer.peer; },
        [&](const auto& obstacle) { append_obstacle(out, obstacle); });
    out.push_back('}');
}

/// The service and the deadline of a placement request.
struct PlacementRequest {
    PlacementService* service = nullptr;
    Deadline deadline = Deadline::never();
};
/// Responds with an error and returns nullopt in standalone mode or for a malformed query string.
std::optional<PlacementRequest> parse_placement_request(const Services& services,
                                                        const Request& request,
                                                        Responder& responder) {
    PlacementRequest parsed;
    parsed.service = services.cluster.placement();
    if (parsed.service == nullptr) {
        responder.error({ErrorCode::kStandalone, "Qdrant is running in standalone mode"});
        return std::nullopt;
    }
    const auto params = QueryParams::parse(request.query);
    auto deadline = params.ok() ? params->admin_deadline() : Result<Deadline>(params.error());
    if (!deadline.ok()) {
        responder.reject(deadline.error());
        return std::nullopt;
    }
    parsed.deadline = *deadline;
    return parsed;
}

void get_autopilot(const Services& services, Request& request, Responder responder) {
    const auto parsed = parse_placement_request(services, request, responder);
    if (!parsed) return;
    parsed->service->report(parsed->deadline, [responder = std::move(responder)](
                                                  const Result<PlacementReport>& report) mutable {
        if (!report.ok()) return responder.error(report.error());
        responder.ok([&](std::string& out) { append_report(out, *report); });
    });
}

Result<bool> decode_paused(const JsonValue& value) {
    constexpr std::array<Field, 1> kFields{{{"paused"}}};
    QD_ASSIGN(const auto fields, read_fields(value, kFields, "struct Autopilot"));
    if (fields[0] == nullptr) return missing_field(value, "paused");
    return fields[0]->boolean();
}

void change_autopilot(const Services& services, Request& request, Responder responder) {
    const auto parsed = parse_placement_request(services, request, responder);
    if (!parsed) return;
    const auto paused = decode_body(request, decode_paused);
    if (!paused.ok()) return responder.reject(paused.error());
    parsed->service->pause_autopilot(*paused, parsed->deadline, reply_bool(std::move(responder)));
}

void begin_drain(const Services& services, Request& request, Responder responder) {
    const auto peer = parse_peer_id(request.params[0]);
    if (!peer.ok()) return responder.reject(peer.error());
    const auto parsed = parse_placement_request(services, request, responder);
    if (!parsed) return;
    parsed->service->drain(*peer, parsed->deadline, reply_bool(std::move(responder)));
}

void cancel_drain(const Services& services, Request& request, Responder responder) {
    const auto peer = parse_peer_id(request.params[0]);
    if (!peer.ok()) return responder.reject(peer.error());
    const auto parsed = parse_placement_request(services, request, responder);
    if (!parsed) return;
    parsed->service->cancel_drain(*peer, parsed->deadline, reply_bool(std::move(responder)));
}

void get_drain(const Services& services, Request& request, Responder responder) {
    const auto peer = parse_peer_id(request.params[0]);
    if (!peer.ok()) return responder.reject(peer.error());
    const auto parsed = parse_placement_request(services, request, responder);
    if (!parsed) return;
    parsed->service->report(parsed->deadline, [responder = std::move(responder), id = *peer](
                                                  const Result<PlacementReport>& report) mutable {
        if (!report.ok()) return responder.error(report.error());
        const auto found =
            std::find_if(report->peers.begin(), report->peers.end(),
                         [id](const auto& peer_placement) { return peer_placement.peer == id; });
        if (found == report->peers.end()) {
            return responder.error(
                {ErrorCode::kNotFound, fmt::format("Peer {} does not exist", id.value)});
        }
        responder.ok([&](std::string& out) { append_drain(out, *found, *report); });
    });
}

}  // namespace

void add_placement_routes(Router& router, const Services& services) {
    const auto add = [&](Method method, std::string_view pattern, ServiceHandler handler) {
        add_route(router, services, method, pattern, handler);
    };
    add(Method::kGet, "/cluster/autopilot", get_autopilot);
    add(Method::kPost, "/cluster/autopilot", change_autopilot);
    add(Method::kPost, "/cluster/peer/{peer_id}/drain", begin_drain);
    add(Method::kGet, "/cluster/peer/{peer_id}/drain", get_drain);
    add(Method::kDelete, "/cluster/peer/{peer_id}/drain", cancel_drain);
}

}  // namespace qdrantd::rest
