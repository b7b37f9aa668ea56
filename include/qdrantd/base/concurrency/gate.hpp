// SPDX-License-Identifier: Apache-2.0
// Counts work in flight so that its owner can shut down: close() rejects new work and waits for the
// running work.
// Thread safety: all methods are thread-safe.
// Invariants: no pass is outstanding when the gate is destroyed.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <mutex>
#include <utility>

namespace qdrantd {

class Gate {
  public:
    /// Leaves the gate when destroyed. Converts to false if the gate was already closed.
    class Pass {
      public:
        Pass() = default;
        explicit Pass(Gate* gate) : gate_(gate) {}
        Pass(Pass&& other) noexcept : gate_(std::exchange(other.gate_, nullptr)) {}
        Pass& operator=(Pass&& other) noexcept {
            std::swap(gate_, other.gate_);
            return *this;
        }
        ~Pass();
        explicit operator bool() const { return gate_ != nullptr; }

      private:
        Gate* gate_ = nullptr;
    };

    Gate() = default;
    Gate(const Gate&) = delete;
    Gate& operator=(const Gate&) = delete;
    ~Gate();

    [[nodiscard]] Pass enter();
    /// Rejects new passes and waits until all outstanding ones are destroyed. Idempotent.
    void close();
    [[nodiscard]] bool closed() const;
    [[nodiscard]] bool empty() const;
    /// Runs `action` if no pass is outstanding, and issues none meanwhile. Returns whether it ran.
    /// REQUIRES: `action` does not block.
    template <typename Action>
    bool run_if_empty(Action action) {
        const std::lock_guard lock(mutex_);
        if (in_flight_ > 0) return false;
        action();
        return true;
    }

  private:
    void leave();

    mutable std::mutex mutex_;
    std::condition_variable empty_;
    std::size_t in_flight_ = 0;
    bool closed_ = false;
};

}  // namespace qdrantd
