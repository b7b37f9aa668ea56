// SPDX-License-Identifier: Apache-2.0
// Builds read and write contexts from the fields that requests share: `timeout`, `wait`,
// `read_consistency`, `ordering` and `shard_key_selector`.
// Errors: the same as for the corresponding query parameters of the REST API.
#pragma once

#include "api/grpc/server/call.hpp"
#include "qdrant/points.pb.h"

namespace qdrantd::grpc_api {

struct ReadFields {
    std::optional<std::uint64_t> timeout_sec;
    const qdrant::ReadConsistency* consistency = nullptr;
};
Result<cluster::ReadContext> make_read_context(const Services& services, const CallContext& call,
                                               const ReadFields& fields);
Result<cluster::WriteContext> make_write_context(const CallContext& call, bool wait,
                                                 std::optional<std::uint64_t> timeout_sec,
                                                 const qdrant::WriteOrdering* ordering);
/// Returns the deadline of a call that changes collections. The default timeout is ten seconds.
Result<Deadline> admin_deadline(const CallContext& call, std::optional<std::uint64_t> timeout_sec);

Result<model::ShardKey> decode_shard_key(const qdrant::ShardKey& key);
Result<model::ShardKeySelector> decode_shard_keys(const qdrant::ShardKeySelector& selector);

/// Creates the usage report and attaches it to the responder. The report is detailed if
/// `explain_requested` is set. Returns null if neither explain nor hardware reporting is on.
template <typename Response>
std::shared_ptr<model::RequestReport> report_of(const Services& services, bool explain_requested,
                                                Responder<Response>& responder) {
    const bool report_hardware = services.options.hardware_reporting;
    if (!explain_requested && !report_hardware) return nullptr;
    auto report = std::make_shared<model::RequestReport>(explain_requested);
    responder.attach(report, report_hardware);
    return report;
}

/// Collects the request's credentials for inference. The response reports the tokens used.
template <typename Response>
std::shared_ptr<cluster::InferenceContext> make_inference_context(const CallContext& call,
                                                                  Responder<Response>& responder) {
    auto models = std::make_shared<cluster::InferenceContext>();
    models->headers = call.inference_api_keys;
    models->token = call.caller->inference_user;
    responder.attach(std::shared_ptr<const cluster::InferenceContext>(models));
    return models;
}

/// Builds the context of a read request that has at most one shard key selector. It also attaches
/// the response's memory reservation and the usage reports to the responder.
template <typename Request, typename Response>
Result<cluster::ReadContext> read_context(const Services& services, const CallContext& call,
                                          const Request& request, Responder<Response>& responder) {
    ReadFields fields;
    if constexpr (requires { request.has_timeout(); }) {
        if (request.has_timeout()) fields.timeout_sec = request.timeout();
    }
    if constexpr (requires { request.has_read_consistency(); }) {
        if (request.has_read_consistency()) fields.consistency = &request.read_consistency();
    }
    QD_ASSIGN(auto context, make_read_context(services, call, fields));
    if constexpr (requires { request.has_shard_key_selector(); }) {
        if (request.has_shard_key_selector()) {
            QD_ASSIGN(auto keys, decode_shard_keys(request.shard_key_selector()));
            context.keys.push_back(std::move(keys));
        }
    }
    context.reservation = services.response_budget.make();
    responder.attach(context.reservation);
    context.models = make_inference_context(call, responder);
    context.report = report_of(services, false, responder);
    return context;
}

/// Builds the context of a point update that has at most one shard key selector.
template <typename Request, typename Response>
Result<cluster::WriteContext> write_context(const CallContext& call, const Request& request,
                                            Responder<Response>& responder) {
    std::optional<std::uint64_t> timeout;
    if (request.has_timeout()) timeout = request.timeout();
    QD_ASSIGN(auto context,
              make_write_context(call, request.wait(), timeout,
                                 request.has_ordering() ? &request.ordering() : nullptr));
    if constexpr (requires { request.has_shard_key_selector(); }) {
        if (request.has_shard_key_selector()) {
            QD_ASSIGN(auto keys, decode_shard_keys(request.shard_key_selector()));
            context.keys.push_back(std::move(keys));
        }
    }
    context.models = make_inference_context(call, responder);
    return context;
}

}  // namespace qdrantd::grpc_api
