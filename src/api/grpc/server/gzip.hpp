// SPDX-License-Identifier: Apache-2.0
// Decompresses gzip messages within a size limit, which gRPC's own decompression lacks. Disable
// per-message decompression in gRPC, and pass compressed messages to inflate_message().
#pragma once

#include <cstddef>

#include <grpcpp/support/byte_buffer.h>

#include <qdrantd/base/result.hpp>

namespace qdrantd::grpc_api {

/// Detects the gzip magic number. No Protobuf message begins with it, because it would encode an
/// invalid wire type.
[[nodiscard]] bool is_compressed(const grpc::ByteBuffer& bytes);

/// Errors: kFormat for corrupt data, and kBadRequest if the result exceeds `limit` bytes.
Result<grpc::ByteBuffer> inflate_message(const grpc::ByteBuffer& bytes, std::size_t limit);

}  // namespace qdrantd::grpc_api
