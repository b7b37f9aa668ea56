// SPDX-License-Identifier: Apache-2.0
// Authenticates a call from its metadata.
// Errors: those of access::Authenticator.
#pragma once

#include <string_view>

#include <grpcpp/server_context.h>

#include "api/grpc/server/call.hpp"

namespace qdrantd::grpc_api {

/// `path` identifies the method, because some methods need no credentials.
Result<access::CallerPtr> authenticate_call(const Options& options, std::string_view path,
                                            const grpc::ServerContextBase& context);

}  // namespace qdrantd::grpc_api
