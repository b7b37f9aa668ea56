// SPDX-License-Identifier: Apache-2.0
// `qdrantd drain`: moves all copies of shards off a peer, and shows how far that is
// (docs/cluster.md). Thread safety: free function.
#pragma once

#include <string>

#include "cli/context.hpp"

namespace qdrantd::cli {

struct DrainOptions {
    std::string peer;  // id, or a part of its address that no other has
    bool stop = false;
    bool remove = false;  // from the cluster, once it is empty
    bool no_wait = false;
};

Result<int> drain_peer(const Context& context, const DrainOptions& options);

}  // namespace qdrantd::cli
