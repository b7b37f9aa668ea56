// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cli/run.hpp>

#include <algorithm>
#include <array>
#include <cstdio>

#include <fmt/format.h>

#include "cli/client/api_key.hpp"
#include "cli/arguments.hpp"
#include "cli/io/terminal.hpp"

namespace qdrantd::cli {

namespace {

struct CommandLineOf {
    std::string_view name, what;
};
constexpr std::array<CommandLineOf, 11> kCommands{
    {{"status", "how the cluster is, on one screen"},
     {"doctor", "what commonly goes wrong, and what to do"},
     {"collections", "list, show, create, delete; copy from another server"},
     {"import", "points from JSON lines, CSV and NumPy files"},
     {"export", "points as such files"},
     {"query", "search by id, vector, text or filter"},
     {"backup", "back up the whole cluster"},
     {"restore", "bring collections back from a backup"},
     {"drain", "move all data off a peer"},
     {"bench", "measure searches and uploads"},
     {"completion", "complete commands in bash, zsh or fish"}}};

int status_of(const Error& error) {
    switch (error.code) {
        case ErrorCode::kUnavailable:
        case ErrorCode::kPreconditionFailed:
            return kUnreachable;
        default:
            return kFailed;
    }
}

}  // namespace

bool is_command(std::string_view argument) {
    return std::any_of(kCommands.begin(), kCommands.end(),
                       [&](const auto& command) { return command.name == argument; });
}

std::string commands_help() {
    std::string text = "Commands, for a server that runs (`qdrantd COMMAND --help`):\n";
    for (const auto& command : kCommands)
        text += fmt::format("  {:<12} {}\n", command.name, command.what);
    return text;
}

int run_command(const std::vector<std::string>& arguments) {
    auto parsed = parse_arguments(arguments);
    std::fputs(parsed.out.c_str(), stdout);
    std::fputs(parsed.err.c_str(), stderr);
    if (parsed.exit_status) return *parsed.exit_status;
    const auto key =
        read_api_key(parsed.api_key_file, {"QDRANTD_API_KEY", "QDRANT__SERVICE__API_KEY"});
    if (key.ok()) parsed.context.server.api_key = *key;
    if (parsed.destructive)
        note(fmt::format("Server: {}", RestClient(parsed.context.server).display_url()));
    const auto done = key.ok() ? parsed.run(parsed.context) : Result<int>(key.error());
    if (done.ok()) return *done;
    note(fmt::format("Error: {}", done.error().message));
    return status_of(done.error());
}

}  // namespace qdrantd::cli
