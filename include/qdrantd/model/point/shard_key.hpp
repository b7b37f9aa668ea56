// SPDX-License-Identifier: Apache-2.0
// Names of shards that a user chose (custom sharding): a word or a number, and `1` is not `"1"`.
// Thread safety: values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <qdrantd/base/ids.hpp>

namespace qdrantd::model {

using ShardKey = std::variant<std::uint64_t, std::string>;
/// Of the shards of a collection with custom sharding.
using ShardKeys = std::map<ShardId, ShardKey>;

/// As messages show it: numbers bare, words in quotes.
std::string to_string(const ShardKey& key);

/// Which keys a request is for (spec cluster.md §4.2-4.3). Without keys: the request names none.
struct ShardKeySelector {
    std::vector<ShardKey> keys;
    /// With it `keys` holds the one target, and this serves while the target cannot.
    std::optional<ShardKey> fallback;

    [[nodiscard]] bool empty() const { return keys.empty(); }
    bool operator==(const ShardKeySelector&) const = default;
};

}  // namespace qdrantd::model
