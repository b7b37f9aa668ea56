// SPDX-License-Identifier: Apache-2.0
// Scrolls through a collection in ID order, and exposes each point as raw JSON.
// How to use: call next() until it returns false.
// Thread safety: not thread-safe.
// Errors: those of RestClient.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>

#include "cli/client/rest_client.hpp"

namespace qdrantd::cli {

struct ScrollOptions {
    std::string collection;
    std::string filter;  // JSON; empty: all points
    bool vectors = true;
    bool payload = true;
    std::uint64_t points = 500;  // the page size
    std::string offset;          // the first ID, as JSON; empty: start at the beginning
};

/// The raw JSON of each part of a point. A missing part is empty.
struct ScrolledPoint {
    std::string_view id, vector, payload, shard_key;
    /// Formats the point for an upsert. The result for `with_vector == false` must not be upserted,
    /// because the stored point would lose its vector.
    [[nodiscard]] std::string text(bool with_vector = true) const;
};

class PointScroller {
  public:
    PointScroller(RestClient& server, ScrollOptions options)
        : server_(server), options_(std::move(options)) {}

    Result<bool> next();
    /// The points are valid until the next call of next().
    [[nodiscard]] const std::vector<ScrolledPoint>& points() const { return points_; }
    /// The offset of the next page, as JSON. It is empty after the last page.
    [[nodiscard]] const std::string& offset() const { return options_.offset; }

  private:
    RestClient& server_;
    ScrollOptions options_;
    bool ended_ = false;
    std::string body_;
    std::vector<ScrolledPoint> points_;
};

}  // namespace qdrantd::cli
