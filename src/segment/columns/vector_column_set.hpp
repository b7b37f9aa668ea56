// SPDX-License-Identifier: Apache-2.0
// The vectors that the points of a segment may have, as of one configuration. How to use: take the
// list once for each read or change, for it is replaced as a whole when names come or go; a column
// lives as long as somebody holds a list that has it. Thread safety: constant once shared.
// Ownership: shares the columns.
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
    /// By file number.
    std::vector<std::shared_ptr<VectorColumn>> all;
    /// Those that clients see, by the name that they use. Others wait for their configuration.
    std::map<std::string, VectorColumn*, std::less<>> visible;

    /// By stored name; null: unknown.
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
