// SPDX-License-Identifier: Apache-2.0
// `qdrantd status`: how the cluster is, on one screen. Thread safety: free function.
#pragma once

#include "cli/context.hpp"

namespace qdrantd::cli {

struct StatusOptions {
    bool all = false;  // collections, also beyond one screen
};

Result<int> show_status(const Context& context, const StatusOptions& options);

}  // namespace qdrantd::cli
