// SPDX-License-Identifier: Apache-2.0
// Lets reads check, without going through the writer's strand, whether this replica has applied its
// whole log. The state belongs to a generation, and each generation to one replica set.
// Usage: the strand calls publish() before it sends anything that depends on new log entries. A new
// set calls invalidate() first. A read calls poll(), checks the lease, and then confirms that the
// generation is unchanged.
// Thread safety: all methods are thread-safe.
#pragma once

#include <atomic>
#include <cstdint>

namespace qdrantd::shard {

class ReadBarrier {
  public:
    enum class State : std::uint8_t { kNotServing = 0, kPending = 1, kCaughtUp = 2 };
    struct Observation {
        std::uint64_t generation = 0;
        State state = State::kNotServing;
    };

    [[nodiscard]] Observation poll() const {
        const auto value = value_.load(std::memory_order_acquire);
        return {value / kStates, static_cast<State>(value % kStates)};
    }
    void invalidate() {
        auto value = value_.load();
        while (!value_.compare_exchange_weak(value, packed(value / kStates + 1, State::kPending)))
            ;
    }
    /// Has no effect if the generation has changed.
    void publish(std::uint64_t generation, State state) {
        auto value = value_.load();
        while (value / kStates == generation &&
               !value_.compare_exchange_weak(value, packed(generation, state)))
            ;
    }

  private:
    static constexpr std::uint64_t kStates = 4;
    static constexpr std::uint64_t packed(std::uint64_t generation, State state) {
        return generation * kStates + static_cast<std::uint64_t>(state);
    }
    std::atomic<std::uint64_t> value_{0};
};

}  // namespace qdrantd::shard
