// SPDX-License-Identifier: Apache-2.0
// The options and exit statuses that all commands share.
#pragma once

#include <string>

#include <qdrantd/base/result.hpp>

#include "cli/client/rest_client.hpp"

namespace qdrantd::cli {

struct Context {
    ServerAddress server;
    bool json = false;  // print the result as JSON
};

/// The process exit status. run.cpp maps the code of a returned error to one of these.
enum ExitStatus {
    kDone = 0,
    kFailed = 1,  // also used when a check finds a problem that needs action
    kBadCommandLine = 2,
    kUnreachable = 3,
    kPartialSuccess = 4,  // some records were skipped
};

}  // namespace qdrantd::cli
