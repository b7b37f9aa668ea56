// SPDX-License-Identifier: Apache-2.0
// Errors as gRPC statuses and back. Between our own peers the code and the reason survive
// exactly, because they travel in the status details; other programs see the usual gRPC code.
#pragma once

#include <grpcpp/support/status.h>

#include <qdrantd/base/result.hpp>

namespace qdrantd::p2p {

/// Numbers of error classes on the wire; 0 is none of them.
std::uint8_t error_code_to_wire(ErrorCode code);
/// kInternal for a number that this version does not know.
ErrorCode error_code_from_wire(std::uint32_t number);

grpc::Status to_grpc(Error error);
/// REQUIRES: not ok.
Error from_grpc(const grpc::Status& status);

}  // namespace qdrantd::p2p
