// SPDX-License-Identifier: Apache-2.0
// A hash map keyed by words that supports lookups by string_view. Thread safety: none.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>

namespace qdrantd::index {

struct TermHash {
    using is_transparent = void;
    std::size_t operator()(std::string_view word) const {
        return std::hash<std::string_view>{}(word);
    }
};

template <typename Value>
using TermMap = std::unordered_map<std::string, Value, TermHash, std::equal_to<>>;

}  // namespace qdrantd::index
