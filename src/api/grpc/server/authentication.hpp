// SPDX-License-Identifier: Apache-2.0
// Who makes a call, by its metadata. Thread safety: free function. Errors: those of
// access::Authenticator.
#pragma once

#include <string_view>

#include <grpcpp/server_context.h>

#include "api/grpc/server/call.hpp"

namespace qdrantd::grpc_api {

/// `path`: of the method; some are for anyone.
Result<access::CallerPtr> authenticate_call(const Options& options, std::string_view path,
                                      const grpc::ServerContextBase& context);

}  // namespace qdrantd::rpc
