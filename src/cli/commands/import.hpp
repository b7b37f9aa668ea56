// SPDX-License-Identifier: Apache-2.0
// `qdrantd import` loads points from files into a collection.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "cli/context.hpp"
#include "cli/formats/record_source.hpp"

namespace qdrantd::cli {

struct ImportOptions {
    std::string collection;
    std::vector<std::string> files;
    InputHints hints;
    std::string distance = "Cosine";  // used if the collection is created
    bool skip_errors = false;
    bool from_start = false;  // ignore the resume file of an earlier run
    std::size_t batch = 500;  // the maximum number of points per request
    std::size_t connections = 4;
};

Result<int> import_files(const Context& context, const ImportOptions& options);

}  // namespace qdrantd::cli
