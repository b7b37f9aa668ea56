// SPDX-License-Identifier: Apache-2.0
// `qdrantd drain` moves all replicas off a peer and shows the progress
// (docs/operations/placement.md).
#pragma once

#include <string>

#include "cli/context.hpp"

namespace qdrantd::cli {

struct DrainOptions {
    std::string peer;  // the peer ID, or a unique part of its address
    bool stop = false;
    bool remove = false;  // remove the peer from the cluster once it is empty
    bool no_wait = false;
};

Result<int> drain_peer(const Context& context, const DrainOptions& options);

}  // namespace qdrantd::cli
