// SPDX-License-Identifier: Apache-2.0
// The two bounds on the memory of gRPC requests. The receive quota covers messages that gRPC is
// still receiving. The request budget covers them from their arrival until the response is ready.
// Units: bytes.
#pragma once

#include <algorithm>
#include <cstddef>

#include <qdrantd/api/grpc/server.hpp>

namespace qdrantd::grpc_api {

/// Returns the bound on gRPC's receive buffers. It always admits a message of the maximum size.
inline std::size_t receive_quota(const Options& options) {
    return std::max(options.max_decoded_bytes, 2 * options.max_request_bytes);
}

/// Returns what a message is charged against the request budget: an estimate for its wire bytes,
/// its decoded form and its model form. The charge is capped at three quarters of the budget, so
/// that the largest message can run beside small calls, but not beside another of its size.
inline std::size_t request_charge(const Options& options, std::size_t message_bytes) {
    return std::min(1024 + 4 * message_bytes, options.max_decoded_bytes / 4 * 3);
}

}  // namespace qdrantd::grpc_api
