// SPDX-License-Identifier: Apache-2.0
// Writes minified JSON in the canonical form in which payloads are stored. Only characters that
// JSON requires are escaped. Integers are written as digits, and floats as the shortest text that
// round-trips and cannot be mistaken for an integer.
// Thread safety: none. Call reset() to reuse a writer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace qdrantd::model {

class JsonWriter {
  public:
    void reset();
    [[nodiscard]] std::string_view text() const { return {buffer_.get(), size_}; }

    void character(char c) {
        ensure(1);
        buffer_[size_++] = c;
    }
    void text(std::string_view plain);
    void string(std::string_view value);
    void integer(std::int64_t value);
    void integer(std::uint64_t value);
    /// REQUIRES: `value` is finite.
    void real(double value);

  private:
    void ensure(std::size_t bytes) {
        if (capacity_ - size_ < bytes) grow(bytes);
    }
    void grow(std::size_t bytes);
    char* escaped(char* out, unsigned char c);

    std::unique_ptr<char[]> buffer_;
    std::size_t capacity_ = 0;
    std::size_t size_ = 0;
};

}  // namespace qdrantd::model
