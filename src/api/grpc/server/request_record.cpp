// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/server/request_record.hpp"

#include <qdrantd/audit/completed_request.hpp>
#include <qdrantd/base/metrics.hpp>

namespace qdrantd::grpc_api {

namespace {

constexpr std::string_view kUnknownMethod = "unknown";

/// Extracts the address from `ipv4:127.0.0.1:1234` or `ipv6:%5B::1%5D:1234`.
std::string_view address_in(std::string_view peer) {
    constexpr std::string_view kOpened = "%5B";
    constexpr std::string_view kClosed = "%5D";
    peer.remove_prefix(std::min(peer.find(':') + 1, peer.size()));
    if (!peer.starts_with(kOpened)) return peer.substr(0, peer.rfind(':'));
    peer.remove_prefix(kOpened.size());
    return peer.substr(0, peer.find(kClosed));
}

void write_audit_event(audit::AuditLog& log, const RequestRecord& record) {
    const auto* method = record.method;
    auto event = audit::make_event(
        {method != nullptr ? method->operation : std::string_view(),
         method != nullptr ? method->path : kUnknownMethod, *record.caller, record.collection,
         address_in(record.client), record.forwarded, record.tracing_id, record.rejection},
        log.options());
    if (event) log.record(*std::move(event));
}

}  // namespace

void add_origin(const grpc::ServerContextBase& context, RequestRecord& record) {
    const auto first = [&context](const auto& names) {
        for (const auto* name : names) {
            const auto found = context.client_metadata().find(name);
            if (found != context.client_metadata().end() && !found->second.empty())
                return std::string(found->second.data(), found->second.size());
        }
        return std::string();
    };
    record.tracing_id = first(audit::kTracingHeaders);
    record.forwarded = first(audit::kForwardedHeaders);
}

void record_request(const Options& options, const RequestRecord& record) {
    static auto& responses =
        counter("qdrantd_grpc_answers_total", "gRPC responses over all endpoints");
    responses.add();
    const auto endpoint = record.method != nullptr ? record.method->path : kUnknownMethod;
    options.statistics->grpc.record({{},
                                     endpoint,
                                     static_cast<int>(record.status),
                                     record.status == grpc::StatusCode::OK,
                                     record.collection,
                                     record.latency});
    if (options.audit) write_audit_event(*options.audit, record);
}

}  // namespace qdrantd::grpc_api
