// SPDX-License-Identifier: Apache-2.0
// Parses the server's flags. parse_command_line() neither prints nor exits: it returns the output
// and the exit status.
// Thread safety: value types.
// Errors: an invalid command line gives exit status 2 and a message for stderr.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/config/config_tree.hpp"

namespace qdrantd {

/// The snapshots to restore before the server accepts requests.
struct RestoreFlags {
    struct CollectionSnapshot {
        std::string path, collection;
        bool operator==(const CollectionSnapshot&) const = default;
    };
    std::vector<CollectionSnapshot> collections;
    std::string storage;  // the path of a storage snapshot; overrides `collections`
    bool force = false;   // replaces existing collections and aliases
    bool operator==(const RestoreFlags&) const = default;
};

struct CommandLine {
    std::optional<std::string> config_path;
    std::optional<std::string> uri;      // this peer's URI; also QDRANT_URI
    std::vector<std::string> bootstrap;  // members to join through; also QDRANT_BOOTSTRAP
    bool disable_telemetry = false;
    bool reinit = false;
    RestoreFlags restore;
    bool operator==(const CommandLine&) const = default;
};

struct ParsedCommandLine {
    CommandLine options;
    /// If set, the program exits with this status instead of starting the server.
    std::optional<int> exit_status;
    std::string out;  // for stdout
    std::string err;  // for stderr
};

/// `arguments` excludes the program name.
ParsedCommandLine parse_command_line(const std::vector<std::string>& arguments,
                                     const Environment& environment);

}  // namespace qdrantd
