// SPDX-License-Identifier: Apache-2.0
// The only source of this module that includes CLI11.
#include "server/config/command_line.hpp"

#include <sstream>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <qdrantd/cli/run.hpp>

#include "server/config/peer_uri.hpp"
#include "server/version.hpp"

namespace qdrantd {

namespace {

constexpr int kBadCommandLine = 2;

constexpr int kBadSnapshotFlag = 101;

/// Splits `PATH:NAME` at the last colon. Returns nullopt if the text is malformed.
std::optional<RestoreFlags::CollectionSnapshot> parse_snapshot_flag(const std::string& text) {
    const auto colon = text.rfind(':');
    if (colon == std::string::npos) return std::nullopt;
    RestoreFlags::CollectionSnapshot snapshot{text.substr(0, colon), text.substr(colon + 1)};
    if (snapshot.path.empty() || snapshot.collection.empty() ||
        snapshot.collection.find_first_of("/\\") != std::string::npos) {
        return std::nullopt;
    }
    return snapshot;
}

std::optional<std::string> non_empty(const std::string& text) {
    if (text.empty()) return std::nullopt;
    return text;
}

std::string flag_or_variable(const Environment& environment, std::string_view name,
                             std::string flag) {
    if (!flag.empty()) return flag;
    const auto* value = find_variable(environment, name);
    return value == nullptr ? std::string() : *value;
}

}  // namespace

std::string version_text() {
    return fmt::format("qdrant {}\nqdrantd {} (API of Qdrant {})\n", kApiVersion, kProgramVersion,
                       kApiVersion);
}

ParsedCommandLine parse_command_line(const std::vector<std::string>& arguments,
                                     const Environment& environment) {
    ParsedCommandLine parsed;
    std::vector<std::string> snapshots;
    auto& restore = parsed.options.restore;
    bool stacktrace = false;
    bool version = false;
    std::string config_path;
    std::string uri;
    std::vector<std::string> bootstrap;

    CLI::App app("Vector database compatible with Qdrant " + std::string(kApiVersion), "qdrantd");
    app.add_option("--bootstrap", bootstrap,
                   "URI of an existing peer to join; repeat the flag or separate URIs with commas "
                   "to try several in turn (also QDRANT_BOOTSTRAP)")
        ->type_name("URI")
        ->expected(1)
        ->take_all()
        ->allow_extra_args(false);
    app.add_option("--uri", uri,
                   "URI at which other peers reach this one; needed by the first peer of a cluster "
                   "(also QDRANT_URI)")
        ->type_name("URI");
    app.add_option("--config-path", config_path,
                   "Configuration file that overrides those in config/")
        ->type_name("PATH");
    app.add_flag("--disable-telemetry", parsed.options.disable_telemetry,
                 "Accepted for compatibility; qdrantd sends no telemetry");
    app.add_flag("--reinit", parsed.options.reinit,
                 "Reinitialize this peer's consensus state. With --bootstrap, the peer rejoins and "
                 "keeps its ID and data; without it, the peer forms a single-peer cluster");
    app.add_option("--snapshot,--collection-snapshot", snapshots,
                   "Restore a collection from a snapshot file at start-up; may be repeated")
        ->type_name("PATH:NAME")
        ->expected(1)
        ->take_all()
        ->allow_extra_args(false);
    app.add_option("--storage-snapshot", restore.storage,
                   "Restore all collections and aliases from a storage snapshot at start-up; "
                   "overrides --snapshot")
        ->type_name("PATH");
    app.add_flag("-f,--force-snapshot", restore.force,
                 "Let restored snapshots replace existing collections and aliases");
    app.add_flag("--stacktrace", stacktrace, "Accepted for compatibility; exits immediately");
    app.add_flag("-V,--version", version, "Print the version");
    app.footer(cli::commands_help());

    try {
        // CLI11 expects the arguments in reverse order.
        app.parse(std::vector<std::string>(arguments.rbegin(), arguments.rend()));
    } catch (const CLI::ParseError& e) {
        std::ostringstream out;
        std::ostringstream err;
        const int status = app.exit(e, out, err);
        parsed.exit_status = status == 0 ? 0 : kBadCommandLine;
        parsed.out = out.str();
        parsed.err = err.str();
        return parsed;
    }
    if (version || stacktrace) {
        parsed.exit_status = 0;
        if (version) parsed.out = version_text();
        return parsed;
    }
    for (const auto& text : snapshots) {
        auto snapshot = parse_snapshot_flag(text);
        if (!snapshot) {
            parsed.exit_status = kBadSnapshotFlag;
            parsed.err = fmt::format(
                "--snapshot {}: expected <path>:<collection>, and a name without slashes\n", text);
            return parsed;
        }
        restore.collections.push_back(*std::move(snapshot));
    }
    parsed.options.config_path = non_empty(config_path);
    parsed.options.uri = non_empty(flag_or_variable(environment, "QDRANT_URI", uri));
    parsed.options.bootstrap = split_list(flag_or_variable(
        environment, "QDRANT_BOOTSTRAP", fmt::format("{}", fmt::join(bootstrap, ","))));
    return parsed;
}

}  // namespace qdrantd
