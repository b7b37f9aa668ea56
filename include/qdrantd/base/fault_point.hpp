// SPDX-License-Identifier: Apache-2.0
// Named places at which a test can inject a failure, stall or kill the process. Without a handler,
// a fault point costs one relaxed load.
// Thread safety: fault_point() is thread-safe. Install the handler before other threads start.
#pragma once

#include <atomic>
#include <functional>
#include <string_view>

namespace qdrantd {

/// Returns true to make the named operation fail. It may also block or kill the process.
using FaultHandler = std::function<bool(std::string_view name)>;

void install_fault_handler(FaultHandler handler);

namespace detail {
extern std::atomic<bool> faults_armed;
bool fault_point_slow(std::string_view name);
}  // namespace detail

/// Returns true if a test wants the named operation to fail.
inline bool fault_point(std::string_view name) {
    return detail::faults_armed.load(std::memory_order_relaxed) && detail::fault_point_slow(name);
}

}  // namespace qdrantd
