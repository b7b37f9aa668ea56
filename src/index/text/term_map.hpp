// SPDX-License-Identifier: Apache-2.0
// A hash map keyed by words that supports lookups by string_view.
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

/// The heap memory of a string, which is 0 if it is stored inline.
inline std::size_t heap_bytes(const std::string& text) {
    constexpr std::size_t kInlineChars = 15;
    return text.capacity() > kInlineChars ? text.capacity() + 1 : 0;
}

/// The memory of a hash table itself. Each node adds a pointer, the hash and allocator overhead.
template <typename Map>
std::size_t table_bytes(const Map& map) {
    return map.size() * (sizeof(typename Map::value_type) + 24) +
           map.bucket_count() * sizeof(void*);
}

}  // namespace qdrantd::index
