// SPDX-License-Identifier: Apache-2.0
// What reads look at without the writer's lane: whether everything in this copy's log is applied,
// as of the set of replicas it was found for. How to use: the lane publish()es, before anything
// that rests on what it logged leaves; who hands in a new set invalidate()s first, so that nothing
// found for the older one counts. A read takes a look, then asks for the lease, then looks whether
// the generation is the same. Thread safety: all methods. Invariant: a generation belongs to one
// set.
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
    /// Nothing where the generation is another one by now.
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
