// SPDX-License-Identifier: Apache-2.0
// The commands and their flags. parse_arguments() never prints and never exits. Thread safety:
// values. Errors: a bad command line gives exit status 2 and a text for standard error.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/completion.hpp"
#include "cli/context.hpp"

namespace qdrantd::cli {

struct ParsedArguments {
    /// Set when the program ends here, with this status.
    std::optional<int> exit_status;
    std::string out;  // for standard output
    std::string err;  // for standard error
    Context context;
    std::string api_key_file;
    /// The command deletes or overwrites data, so the user is shown which server it acts on.
    bool destructive = false;
    std::function<Result<int>(const Context&)> run;
};

/// `arguments` without the name of the program; the first names a command.
ParsedArguments parse_arguments(const std::vector<std::string>& arguments);
/// All commands, for the completion of shells.
std::vector<CommandSpec> command_specs();

}  // namespace qdrantd::cli
