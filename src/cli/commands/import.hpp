// SPDX-License-Identifier: Apache-2.0
// `qdrantd import`: points from files into a collection. Thread safety: free function.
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
    std::string distance = "Cosine";  // of a collection that is made
    bool skip_errors = false;
    bool from_start = false;  // whatever an earlier run has left
    std::size_t batch = 500;  // points of a request, at most
    std::size_t connections = 4;
};

Result<int> import_files(const Context& context, const ImportOptions& options);

}  // namespace qdrantd::cli
