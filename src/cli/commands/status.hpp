// SPDX-License-Identifier: Apache-2.0
// `qdrantd status` shows cluster health, peers and collections on one screen.
#pragma once

#include "cli/context.hpp"

namespace qdrantd::cli {

struct StatusOptions {
    bool all = false;  // list all collections, not only the largest
};

Result<int> show_status(const Context& context, const StatusOptions& options);

}  // namespace qdrantd::cli
