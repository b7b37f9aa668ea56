// SPDX-License-Identifier: Apache-2.0
// Turns a failed allocation into an answer, at the boundary of a task whose state does not outlive
// it. How to use: `return catch_out_of_memory([&]() -> Result<T> { … });` around work that only reads,
// or whose changes the caller takes back on every error. Work that may leave something shared half
// changed stays outside: there the process ends and recovers from its log
// (docs/decisions/0007-out-of-memory.md). Thread safety: free functions. Errors: kUnavailable.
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
