// SPDX-License-Identifier: Apache-2.0
// Shard keys, which clients choose with custom sharding. A key is a string or an integer, and `1`
// differs from `"1"`.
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
/// The key of each shard of a collection with custom sharding.
using ShardKeys = std::map<ShardId, ShardKey>;

/// Formats a key for messages, with strings in quotes.
std::string to_string(const ShardKey& key);

/// The shard keys that a request addresses. Empty if the request names none.
struct ShardKeySelector {
    std::vector<ShardKey> keys;
    /// If set, `keys` holds a single target, and the fallback is used while the target is
    /// unavailable.
    std::optional<ShardKey> fallback;

    [[nodiscard]] bool empty() const { return keys.empty(); }
    bool operator==(const ShardKeySelector&) const = default;
};

}  // namespace qdrantd::model
