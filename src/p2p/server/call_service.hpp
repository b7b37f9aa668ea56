// SPDX-License-Identifier: Apache-2.0
// The door's side of calls between peers: reads them off each sender's stream, hands them to the
// handler, and writes the answers as they come, several in one frame. How to use: register the
// service with the server. Thread safety: gRPC's threads and those that answer. Ownership: borrows
// `incoming`; streams live until gRPC is done with them, answers that come later are dropped.
// Bounds: while too many calls of a stream are under way, or too many bytes of answers wait for it,
// nothing more is read from it.
#pragma once

#include <memory>

#include <grpcpp/impl/codegen/service_type.h>

#include "p2p/server/inbound_context.hpp"

namespace qdrantd::p2p {

std::unique_ptr<grpc::Service> make_call_service(InboundContext& incoming);

}  // namespace qdrantd::p2p
