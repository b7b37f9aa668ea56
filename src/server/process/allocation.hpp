// SPDX-License-Identifier: Apache-2.0
// The program's `new`: jemalloc, and where FileBackedHeap::Scope asks for it an arena of jemalloc whose
// memory is that of a nameless file. How to use: open_file_backed_heap() once, before any scope. Thread
// safety: all. Errors: kIo, kInsufficientStorage, kUnsupported in builds with a sanitizer, which
// bring their own allocator.
#pragma once

#include <optional>
#include <string>

#include <qdrantd/base/result.hpp>
#include <qdrantd/metrics/allocator_statistics.hpp>

namespace qdrantd {

/// `directory`: of the storage; it must be there.
Status open_file_backed_heap(const std::string& directory);

/// Of jemalloc, as of the last tenth of a second; nothing in builds with a sanitizer.
std::optional<metrics::AllocatorStatistics> allocator_statistics();

}  // namespace qdrantd
