// SPDX-License-Identifier: Apache-2.0
#include "server/runtime_log_control.hpp"

#include <gtest/gtest.h>

namespace qdrantd {
namespace {

TEST(RuntimeLogControl, AChangeReplacesWhatItNames) {
    LoggerSettings settings;
    settings.on_disk.log_file = "x.log";
    rest::LogConfig wanted;
    wanted.log_level = "warn,qdrantd::rest=debug";
    wanted.on_disk.enabled = true;
    wanted.on_disk.format = "json";
    const auto changed = apply_log_config(settings, wanted);
    ASSERT_TRUE(changed.ok()) << describe(changed.error());
    EXPECT_EQ(changed->log_level, "warn,qdrantd::rest=debug");
    EXPECT_EQ(changed->format, LogFormat::kText);
    EXPECT_EQ(changed->on_disk.format, LogFormat::kJson);
    EXPECT_TRUE(changed->on_disk.enabled);
}

TEST(RuntimeLogControl, WordsThatAreNoneChangeNothing) {
    const auto refused = [](const rest::LogConfig& wanted) {
        const auto changed = apply_log_config({}, wanted);
        return changed.ok() ? std::string() : changed.error().message;
    };
    rest::LogConfig level, format, color, file;
    level.log_level = "loud";
    format.on_disk.format = "xml";
    color.color = "red";
    file.on_disk.enabled = true;
    EXPECT_NE(refused(level).find("`log_level`"), std::string::npos);
    EXPECT_NE(refused(format).find("`on_disk.format`"), std::string::npos);
    EXPECT_NE(refused(color).find("`color`"), std::string::npos);
    EXPECT_NE(refused(file).find("logger.on_disk.log_file"), std::string::npos);
    EXPECT_EQ(refused({}), "");
}

}  // namespace
}  // namespace qdrantd
