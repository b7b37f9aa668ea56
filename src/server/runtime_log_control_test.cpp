// SPDX-License-Identifier: Apache-2.0
#include "server/runtime_log_control.hpp"

#include <gtest/gtest.h>

namespace qdrantd {
namespace {

TEST(RuntimeLogControl, UpdateReplacesOnlyTheFieldsItSets) {
    LoggerSettings settings;
    settings.on_disk.log_file = "x.log";
    rest::LogConfig update;
    update.log_level = "warn,qdrantd::rest=debug";
    update.on_disk.enabled = true;
    update.on_disk.format = "json";
    const auto changed = apply_log_config(settings, update);
    ASSERT_TRUE(changed.ok()) << describe(changed.error());
    EXPECT_EQ(changed->log_level, "warn,qdrantd::rest=debug");
    EXPECT_EQ(changed->format, LogFormat::kText);
    EXPECT_EQ(changed->on_disk.format, LogFormat::kJson);
    EXPECT_TRUE(changed->on_disk.enabled);
}

TEST(RuntimeLogControl, RejectsInvalidValues) {
    const auto error_of = [](const rest::LogConfig& update) {
        const auto changed = apply_log_config({}, update);
        return changed.ok() ? std::string() : changed.error().message;
    };
    rest::LogConfig level, format, color, file;
    level.log_level = "loud";
    format.on_disk.format = "xml";
    color.color = "red";
    file.on_disk.enabled = true;
    EXPECT_NE(error_of(level).find("`log_level`"), std::string::npos);
    EXPECT_NE(error_of(format).find("`on_disk.format`"), std::string::npos);
    EXPECT_NE(error_of(color).find("`color`"), std::string::npos);
    EXPECT_NE(error_of(file).find("logger.on_disk.log_file"), std::string::npos);
    EXPECT_EQ(error_of({}), "");
}

}  // namespace
}  // namespace qdrantd
