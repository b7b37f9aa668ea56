// SPDX-License-Identifier: Apache-2.0
#include "server/log_setup.hpp"

#include <cctype>

#include <fmt/format.h>

#include <qdrantd/base/log_buffer.hpp>

#include "server/version.hpp"

namespace qdrantd {

namespace {

std::optional<LogLevel> parse_level_name(std::string_view text) {
    static constexpr std::array<std::pair<std::string_view, LogLevel>, 6> kLevelNames = {{
        {"trace", LogLevel::kTrace},
        {"debug", LogLevel::kDebug},
        {"info", LogLevel::kInfo},
        {"warn", LogLevel::kWarn},
        {"error", LogLevel::kError},
        {"off", LogLevel::kOff},
    }};
    std::string word(text);
    for (char& c : word)
        c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    for (const auto& [name, level] : kLevelNames) {
        if (word == name) return level;
    }
    return std::nullopt;
}

std::string_view trim(std::string_view text) {
    while (text.starts_with(' '))
        text.remove_prefix(1);
    while (text.ends_with(' '))
        text.remove_suffix(1);
    return text;
}

}  // namespace

std::optional<LogLevels> parse_log_levels(std::string_view directives) {
    constexpr std::string_view kProgram = "qdrantd";
    constexpr std::string_view kTargetPrefix = "qdrantd::";
    LogLevels levels;
    std::optional<LogLevel> program_level;
    while (!directives.empty()) {
        const auto comma = std::min(directives.find(','), directives.size());
        const auto item = trim(directives.substr(0, comma));
        directives.remove_prefix(std::min(comma + 1, directives.size()));
        if (item.empty()) continue;
        const auto equals = item.rfind('=');
        const bool bare = equals == std::string_view::npos;
        const auto level = parse_level_name(bare ? item : item.substr(equals + 1));
        if (!level || equals == 0) return std::nullopt;
        const auto target = item.substr(0, equals);
        if (bare) {
            levels.level = *level;
        } else if (target == kProgram) {
            program_level = level;
        } else if (target.starts_with(kTargetPrefix)) {
            levels.targets[std::string(target.substr(kTargetPrefix.size()))] = *level;
        }
    }
    levels.level = program_level.value_or(levels.level);
    return levels;
}

LogOptions to_log_options(const LoggerSettings& settings, bool terminal) {
    LogOptions options;
    auto levels = parse_log_levels(settings.log_level).value_or(LogLevels());
    options.level = levels.level;
    options.targets = std::move(levels.targets);
    options.json = settings.format == LogFormat::kJson;
    options.color =
        settings.color == ColorMode::kAlways || (settings.color == ColorMode::kAuto && terminal);
    if (settings.on_disk.enabled) {
        options.file = settings.on_disk.log_file.value_or("");
        options.file_json = settings.on_disk.format == LogFormat::kJson;
        levels = parse_log_levels(settings.on_disk.log_level).value_or(LogLevels());
        options.file_level = levels.level;
        options.file_targets = std::move(levels.targets);
    }
    return options;
}

void setup_log(const LoggerSettings& settings, bool terminal) {
    set_log_file_buffer(settings.on_disk.buffer_size_bytes);
    configure_log(to_log_options(settings, terminal));
}

std::string banner(const ServiceSettings& settings, bool terminal) {
    const bool local = settings.host == "0.0.0.0" || settings.host == "::" ||
                       settings.host == "127.0.0.1" || settings.host == "::1";
    auto host = local ? std::string("localhost") : settings.host;
    if (!local && host.find(':') != std::string::npos) host = "[" + host + "]";
    const std::string_view bold = terminal ? "\x1b[1m" : "";
    const std::string_view reset = terminal ? "\x1b[0m" : "";
    return fmt::format(
        "{}"
        "             _                 _      _ \n"
        "  __ _    __| |_ __ __ _ _ __ | |_ __| |\n"
        " / _` |  / _` | '__/ _` | '_ \\| __/ _` |\n"
        "| (_| | | (_| | | | (_| | | | | || (_| |\n"
        " \\__, |  \\__,_|_|  \\__,_|_| |_|\\__\\__,_|\n"
        "    |_|\n"
        "{}\n"
        "Version: {}, qdrantd {}\n"
        "REST API at {}://{}:{}\n"
        "\n",
        bold, reset, kApiVersion, kProgramVersion, settings.enable_tls ? "https" : "http", host,
        settings.http_port);
}

}  // namespace qdrantd
