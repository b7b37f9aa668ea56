// SPDX-License-Identifier: Apache-2.0
// Records a completed call in the statistics and the audit log. The server calls record_request()
// once per call.
// Thread safety: safe from any thread.
#pragma once

#include <string>

#include <grpcpp/server_context.h>
#include <grpcpp/support/status.h>

#include "api/grpc/method_table.hpp"
#include "api/grpc/server/call.hpp"

namespace qdrantd::grpc_api {

struct RequestRecord {
    const MethodInfo* method = nullptr;  // null: an unlisted method
    access::CallerPtr caller;
    std::string collection;  // empty if the request names no collection
    std::string client;      // the client's address, in gRPC's notation
    std::string rejection;   // why access was denied; empty if it was granted
    grpc::StatusCode status = grpc::StatusCode::OK;
    Duration latency{};
    std::string tracing_id = {}, forwarded = {};  // from the metadata, for the audit log
};

/// Copies the tracing id and the forwarded address from the metadata.
void add_origin(const grpc::ServerContextBase& context, RequestRecord& record);

void record_request(const Options& options, const RequestRecord& record);

}  // namespace qdrantd::grpc_api
