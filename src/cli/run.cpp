// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cli/run.hpp>

#include <algorithm>
#include <array>
#include <cstdio>

#include <fmt/format.h>

#include "cli/arguments.hpp"
#include "cli/client/api_key.hpp"
#include "cli/io/terminal.hpp"

namespace qdrantd::cli {

namespace {

struct CommandSummary {
    std::string_view name, description;
};
constexpr std::array<CommandSummary, 11> kCommands{
    {{"status", "show cluster health, peers and collections"},
     {"doctor", "check for common problems and suggest fixes"},
     {"collections", "list, show, create, delete and copy collections"},
     {"import", "import points from JSON Lines, CSV or NumPy files"},
     {"export", "export points to JSON Lines, CSV or NumPy files"},
     {"query", "search by ID, vector, text or filter"},
     {"backup", "back up the cluster, or manage backups"},
     {"restore", "restore collections from a backup"},
     {"drain", "move all replicas off a peer"},
     {"bench", "measure throughput, latency and recall"},
     {"completion", "print a completion script for bash, zsh or fish"}}};

int exit_status_of(const Error& error) {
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
    std::string text = "Client commands for a running server (see `qdrantd COMMAND --help`):\n";
    for (const auto& command : kCommands)
        text += fmt::format("  {:<12} {}\n", command.name, command.description);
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
    const auto result = key.ok() ? parsed.run(parsed.context) : Result<int>(key.error());
    if (result.ok()) return *result;
    note(fmt::format("Error: {}", result.error().message));
    return exit_status_of(result.error());
}

}  // namespace qdrantd::cli
