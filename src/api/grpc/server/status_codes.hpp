// SPDX-License-Identifier: Apache-2.0
// How clients are told of errors: a status with a text, and metadata that say when to try again
// (spec data.md §1.2). Thread safety: free functions.
#pragma once

#include <grpcpp/server_context.h>
#include <grpcpp/support/status.h>

#include <qdrantd/base/result.hpp>

namespace qdrantd::grpc_api {

grpc::Status to_status(const Error& error);
/// REQUIRES: the call is not finished yet.
void add_error_metadata(const Error& error, grpc::ServerContextBase& context);

}  // namespace qdrantd::rpc
