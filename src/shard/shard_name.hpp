// SPDX-License-Identifier: Apache-2.0
// Identifies a shard in errors and log events.
#pragma once

#include <string>

#include <fmt/core.h>

#include <qdrantd/base/result.hpp>

namespace qdrantd::shard {

struct ShardName {
    std::string collection;  // empty for files outside a collection, such as a staged snapshot
    ShardId id;
    std::string directory;

    /// Returns "shard 2 of `docs`".
    [[nodiscard]] std::string text() const {
        if (collection.empty()) return fmt::format("shard {}", id.value);
        return fmt::format("shard {} of `{}`", id.value, collection);
    }
    /// Returns the fields with which a log event begins.
    [[nodiscard]] std::string log_fields() const {
        if (collection.empty()) return "directory=" + directory;
        return fmt::format("collection={} shard={} directory={}", collection, id.value, directory);
    }
    /// Returns an error whose message has the shard as its subject.
    [[nodiscard]] Error unavailable(std::string_view predicate) const {
        return {ErrorCode::kUnavailable, fmt::format("{} {}", text(), predicate)};
    }
};

}  // namespace qdrantd::shard
