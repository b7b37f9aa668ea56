// SPDX-License-Identifier: Apache-2.0
// A one-byte spin lock for many small objects. It is held for microseconds, and a thread never
// holds two at once.
#pragma once

#include <emmintrin.h>

#include <atomic>
#include <cstdint>
#include <thread>

namespace qdrantd::index::hnsw {

class ByteLock {
  public:
    explicit ByteLock(std::atomic<std::uint8_t>& byte) : byte_(byte) {
        // The holder may have been preempted, so yield after a short spin.
        for (std::uint32_t tries = 0; byte_.exchange(1, std::memory_order_acquire) != 0; ++tries) {
            if (tries < 64) {
                _mm_pause();
            } else {
                std::this_thread::yield();
            }
        }
    }
    ~ByteLock() { byte_.store(0, std::memory_order_release); }
    ByteLock(const ByteLock&) = delete;
    ByteLock& operator=(const ByteLock&) = delete;

  private:
    std::atomic<std::uint8_t>& byte_;
};

}  // namespace qdrantd::index::hnsw
