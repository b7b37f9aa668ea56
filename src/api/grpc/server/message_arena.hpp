// SPDX-License-Identifier: Apache-2.0
// Bounds the memory of one decoded message. Small fields take up to 24 times their wire size, so a
// limit on the wire size is not enough. Create an arena with message_arena_options() and decode
// into it on the same thread.
// Thread safety: the bound is per thread, so the arena must stay on its thread.
// Errors: decoding throws std::bad_alloc when it exceeds the bound.
#pragma once

#include <google/protobuf/arena.h>

namespace qdrantd::grpc_api {

/// The nesting limit of a message. It allows filters, formulas and payloads the same depth as in
/// JSON, where one level corresponds to as many as three messages.
inline constexpr int kMessageDepthMax = 400;

/// Returns the arena options for this thread's next message, and resets the thread's byte count.
google::protobuf::ArenaOptions message_arena_options();

}  // namespace qdrantd::grpc_api
