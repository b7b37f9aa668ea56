// SPDX-License-Identifier: Apache-2.0
// Looks for lines in the files of the audit log, newest first. How to use: search() on a thread
// that may block; merge() joins what several peers found. Thread safety: free functions; files may
// be written to and removed meanwhile. Errors: kIo, kTimeout at the deadline, kBadRequest where so
// many lines are asked for that they take more than kResultBytesMax. Limits: files are read in
// blocks from their ends, so their size costs time and no memory. Units: microseconds since 1970.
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
    std::optional<std::int64_t> from;  // of that time, or later
    std::optional<std::int64_t> to;    // before that time
    std::size_t limit = 100;
    std::map<std::string, std::string> filters;  // fields, with the value that they must have
    bool operator==(const Query&) const = default;
};

/// Lines as they were written, each a JSON object.
Result<std::vector<std::string>> search(const std::string& directory, const Query& query,
                                        Deadline deadline);
/// REQUIRES: each list is in the order of search().
std::vector<std::string> merge(std::vector<std::vector<std::string>> found, std::size_t limit);

/// Bytes between peers (docs/formats/peer-wire.md).
std::string encode(const Query& query);
Result<Query> decode_query(std::string_view bytes);
std::string encode(const std::vector<std::string>& lines);
std::vector<std::string> decode_lines(std::string_view bytes);

}  // namespace qdrantd::audit
