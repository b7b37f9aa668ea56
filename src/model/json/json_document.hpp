// SPDX-License-Identifier: Apache-2.0
// A parsed JSON text whose parser and buffers are reused for the next text.
// How to use: keep one per thread or owner. Call parse(), then read root().
// Thread safety: none. Ownership: root() and its strings are valid until the next parse().
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include <simdjson.h>

namespace qdrantd::model {

class JsonDocument {
  public:
    /// Copies the text, so the caller need not keep it. After a failure, root() must not be used.
    simdjson::error_code parse(std::string_view json);
    [[nodiscard]] simdjson::dom::element root() const { return root_; }

  private:
    std::unique_ptr<simdjson::dom::parser> parser_;
    std::unique_ptr<char[]> padded_;
    std::size_t capacity_ = 0;
    simdjson::dom::element root_;
};

/// Returns the value of a simdjson getter. REQUIRES: the element's type has been checked.
template <typename T>
T unwrap(simdjson::simdjson_result<T>&& result) {
    return std::move(result).value_unsafe();
}

}  // namespace qdrantd::model
