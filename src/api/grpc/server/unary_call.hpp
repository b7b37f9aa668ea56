// SPDX-License-Identifier: Apache-2.0
// One call with one message and one answer, from its first byte to its last. Thread safety: gRPC
// and the facade call it in turn. Ownership: deletes itself when gRPC is done with it; borrows the
// Door.
#pragma once

#include <atomic>

#include <grpcpp/generic/async_generic_service.h>

#include <qdrantd/base/memory/byte_budget.hpp>
#include <qdrantd/base/concurrency/executor.hpp>

#include "api/grpc/server/call.hpp"
#include "api/grpc/server/method_registry.hpp"

namespace qdrantd::grpc_api {

/// What all calls of a server share.
struct ServerState {
    const Options& options;
    const MethodRegistry& methods;
    cluster::PointService& points;
    std::shared_ptr<ByteBudget> decoded;
    ThreadPool& decoders;
    std::atomic<std::size_t>& active_calls;
};

grpc::ServerGenericBidiReactor* make_unary_call(const ServerState& door, const Method& method,
                                                access::CallerPtr caller,
                                                grpc::GenericCallbackServerContext& context);
/// Ends a call at once.
grpc::ServerGenericBidiReactor* make_rejected_call(grpc::Status status);

}  // namespace qdrantd::rpc
