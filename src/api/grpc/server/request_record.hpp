// SPDX-License-Identifier: Apache-2.0
// What is known of a call once it was answered, for statistics and logs: one place for all of
// them, called once for each call. Thread safety: any thread. Ownership: values.
#pragma once

#include <string>

#include <grpcpp/server_context.h>
#include <grpcpp/support/status.h>

#include "api/grpc/server/call.hpp"
#include "api/grpc/method_table.hpp"

namespace qdrantd::grpc_api {

struct RequestRecord {
    const MethodInfo* method = nullptr;  // null: one that the table of methods lacks
    access::CallerPtr caller;
    std::string collection;  // as the message names it; empty: it names none
    std::string client;      // its address, as gRPC writes it
    std::string rejection;     // why the caller was not let in; empty: he was
    grpc::StatusCode status = grpc::StatusCode::OK;
    Duration latency{};
    std::string tracing_id = {}, forwarded = {};  // of metadata, for the audit log
};

/// What metadata tell of where the call comes from.
void add_origin(const grpc::ServerContextBase& context, RequestRecord& served);

void record_request(const Options& options, const RequestRecord& served);

}  // namespace qdrantd::rpc
