// SPDX-License-Identifier: Apache-2.0
// Converts between errors and gRPC statuses. Between peers the error code and the reason are
// preserved exactly, because they travel in the status details. Other programs see the usual gRPC
// code.
#pragma once

#include <grpcpp/support/status.h>

#include <qdrantd/base/result.hpp>

namespace qdrantd::p2p {

/// Returns the wire number of an error code, which is never 0.
std::uint8_t error_code_to_wire(ErrorCode code);
/// kInternal for a number that this version does not know.
ErrorCode error_code_from_wire(std::uint32_t number);

grpc::Status to_grpc(Error error);
/// REQUIRES: not ok.
Error from_grpc(const grpc::Status& status);

}  // namespace qdrantd::p2p
