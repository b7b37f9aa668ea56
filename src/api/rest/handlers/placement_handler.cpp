// SPDX-License-Identifier: Apache-2.0
// Handlers for replica placement: draining a peer, and the autopilot
// (docs/operations/placement.md).
#include <fmt/core.h>

#include <qdrantd/cluster/services/placement_service.hpp>

#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

using cluster::PlacementReport;
using cluster::PlacementService;
using cluster::PlacementStep;
using cluster::StepKind;
using cluster::StepReason;

/// The names of the cluster operations that perform the same steps manually.
constexpr EnumName kStepActionNames[]{{"replicate_shard", StepKind::kReplicate},
                                      {"move_shard", StepKind::kMove},
                                      {"drop_replica", StepKind::kDrop}};
constexpr EnumName kStepReasonNames[]{{"drain", StepReason::kDrain},
                                      {"peer_lost", StepReason::kPeerLost},
                                      {"copy_missing", StepReason::kReplicaMissing},
                                      {"zone", StepReason::kZone},
                                      {"balance", StepReason::kBalance},
                                      {"request", StepReason::kRequest}};

std::string_view status_name(const PlacementStep& step, const PlacementReport& report) {
    if (step.started) return "running";
    const bool allowed = step.reason == StepReason::kDrain || (report.enabled && !report.paused);
    if (!allowed) return "suggested";
    if (step.wait_ms > 0) return "waiting";
    return step.ready ? "next" : "later";
}

model::JsonLiteral peer_or_null(PeerId peer) { return or_null(only_if(peer != PeerId(), peer)); }

/// Adds the steps and obstacles: all of them, or only those of the drain of `peer`.
void append_plan(JsonWriter& out, const PlacementReport& report,
                 const cluster::PeerPlacement* peer) {
    const auto is_shown = [peer](PeerId subject) {
        return peer == nullptr || (peer->drain_since && subject == peer->peer);
    };
    out.key("plan").begin_array();
    for (const auto& step : report.steps) {
        if (!is_shown(step.leaving)) continue;
        out.value({{"action", enum_name(kStepActionNames, step.kind)},
                   {"collection", step.collection},
                   {"shard_id", step.shard},
                   {"from_peer_id", step.from},
                   {"to_peer_id", peer_or_null(step.to)},
                   {"status", status_name(step, report)},
                   {"wait_sec", (step.wait_ms + 999) / 1000},
                   {"reason", enum_name(kStepReasonNames, step.reason)},
                   {"why", step.explanation}});
    }
    out.end_array();
    out.key("obstacles").begin_array();
    for (const auto& obstacle : report.obstacles) {
        if (!is_shown(obstacle.peer)) continue;
        out.value({{"collection", obstacle.collection},
                   {"shard_id", obstacle.shard},
                   {"peer_id", peer_or_null(obstacle.peer)},
                   {"why", obstacle.explanation}});
    }
    out.end_array();
}

void append_report(JsonWriter& out, const PlacementReport& report) {
    out.begin_object({{"enabled", report.enabled},
                      {"paused", report.paused},
                      {"grace_sec", report.grace_sec},
                      {"max_transfers", report.transfers_max},
                      {"copy_bytes_per_sec", report.copy_bytes_per_sec}});
    out.key("peers").begin_object();
    for (const auto& peer : report.peers) {
        out.member(std::to_string(peer.peer.value),
                   {{"zone", or_null(unless_empty(peer.zone))},
                    {"draining", peer.drain_since.has_value()},
                    {"silent_sec", (peer.unresponsive_ms + 999) / 1000},
                    {"replicas", peer.replicas},
                    {"replica_bytes", peer.bytes},
                    {"free_disk_bytes", or_null(peer.free_bytes)}});
    }
    out.end_object();
    append_plan(out, report, nullptr);
    out.end_object();
}

void append_drain(JsonWriter& out, const cluster::PeerPlacement& peer,
                  const PlacementReport& report) {
    const bool drains = peer.drain_since.has_value();
    out.begin_object(
        {{"peer_id", peer.peer},
         {"status", !drains              ? "not_draining"
                    : peer.replicas == 0 ? "empty"
                                         : "draining"},
         {"since", or_null(only_if(drains, JsonTimestamp{peer.drain_since.value_or(0) * 1000}))},
         {"replicas_at_start", drains ? peer.replicas_at_drain_start : peer.replicas},
         {"replicas_left", peer.replicas}});
    append_plan(out, report, &peer);
    out.end_object();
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
    const auto deadline = admin_deadline(request);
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
    parsed->service->report(parsed->deadline, reply_with(std::move(responder), append_report));
}

Result<bool> decode_paused(const JsonValue& value) {
    bool paused = false;
    QD_TRY(read_object(value, "struct Autopilot", {{"paused", paused, kRequired}}));
    return paused;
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
        responder.ok([&](JsonWriter& out) { append_drain(out, *found, *report); });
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
