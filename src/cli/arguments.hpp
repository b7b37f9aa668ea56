// SPDX-License-Identifier: Apache-2.0
// Defines the commands and their flags. parse_arguments() neither prints nor exits.
// Errors: an invalid command line gives exit status 2 and a message for standard error.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/completion.hpp"
#include "cli/context.hpp"

namespace qdrantd::cli {

struct ParsedArguments {
    /// If set, the program exits with this status instead of running a command.
    std::optional<int> exit_status;
    std::string out;  // for standard output
    std::string err;  // for standard error
    Context context;
    std::string api_key_file;
    /// The command deletes or overwrites data, so the user is shown which server it acts on.
    bool destructive = false;
    std::function<Result<int>(const Context&)> run;
};

/// `arguments` excludes the program name, so the first one names the command.
ParsedArguments parse_arguments(const std::vector<std::string>& arguments);
/// Describes all commands, for shell completion.
std::vector<CommandSpec> command_specs();

}  // namespace qdrantd::cli
