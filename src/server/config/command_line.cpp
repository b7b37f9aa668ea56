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

/// `PATH:NAME`, cut at the last colon. Nothing where it is no such pair.
std::optional<RestoreFlags::CollectionSnapshot> parse_snapshot_flag(const std::string& text) {
    const auto colon = text.rfind(':');
    if (colon == std::string::npos) return std::nullopt;
    RestoreFlags::CollectionSnapshot one{text.substr(0, colon), text.substr(colon + 1)};
    if (one.path.empty() || one.collection.empty() ||
        one.collection.find_first_of("/\\") != std::string::npos) {
        return std::nullopt;
    }
    return one;
}

std::optional<std::string> given(const std::string& text) {
    if (text.empty()) return std::nullopt;
    return text;
}

std::string variable_or(const Environment& environment, std::string_view name, std::string flag) {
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

    CLI::App app("Vector database that speaks the API of Qdrant " + std::string(kApiVersion),
                 "qdrantd");
    app.add_option("--bootstrap", bootstrap,
                   "URI of an existing peer to join; several, repeated or separated by commas, are "
                   "tried in turn (also QDRANT_BOOTSTRAP)")
        ->type_name("URI")
        ->expected(1)
        ->take_all()
        ->allow_extra_args(false);
    app.add_option("--uri", uri,
                   "URI at which other peers reach this one; needed by the first peer of a cluster "
                   "(also QDRANT_URI)")
        ->type_name("URI");
    app.add_option("--config-path", config_path,
                   "Configuration file, stronger than those in config/")
        ->type_name("PATH");
    app.add_flag("--disable-telemetry", parsed.options.disable_telemetry,
                 "Accepted; this program reports to nobody");
    app.add_flag(
        "--reinit", parsed.options.reinit,
        "Rebuild the consensus state of this peer: with --bootstrap it joins anew and keeps its id "
        "and data, without it becomes a cluster of its own");
    app.add_option("--snapshot,--collection-snapshot", snapshots,
                   "Restore a collection from a snapshot's file before start; may be repeated")
        ->type_name("PATH:NAME")
        ->expected(1)
        ->take_all()
        ->allow_extra_args(false);
    app.add_option("--storage-snapshot", restore.storage,
                   "Restore all collections and aliases from a full snapshot's file before start; "
                   "wins over --snapshot")
        ->type_name("PATH");
    app.add_flag("-f,--force-snapshot", restore.force,
                 "Let restored snapshots replace existing collections and aliases");
    app.add_flag("--stacktrace", stacktrace, "Accepted; ends at once");
    app.add_flag("-V,--version", version, "Print the version");
    app.footer(cli::commands_help());

    try {
        // CLI11 takes the arguments last first.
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
        auto one = parse_snapshot_flag(text);
        if (!one) {
            parsed.exit_status = kBadSnapshotFlag;
            parsed.err = fmt::format(
                "--snapshot {}: expected <path>:<collection>, and a name without slashes\n", text);
            return parsed;
        }
        restore.collections.push_back(*std::move(one));
    }
    parsed.options.config_path = given(config_path);
    parsed.options.uri = given(variable_or(environment, "QDRANT_URI", uri));
    parsed.options.bootstrap = split_list(
        variable_or(environment, "QDRANT_BOOTSTRAP", fmt::format("{}", fmt::join(bootstrap, ","))));
    return parsed;
}

}  // namespace qdrantd
