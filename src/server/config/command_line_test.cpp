// SPDX-License-Identifier: Apache-2.0
#include "server/config/command_line.hpp"

#include <gtest/gtest.h>

#include "server/log_setup.hpp"
#include "server/version.hpp"

namespace qdrantd {
namespace {

TEST(CommandLineTest, NoFlagsStartTheServer) {
    const auto parsed = parse_command_line({}, {});
    EXPECT_FALSE(parsed.exit_status.has_value());
    EXPECT_EQ(parsed.options, CommandLine{});
    EXPECT_TRUE(parsed.out.empty());
    EXPECT_TRUE(parsed.err.empty());
}

TEST(CommandLineTest, ParsesEverySupportedFlag) {
    const auto parsed =
        parse_command_line({"--config-path", "a.yaml", "--uri", "http://a:6335", "--bootstrap",
                            "http://b:6335", "--disable-telemetry", "--reinit", "-f"},
                           {});
    ASSERT_FALSE(parsed.exit_status.has_value()) << parsed.err;
    EXPECT_EQ(parsed.options.config_path, "a.yaml");
    EXPECT_EQ(parsed.options.uri, "http://a:6335");
    EXPECT_EQ(parsed.options.bootstrap, std::vector<std::string>{"http://b:6335"});
    EXPECT_TRUE(parsed.options.disable_telemetry);
    EXPECT_TRUE(parsed.options.reinit);
}

TEST(CommandLineTest, FlagsOverrideEnvironmentVariables) {
    const Environment environment = {{"QDRANT_URI", "http://env"},
                                     {"QDRANT_BOOTSTRAP", "http://eb"}};
    EXPECT_EQ(parse_command_line({}, environment).options.uri, "http://env");
    EXPECT_EQ(parse_command_line({}, environment).options.bootstrap,
              std::vector<std::string>{"http://eb"});
    EXPECT_EQ(parse_command_line({"--uri", "http://flag"}, environment).options.uri, "http://flag");
}

TEST(CommandLineTest, BootstrapMayBeRepeatedAndSeparatedByCommas) {
    const std::vector<std::string> expected = {"http://a", "http://b", "http://c"};
    const auto flags =
        parse_command_line({"--bootstrap", "http://a,http://b", "--bootstrap=http://c"}, {});
    ASSERT_FALSE(flags.exit_status.has_value()) << flags.err;
    EXPECT_EQ(flags.options.bootstrap, expected);
    const Environment environment = {{"QDRANT_BOOTSTRAP", "http://a, http://b,http://c"}};
    EXPECT_EQ(parse_command_line({}, environment).options.bootstrap, expected);
    // The flag takes one value, so a second value is an unknown argument.
    EXPECT_EQ(parse_command_line({"--bootstrap", "http://a", "http://b"}, {}).exit_status, 2);
}

TEST(CommandLineTest, VersionLineIsTheOneToolsParse) {
    for (const auto* flag : {"--version", "-V"}) {
        const auto parsed = parse_command_line({flag}, {});
        EXPECT_EQ(parsed.exit_status, 0);
        EXPECT_TRUE(parsed.out.starts_with("qdrant 1.20.3\nqdrantd ")) << parsed.out;
        EXPECT_NE(parsed.out.find(kProgramVersion), std::string::npos);
    }
}

TEST(CommandLineTest, HelpNamesEveryFlag) {
    for (const auto* flag : {"--help", "-h"}) {
        const auto parsed = parse_command_line({flag}, {});
        EXPECT_EQ(parsed.exit_status, 0);
        for (const auto* name : {"--bootstrap", "--uri", "--config-path", "--disable-telemetry",
                                 "--reinit", "--snapshot", "--storage-snapshot", "--force-snapshot",
                                 "--stacktrace", "--version"}) {
            EXPECT_NE(parsed.out.find(name), std::string::npos) << name;
        }
    }
}

TEST(CommandLineTest, InvalidCommandLinesExitWithStatusTwo) {
    for (const std::vector<std::string>& arguments : std::vector<std::vector<std::string>>{
             {"--no-such-flag"}, {"--uri"}, {"stray"}, {"--uri", "a", "--uri", "b"}}) {
        const auto parsed = parse_command_line(arguments, {});
        EXPECT_EQ(parsed.exit_status, 2) << arguments.front();
        EXPECT_FALSE(parsed.err.empty()) << arguments.front();
    }
}

TEST(CommandLineTest, SnapshotsAreSplitAtTheLastColon) {
    const auto parsed = parse_command_line(
        {"--snapshot", "a:b.snapshot:c", "--collection-snapshot", "/x/y:z", "-f"}, {});
    EXPECT_FALSE(parsed.exit_status);
    const std::vector<RestoreFlags::CollectionSnapshot> expected{{"a:b.snapshot", "c"},
                                                                 {"/x/y", "z"}};
    EXPECT_EQ(parsed.options.restore.collections, expected);
    EXPECT_TRUE(parsed.options.restore.force);
    EXPECT_EQ(parse_command_line({"--storage-snapshot", "/a"}, {}).options.restore.storage, "/a");
}

TEST(CommandLineTest, RejectsMalformedSnapshotFlags) {
    for (const auto* flag : {"file", "file:", ":name", "file:a/b", "file:a\\b"}) {
        const auto parsed = parse_command_line({"--snapshot", flag}, {});
        EXPECT_EQ(parsed.exit_status, 101) << flag;
        EXPECT_NE(parsed.err.find("<path>:<collection>"), std::string::npos) << parsed.err;
    }
}

TEST(CommandLineTest, StacktraceFlagExitsImmediately) {
    EXPECT_EQ(parse_command_line({"--stacktrace"}, {}).exit_status, 0);
}

TEST(LogSetupTest, BareDirectiveSetsTheDefaultLevel) {
    const auto without_targets = [](LogLevel level) { return LogLevels{level, {}}; };
    EXPECT_EQ(parse_log_levels("INFO"), without_targets(LogLevel::kInfo));
    EXPECT_EQ(parse_log_levels("warn"), without_targets(LogLevel::kWarn));
    EXPECT_EQ(parse_log_levels("debug,qdrant::load_timing=trace"),
              without_targets(LogLevel::kDebug));
    EXPECT_EQ(parse_log_levels("hyper=off, error"), without_targets(LogLevel::kError));
    EXPECT_EQ(parse_log_levels("a::b=debug"), without_targets(LogLevel::kInfo));
    EXPECT_EQ(parse_log_levels(""), without_targets(LogLevel::kInfo));
    EXPECT_EQ(parse_log_levels("loud"), std::nullopt);
    EXPECT_EQ(parse_log_levels("info,a=loud"), std::nullopt);
    EXPECT_EQ(parse_log_levels("=info"), std::nullopt);
}

TEST(LogSetupTest, MostSpecificDirectiveWins) {
    const auto levels =
        parse_log_levels("qdrantd::consensus=debug, qdrantd=error,qdrantd::rest=off,warn,h2=trace");
    ASSERT_TRUE(levels.has_value());
    EXPECT_EQ(levels->level, LogLevel::kError);
    const TargetLevels expected = {{"consensus", LogLevel::kDebug}, {"rest", LogLevel::kOff}};
    EXPECT_EQ(levels->targets, expected);
}

TEST(LogSetupTest, OptionsFollowTheSettings) {
    LoggerSettings settings;
    settings.log_level = "debug";
    settings.format = LogFormat::kJson;
    auto options = to_log_options(settings, true);
    EXPECT_EQ(options.level, LogLevel::kDebug);
    EXPECT_TRUE(options.json);
    EXPECT_TRUE(options.color);
    EXPECT_TRUE(options.file.empty());
    EXPECT_FALSE(to_log_options(settings, false).color);

    settings.color = ColorMode::kNever;
    settings.log_level = "warn,qdrantd::net=info";
    settings.on_disk = {true, "a.log", "error,qdrantd::shard=debug", LogFormat::kText, 8192};
    options = to_log_options(settings, true);
    EXPECT_FALSE(options.color);
    EXPECT_EQ(options.file, "a.log");
    EXPECT_EQ(options.targets, (TargetLevels{{"net", LogLevel::kInfo}}));
    EXPECT_EQ(options.file_level, LogLevel::kError);
    EXPECT_EQ(options.file_targets, (TargetLevels{{"shard", LogLevel::kDebug}}));
    EXPECT_FALSE(options.file_json);
}

TEST(LogSetupTest, BannerNamesTheAddress) {
    ServiceSettings settings;
    settings.http_port = 7777;
    EXPECT_NE(banner(settings, false).find("REST API at http://localhost:7777\n"),
              std::string::npos);
    EXPECT_NE(banner(settings, false).find("Version: 1.20.3, qdrantd "), std::string::npos);
    EXPECT_EQ(banner(settings, false).find('\x1b'), std::string::npos);
    EXPECT_NE(banner(settings, true).find('\x1b'), std::string::npos);
    settings.host = "10.1.2.3";
    EXPECT_NE(banner(settings, false).find("http://10.1.2.3:7777"), std::string::npos);
    settings.host = "fd00::1";
    EXPECT_NE(banner(settings, false).find("http://[fd00::1]:7777"), std::string::npos);
}

}  // namespace
}  // namespace qdrantd
