// SPDX-License-Identifier: Apache-2.0
// How a request is to be served, from the fields that messages share: `timeout`, `wait`,
// `read_consistency`, `ordering`, `shard_key_selector`. Thread safety: free functions. Errors:
// those of the same settings in the other door's query string.
#pragma once

#include "api/grpc/server/call.hpp"
#include "qdrant/points.pb.h"

namespace qdrantd::grpc_api {

struct ReadFields {
    std::optional<std::uint64_t> timeout_sec;
    const qdrant::ReadConsistency* consistency = nullptr;
};
Result<cluster::ReadContext> make_read_context(const Services& services, const CallContext& head,
                                               const ReadFields& fields);
Result<cluster::WriteContext> make_write_context(const CallContext& head, bool wait,
                                                 std::optional<std::uint64_t> timeout_sec,
                                                 const qdrant::WriteOrdering* ordering);
/// Of a call that changes collections; without `timeout_sec` ten seconds.
Result<Deadline> admin_deadline(const CallContext& head, std::optional<std::uint64_t> timeout_sec);

Result<model::ShardKey> decode_shard_key(const qdrant::ShardKey& key);
Result<model::ShardKeySelector> decode_shard_keys(const qdrant::ShardKeySelector& selector);

/// What the request costs, to be told with its answer: where `explain_requested` says so in detail, else
/// where the settings want it. Null: nobody asks.
template <typename Response>
std::shared_ptr<model::RequestReport> report_of(const Services& services, bool explain_requested,
                                                Responder<Response>& answer) {
    const bool report_hardware = services.options.hardware_reporting;
    if (!explain_requested && !report_hardware) return nullptr;
    auto report = std::make_shared<model::RequestReport>(explain_requested);
    answer.keep(report, report_hardware);
    return report;
}

/// What the request brings for models; the answer tells what they used.
template <typename Response>
std::shared_ptr<cluster::InferenceContext> make_inference_context(const CallContext& head, Responder<Response>& answer) {
    auto models = std::make_shared<cluster::InferenceContext>();
    models->headers = head.inference_api_keys;
    models->token = head.caller->inference_user;
    answer.keep(std::shared_ptr<const cluster::InferenceContext>(models));
    return models;
}

/// The context of any message that reads, with its one shard key selector; the answer takes its
/// room and tells what models used.
template <typename Request, typename Response>
Result<cluster::ReadContext> read_context(const Services& services, const CallContext& head,
                                          const Request& request, Responder<Response>& answer) {
    ReadFields fields;
    if constexpr (requires { request.has_timeout(); }) {
        if (request.has_timeout()) fields.timeout_sec = request.timeout();
    }
    if constexpr (requires { request.has_read_consistency(); }) {
        if (request.has_read_consistency()) fields.consistency = &request.read_consistency();
    }
    QD_ASSIGN(auto context, make_read_context(services, head, fields));
    if constexpr (requires { request.has_shard_key_selector(); }) {
        if (request.has_shard_key_selector()) {
            QD_ASSIGN(auto keys, decode_shard_keys(request.shard_key_selector()));
            context.keys.push_back(std::move(keys));
        }
    }
    context.room = services.response_budget.make();
    answer.keep(context.room);
    context.models = make_inference_context(head, answer);
    context.report = report_of(services, false, answer);
    return context;
}

/// The context of any message that writes points, with its one shard key selector.
template <typename Request, typename Response>
Result<cluster::WriteContext> write_context(const CallContext& head, const Request& request,
                                            Responder<Response>& answer) {
    std::optional<std::uint64_t> timeout;
    if (request.has_timeout()) timeout = request.timeout();
    QD_ASSIGN(auto context,
              make_write_context(head, request.wait(), timeout,
                                 request.has_ordering() ? &request.ordering() : nullptr));
    if constexpr (requires { request.has_shard_key_selector(); }) {
        if (request.has_shard_key_selector()) {
            QD_ASSIGN(auto keys, decode_shard_keys(request.shard_key_selector()));
            context.keys.push_back(std::move(keys));
        }
    }
    context.models = make_inference_context(head, answer);
    return context;
}

}  // namespace qdrantd::rpc
