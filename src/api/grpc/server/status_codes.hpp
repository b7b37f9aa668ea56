// SPDX-License-Identifier: Apache-2.0
// Converts an error into a gRPC status, and into trailing metadata that says when to retry.
#pragma once

#include <grpcpp/server_context.h>
#include <grpcpp/support/status.h>

#include <qdrantd/base/result.hpp>

namespace qdrantd::grpc_api {

grpc::Status to_status(const Error& error);
/// REQUIRES: the call has not finished.
void add_error_metadata(const Error& error, grpc::ServerContextBase& context);

}  // namespace qdrantd::grpc_api
