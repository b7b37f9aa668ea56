// SPDX-License-Identifier: Apache-2.0
// gRPC server reflection (v1 and the identical v1alpha), which lets tools list and call the
// services without the .proto files.
#pragma once

#include "standard/reflection.pb.h"

namespace qdrantd::grpc_api {

void handle_reflection(const grpc::reflection::v1::ServerReflectionRequest& request,
                       grpc::reflection::v1::ServerReflectionResponse& response);

}  // namespace qdrantd::grpc_api
