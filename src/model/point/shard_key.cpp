// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/point/shard_key.hpp>

#include <fmt/core.h>

namespace qdrantd::model {

std::string to_string(const ShardKey& key) {
    if (const auto* number = std::get_if<std::uint64_t>(&key)) return std::to_string(*number);
    return fmt::format("\"{}\"", std::get<std::string>(key));
}

}  // namespace qdrantd::model
