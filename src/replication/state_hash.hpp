// SPDX-License-Identifier: Apache-2.0
// Hashes a state for the model checker. Two independent 64-bit chains give 128 bits, so that
// collisions among millions of states are negligible.
// Thread safety: none.
#pragma once

#include <cstdint>
#include <string_view>

namespace qdrantd::replication {

class StateHash {
  public:
    void add(std::uint64_t word) {
        low_ = mix(low_ ^ word, 0xBF58476D1CE4E5B9ULL);
        high_ = mix(high_ + word, 0x94D049BB133111EBULL);
    }
    void add(std::string_view text) {
        add(text.size());
        for (const char c : text)
            add(static_cast<unsigned char>(c));
    }
    [[nodiscard]] std::uint64_t low() const { return low_; }
    [[nodiscard]] std::uint64_t high() const { return high_; }

  private:
    static std::uint64_t mix(std::uint64_t x, std::uint64_t multiplier) {
        x = (x ^ (x >> 30)) * multiplier;
        return (x ^ (x >> 27)) + 0x9E3779B97F4A7C15ULL;
    }
    std::uint64_t low_ = 1;
    std::uint64_t high_ = 2;
};

}  // namespace qdrantd::replication
