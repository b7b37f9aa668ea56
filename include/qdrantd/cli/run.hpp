// SPDX-License-Identifier: Apache-2.0
// The command-line client: `qdrantd status`, `qdrantd import` and the other subcommands
// (docs/reference/cli.md). They call the REST API of a running server.
// How to use: call run_command() if is_command() is true for the first argument.
// Thread safety: not thread-safe; run one command per process.
// Errors: run_command() prints them and returns the process exit status.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace qdrantd::cli {

bool is_command(std::string_view argument);
/// `arguments` excludes the program name.
int run_command(const std::vector<std::string>& arguments);
/// Returns one line per command, for the server's --help.
std::string commands_help();

}  // namespace qdrantd::cli
