// SPDX-License-Identifier: Apache-2.0
// The life cycle of a unary call, from reading the request to writing the response.
// Thread safety: gRPC and the services call a reactor one at a time.
// Ownership: a reactor deletes itself when gRPC is done with it, and borrows the ServerState.
#pragma once

#include <atomic>

#include <grpcpp/generic/async_generic_service.h>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/memory/byte_budget.hpp>

#include "api/grpc/server/call.hpp"
#include "api/grpc/server/method_registry.hpp"

namespace qdrantd::grpc_api {

/// The state that all calls of a server share.
struct ServerState {
    const Options& options;
    const MethodRegistry& methods;
    cluster::PointService& points;
    std::shared_ptr<ByteBudget> decoded;
    Executor& decoders;
    std::atomic<std::size_t>& active_calls;
};

grpc::ServerGenericBidiReactor* make_unary_call(const ServerState& state, const Method& method,
                                                access::CallerPtr caller,
                                                grpc::GenericCallbackServerContext& context);
/// Returns a reactor that finishes the call immediately with `status`.
grpc::ServerGenericBidiReactor* make_rejected_call(grpc::Status status);

}  // namespace qdrantd::grpc_api
