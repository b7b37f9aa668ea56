// SPDX-License-Identifier: Apache-2.0
// What tools ask to list and call services without the .proto files (gRPC server reflection v1;
// v1alpha is the same). Thread safety: free function.
#pragma once

#include "standard/reflection.pb.h"

namespace qdrantd::grpc_api {

void handle_reflection(const grpc::reflection::v1::ServerReflectionRequest& request,
                       grpc::reflection::v1::ServerReflectionResponse& response);

}  // namespace qdrantd::rpc
