// SPDX-License-Identifier: Apache-2.0
// A shared mutex under which overlapping shared locks cannot starve an exclusive one, as they can
// with the system's. A waiting writer holds a turnstile that readers must pass.
// Thread safety: thread-safe. A thread must not take a second shared lock.
#pragma once

#include <mutex>
#include <shared_mutex>

namespace qdrantd::index::hnsw {

class FairSharedMutex {
  public:
    void lock() {
        const std::lock_guard pass(turnstile_);
        mutex_.lock();
    }
    void unlock() { mutex_.unlock(); }
    void lock_shared() {
        const std::lock_guard pass(turnstile_);
        mutex_.lock_shared();
    }
    void unlock_shared() { mutex_.unlock_shared(); }

  private:
    std::mutex turnstile_;
    std::shared_mutex mutex_;
};

}  // namespace qdrantd::index::hnsw
