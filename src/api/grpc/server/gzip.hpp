// SPDX-License-Identifier: Apache-2.0
// Compressed messages of clients. gRPC would inflate them itself, without a bound. How to use: with
// per-message decompression switched off, pass every message through inflate_message().
// Thread safety: free functions.
#pragma once

#include <cstddef>

#include <grpcpp/support/byte_buffer.h>

#include <qdrantd/base/result.hpp>

namespace qdrantd::grpc_api {

/// No message of Protobuf begins with the mark of gzip: it would be a field of a type that does not
/// exist.
[[nodiscard]] bool is_compressed(const grpc::ByteBuffer& bytes);

/// Errors: kFormat for broken data, kBadRequest for more than `limit` bytes.
Result<grpc::ByteBuffer> inflate_message(const grpc::ByteBuffer& bytes, std::size_t limit);

}  // namespace qdrantd::rpc
