// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/server/message_arena.hpp"

#include <new>

namespace qdrantd::grpc_api {

namespace {

/// A message of vectors at the default size limit needs about half of this.
constexpr std::size_t kArenaBytesMax = std::size_t{512} << 20;

thread_local std::size_t arena_bytes = 0;

void* allocate_block(std::size_t bytes) {
    if (bytes > kArenaBytesMax - arena_bytes) throw std::bad_alloc();
    arena_bytes += bytes;
    return ::operator new(bytes);
}

void free_block(void* block, std::size_t /*bytes*/) { ::operator delete(block); }

}  // namespace

google::protobuf::ArenaOptions message_arena_options() {
    arena_bytes = 0;
    google::protobuf::ArenaOptions options;
    options.block_alloc = allocate_block;
    options.block_dealloc = free_block;
    return options;
}

}  // namespace qdrantd::grpc_api
