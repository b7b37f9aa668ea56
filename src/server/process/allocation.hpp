// SPDX-License-Identifier: Apache-2.0
// The program's `operator new`. It allocates from jemalloc, and inside a FileBackedHeap::Scope from
// a jemalloc arena that is backed by an unlinked file.
// How to use: call open_file_backed_heap() once, before the first scope.
// Thread safety: all functions are thread-safe.
// Errors: kIo, kInsufficientStorage; kUnsupported in sanitizer builds, which have their own
// allocator.
#pragma once

#include <optional>
#include <string>

#include <qdrantd/base/result.hpp>
#include <qdrantd/metrics/allocator_statistics.hpp>

namespace qdrantd {

/// `directory` is the storage directory, which must exist.
Status open_file_backed_heap(const std::string& directory);

/// Returns jemalloc's free pages to the operating system now. Does nothing in sanitizer builds.
void purge_allocator();

/// Returns jemalloc's statistics, at most 100 ms old, or nullopt in sanitizer builds.
std::optional<metrics::AllocatorStatistics> allocator_statistics();

}  // namespace qdrantd
