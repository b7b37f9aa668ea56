// SPDX-License-Identifier: Apache-2.0
// `qdrantd query` searches for nearest neighbours, or lists the points that match a filter.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/context.hpp"

namespace qdrantd::cli {

struct QueryOptions {
    std::string collection;
    std::string id;      // search with the vector of this point
    std::string vector;  // a vector literal, or the path of a file
    std::string text;    // embedded by `model`
    std::string model = "qdrant/bm25";
    std::string using_vector;  // the named vector; empty: inferred
    std::vector<std::string> filter;
    std::uint64_t limit = 10;
    bool explain = false;
    bool with_vectors = false;
};

Result<int> run_query(const Context& context, const QueryOptions& options);

/// Converts a vector literal, or the first vector in the file at the path `text`, to JSON.
Result<std::string> vector_json(const std::string& text);

}  // namespace qdrantd::cli
