// SPDX-License-Identifier: Apache-2.0
#include <fmt/core.h>

#include "api/rest/codec/point/decode_read.hpp"
#include "api/rest/codec/point/encode_points.hpp"
#include "api/rest/handlers/reply_json.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

std::shared_ptr<model::RequestReport> report_of(const Services& services, bool explain_requested,
                                                Responder& responder) {
    const bool report_hardware = services.options.hardware_reporting;
    if (!explain_requested && !report_hardware) return nullptr;
    auto report = std::make_shared<model::RequestReport>(explain_requested);
    responder.attach(report, report_hardware);
    return report;
}

Result<cluster::ReadContext> read_context(const Services& services, const Request& request,
                                          Responder& responder) {
    QD_ASSIGN(const auto params, QueryParams::parse(request.query));
    QD_ASSIGN(auto context, params.read_context(services.options.read_timeout));
    context.deadline = context.deadline.cancelled_by(request.disconnected);
    context.affinity = request.route_affinity;
    context.caller = request.caller;
    context.reservation = services.response_budget.make();
    responder.attach(context.reservation);
    context.models = make_inference_context(request, responder);
    context.report = report_of(services, false, responder);
    return context;
}

namespace {

/// Like read_context(), but restricts the read to one local replica if the path names a shard.
Result<cluster::ReadContext> shard_read_context(const Services& services, const Request& request,
                                                Responder& responder) {
    QD_ASSIGN(auto context, read_context(services, request, responder));
    if (request.params.size() > 1) {
        QD_ASSIGN(context.local_replica, parse_shard_id(request.params[1]));
    }
    return context;
}

Status retrieve(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(auto context, shard_read_context(services, request, responder));
    QD_ASSIGN(auto decoded, decode_keyed_request(request, decode_retrieve));
    context.keys = std::move(decoded.keys);
    services.points.retrieve(request.params[0], std::move(decoded.body), context,
                             reply_with(std::move(responder), append_records));
    return {};
}

void get_one(const Services& services, Request& request, Responder responder) {
    const auto context = read_context(services, request, responder);
    if (!context.ok()) return responder.reject(context.error());
    const auto id = model::PointId::parse(request.params[1]);
    if (!id.ok()) {
        return responder.reject(
            {ErrorCode::kBadInput,
             fmt::format("Can not recognize \"{}\" as point id", request.params[1])});
    }
    model::RetrieveRequest retrieve_request;
    retrieve_request.ids.push_back(*id);
    retrieve_request.with_payload = model::PayloadSelector::all();
    retrieve_request.with_vector = model::VectorSelector::all();
    services.points.retrieve(
        request.params[0], std::move(retrieve_request), *context,
        [responder = std::move(responder),
         id = *id](Result<std::vector<model::Record>> records) mutable {
            if (!records.ok()) return responder.error(records.error());
            if (records->empty()) {
                return responder.error(
                    {ErrorCode::kNotFound,
                     fmt::format("Point with id {} does not exists!", id.to_string())});
            }
            responder.ok([&](JsonWriter& out) { append_record(out, records->front()); });
        });
}

Status scroll(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(auto context, shard_read_context(services, request, responder));
    QD_ASSIGN(auto decoded, decode_keyed_request(request, decode_scroll));
    context.keys = std::move(decoded.keys);
    if (decoded.explain_requested) context.report = report_of(services, true, responder);
    services.points.scroll(request.params[0], std::move(decoded.body), context,
                           reply_with(std::move(responder), append_scroll_page));
    return {};
}

void append_count(JsonWriter& out, std::uint64_t points) { out.value({{"count", points}}); }

Status count(const Services& services, Request& request, Responder& responder) {
    QD_ASSIGN(auto context, shard_read_context(services, request, responder));
    QD_ASSIGN(auto decoded, decode_keyed_request(request, decode_count));
    context.keys = std::move(decoded.keys);
    if (decoded.explain_requested) context.report = report_of(services, true, responder);
    services.points.count(request.params[0], std::move(decoded.body), context,
                          reply_with(std::move(responder), append_count));
    return {};
}

}  // namespace

void add_point_read_routes(Router& router, const Services& services) {
    for (const std::string shard : {"", "/shards/{shard_id}"}) {
        const auto points = "/collections/{collection_name}" + shard + "/points";
        add_route(router, services, Method::kPost, points, retrieve);
        add_route(router, services, Method::kPost, points + "/scroll", scroll);
        add_route(router, services, Method::kPost, points + "/count", count);
    }
    add_route(router, services, Method::kGet, "/collections/{collection_name}/points/{id}",
              get_one);
}

}  // namespace qdrantd::rest
