// SPDX-License-Identifier: Apache-2.0
// The server side of calls between peers. It reads calls from each sender's stream, passes them to
// the handler, and writes the responses as they complete, several per frame.
// How to use: register the service with the gRPC server.
// Thread safety: runs on gRPC's threads and on the threads that reply.
// Ownership: borrows `incoming`. Streams live until gRPC is done with them; later responses are
// dropped.
// Bounds: while a stream has too many calls in flight or too many bytes of responses queued, its
// new calls are rejected unless they are urgent.
#pragma once

#include <memory>

#include <grpcpp/impl/codegen/service_type.h>

#include "p2p/server/inbound_context.hpp"

namespace qdrantd::p2p {

std::unique_ptr<grpc::Service> make_call_service(InboundContext& incoming);

}  // namespace qdrantd::p2p
