// SPDX-License-Identifier: Apache-2.0
// The points of a collection page by page, in the order of their ids, as they stand in the answers.
// How to use: next() until it gives false. Thread safety: none. Errors: of the server.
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
    std::uint64_t points = 500;  // of a page
    std::string offset;          // JSON of the id to begin at; empty: the first
};

/// JSON of each part; empty: there is none.
struct ScrolledPoint {
    std::string_view id, vector, payload, shard_key;
    /// As it is written to a collection. Without its vector it cannot be: it would lose the old
    /// one.
    [[nodiscard]] std::string text(bool with_vector = true) const;
};

class PointScroller {
  public:
    PointScroller(RestClient& server, ScrollOptions options)
        : server_(server), options_(std::move(options)) {}

    Result<bool> next();
    /// Until next() is called again.
    [[nodiscard]] const std::vector<ScrolledPoint>& points() const { return points_; }
    /// Where the following page begins, as JSON; empty: this one is the last.
    [[nodiscard]] const std::string& offset() const { return options_.offset; }

  private:
    RestClient& server_;
    ScrollOptions options_;
    bool ended_ = false;
    std::string body_;
    std::vector<ScrolledPoint> points_;
};

}  // namespace qdrantd::cli
