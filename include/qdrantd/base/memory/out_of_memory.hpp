// SPDX-License-Identifier: Apache-2.0
// Converts a failed allocation into an error at the boundary of a self-contained task.
// Usage: `return catch_out_of_memory([&]() -> Result<T> { … });` around work that only reads, or
// whose changes the caller rolls back on every error. Do not wrap work that could leave shared
// state partially updated: there the process terminates and recovers from its log (decision 0007).
// Errors: kUnavailable with ErrorReason::kOutOfMemory.
#pragma once

#include <new>
#include <utility>

#include <qdrantd/base/result.hpp>

namespace qdrantd {

inline Error out_of_memory() {
    return {ErrorCode::kUnavailable, "out of memory", 1, ErrorReason::kOutOfMemory};
}

template <typename Work>
auto catch_out_of_memory(Work&& work) -> decltype(work()) {
    try {
        return std::forward<Work>(work)();
    } catch (const std::bad_alloc&) {
        return out_of_memory();
    }
}

}  // namespace qdrantd
