// SPDX-License-Identifier: Apache-2.0
// `qdrantd collections copy` copies collections from another qdrantd or Qdrant server over REST.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/context.hpp"

namespace qdrantd::cli {

struct CopyOptions {
    std::vector<std::string> collections;  // empty if `all` is set
    ServerAddress from;
    std::string from_key_file;
    std::string as;  // the target collection; empty: the source's name
    bool all = false;
    bool aliases = false;
    std::uint64_t shards = 0, replicas = 0;  // 0: as in the source
    std::size_t connections = 4;
};

Result<int> copy_collections(const Context& context, const CopyOptions& options);

}  // namespace qdrantd::cli
