// SPDX-License-Identifier: Apache-2.0
// `qdrantd export`: the points of a collection as a file that `import` reads. Thread safety: free
// function.
#pragma once

#include <string>
#include <vector>

#include "cli/context.hpp"

namespace qdrantd::cli {

struct ExportOptions {
    std::string collection;
    std::string file = "-";  // standard output
    std::string format;      // jsonl, csv or npy; empty: by the name of the file
    std::vector<std::string> filter;
    std::string using_vector;  // of npy: the vector's name
    bool without_vectors = false;
    bool plain = false;  // no lines but the points
};

Result<int> export_points(const Context& context, const ExportOptions& options);

}  // namespace qdrantd::cli
