// SPDX-License-Identifier: Apache-2.0
// The vector columns of a segment under one configuration. Take the set once per read or write,
// because it is replaced whenever a vector name is added or removed.
// Thread safety: immutable once shared.
// Ownership: shares the columns, which live as long as any set that contains them.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "segment/columns/dense_column.hpp"

namespace qdrantd::segment {

struct VectorColumnSet {
    /// Ordered by file number.
    std::vector<std::shared_ptr<VectorColumn>> all;
    /// The configured columns, by the name that clients use.
    std::map<std::string, VectorColumn*, std::less<>> visible;

    /// Looks up a stored name. Returns null if it is unknown.
    [[nodiscard]] VectorColumn* stored(std::string_view name) const {
        for (const auto& column : all) {
            if (column->name() == name) return column.get();
        }
        return nullptr;
    }
    [[nodiscard]] VectorColumn* find(std::string_view name) const {
        const auto found = visible.find(name);
        return found == visible.end() ? nullptr : found->second;
    }
};

}  // namespace qdrantd::segment
