// SPDX-License-Identifier: Apache-2.0
// `qdrantd collections copy`: collections of another running server of this API, over REST. Thread
// safety: free function.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/context.hpp"

namespace qdrantd::cli {

struct CopyOptions {
    std::vector<std::string> collections;  // empty with `all`
    ServerAddress from;
    std::string from_key_file;
    std::string as;  // name of the copy; empty: the same
    bool all = false;
    bool aliases = false;
    std::uint64_t shards = 0, replicas = 0;  // 0: as there
    std::size_t connections = 4;
};

Result<int> copy_collections(const Context& context, const CopyOptions& options);

}  // namespace qdrantd::cli
