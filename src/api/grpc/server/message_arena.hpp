// SPDX-License-Identifier: Apache-2.0
// Memory for one decoded message. Small parts take up to two dozen times their bytes, so the size
// of a message says little about what it takes. How to use: make an arena with message_arena_options(),
// decode into it on this thread. Thread safety: a bound for each thread; the arena stays on it.
// Errors: std::bad_alloc from decoding past the bound.
#pragma once

#include <google/protobuf/arena.h>

namespace qdrantd::grpc_api {

/// Levels of a message. Filters, formulas and payloads are as deep here as they may be in JSON,
/// where one level is up to three messages.
inline constexpr int kMessageDepthMax = 400;

/// The options of an arena for the next message of this thread.
google::protobuf::ArenaOptions message_arena_options();

}  // namespace qdrantd::rpc
