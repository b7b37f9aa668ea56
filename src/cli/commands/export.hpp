// SPDX-License-Identifier: Apache-2.0
// `qdrantd export` writes the points of a collection to a file that `import` can read.
#pragma once

#include <string>
#include <vector>

#include "cli/context.hpp"

namespace qdrantd::cli {

struct ExportOptions {
    std::string collection;
    std::string file = "-";  // standard output
    std::string format;      // jsonl, csv or npy; empty: by file extension
    std::vector<std::string> filter;
    std::string using_vector;  // the named vector to export, for npy
    bool without_vectors = false;
    bool plain = false;  // omit the begin and end markers
};

Result<int> export_points(const Context& context, const ExportOptions& options);

}  // namespace qdrantd::cli
