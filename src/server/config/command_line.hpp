// SPDX-License-Identifier: Apache-2.0
// The flags of the program. parse_command_line() never prints and never exits: it returns what to
// print and the exit status.
//
// Thread safety: values. Errors: a bad command line gives exit status 2 and a text for stderr.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/config/config_tree.hpp"

namespace qdrantd {

/// What is restored before the server takes requests.
struct RestoreFlags {
    struct CollectionSnapshot {
        std::string path, collection;
        bool operator==(const CollectionSnapshot&) const = default;
    };
    std::vector<CollectionSnapshot> collections;
    std::string storage;  // path of a full snapshot; wins over `collections`
    bool force = false;   // replaces what is there
    bool operator==(const RestoreFlags&) const = default;
};

struct CommandLine {
    std::optional<std::string> config_path;
    std::optional<std::string> uri;      // of this peer; also QDRANT_URI
    std::vector<std::string> bootstrap;  // members to join, any will do; also QDRANT_BOOTSTRAP
    bool disable_telemetry = false;
    bool reinit = false;
    RestoreFlags restore;
    bool operator==(const CommandLine&) const = default;
};

struct ParsedCommandLine {
    CommandLine options;
    /// Set when the program ends here, with this status.
    std::optional<int> exit_status;
    std::string out;  // for stdout
    std::string err;  // for stderr
};

/// `arguments` without the name of the program.
ParsedCommandLine parse_command_line(const std::vector<std::string>& arguments,
                                     const Environment& environment);

}  // namespace qdrantd
