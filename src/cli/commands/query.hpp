// SPDX-License-Identifier: Apache-2.0
// `qdrantd query`: the points nearest to something, or those that a filter leaves. Thread safety:
// free function.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/context.hpp"

namespace qdrantd::cli {

struct QueryOptions {
    std::string collection;
    std::string id;      // of a point
    std::string vector;  // numbers, or a file of them
    std::string text;    // that `model` makes a vector of
    std::string model = "qdrant/bm25";
    std::string using_vector;  // name; empty: found
    std::vector<std::string> filter;
    std::uint64_t limit = 10;
    bool explain = false;
    bool with_vectors = false;
};

Result<int> run_query(const Context& context, const QueryOptions& options);

/// `text`: numbers, or the path of a file whose first vector is meant. Gives JSON.
Result<std::string> vector_json(const std::string& text);

}  // namespace qdrantd::cli
