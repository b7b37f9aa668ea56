// SPDX-License-Identifier: Apache-2.0
// What every command is told. Thread safety: value.
#pragma once

#include <string>

#include <qdrantd/base/result.hpp>

#include "cli/client/rest_client.hpp"

namespace qdrantd::cli {

struct Context {
    ServerAddress server;
    bool json = false;  // the result as JSON, for programs
};

/// The status of the process. Errors that a command returns have theirs by their code (run.cpp).
enum ExitStatus {
    kDone = 0,
    kFailed = 1,  // or something was found that needs a person
    kBadCommandLine = 2,
    kUnreachable = 3,
    kPartialSuccess = 4,  // some records were left out
};

}  // namespace qdrantd::cli
