// SPDX-License-Identifier: Apache-2.0
// Searches the audit log files, newest line first.
// How to use: call search() on a thread that may block; merge() combines the results of peers.
// Thread safety: thread-safe; files may be appended to or removed during a search.
// Errors: kIo; kTimeout at the deadline; kBadRequest if the result exceeds kResultBytesMax.
// Limits: files are read backwards in blocks, so memory use does not depend on their size.
// Units: microseconds since the Unix epoch.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd::audit {

inline constexpr std::size_t kResultBytesMax = 32U << 20;

struct Query {
    std::optional<std::int64_t> from;  // inclusive
    std::optional<std::int64_t> to;    // exclusive
    std::size_t limit = 100;
    std::map<std::string, std::string> filters;  // field names and their required values
    bool operator==(const Query&) const = default;
};

/// Returns the matching lines verbatim. Each line is a JSON object.
Result<std::vector<std::string>> search(const std::string& directory, const Query& query,
                                        Deadline deadline);
/// REQUIRES: each list is in the order of search().
std::vector<std::string> merge(std::vector<std::vector<std::string>> results, std::size_t limit);

/// The wire encoding between peers (docs/formats/peer-wire.md).
std::string encode(const Query& query);
Result<Query> decode_query(std::string_view bytes);
std::string encode(const std::vector<std::string>& lines);
std::vector<std::string> decode_lines(std::string_view bytes);

}  // namespace qdrantd::audit
