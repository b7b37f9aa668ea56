// SPDX-License-Identifier: Apache-2.0
#include "cli/io/text_format.hpp"

#include <gtest/gtest.h>

#include "cli/commands/latencies.hpp"
#include "cli/io/terminal.hpp"

namespace qdrantd::cli {
namespace {

using std::chrono::duration;

TEST(PlainText, FormatsCountsSizesAndDurations) {
    EXPECT_EQ(format_count(63'666), "63,666");
    EXPECT_EQ(format_count(1'000'000), "1,000,000");
    EXPECT_EQ(pluralize(1, "point"), "1 point");
    EXPECT_EQ(format_bytes(512), "512 B");
    EXPECT_EQ(format_bytes(48'895'616), "46.6 MiB");
    EXPECT_EQ(format_duration(duration<double>(0.85)), "850 ms");
    EXPECT_EQ(format_duration(duration<double>(200)), "3 min 20 s");
    EXPECT_EQ(format_duration(duration<double>(3 * 86'400 + 5)), "3 days");
}

TEST(PlainText, ReplacesControlCharacters) {
    EXPECT_EQ(sanitize("a\x1b[31mb\nc"), "a\xEF\xBF\xBD[31mb c");
    EXPECT_EQ(sanitize("a\nb", true), "a\nb");
    EXPECT_EQ(sanitize("é 日本"), "é 日本");
    EXPECT_EQ(sanitize("x\xE2\x80\xAEy"), "x\xEF\xBF\xBDy");
}

TEST(PlainText, AlignsTablesByDisplayWidth) {
    Table table({"name", ">points"});
    table.add({"é", "5"});
    table.add({"日本", "1,000"});
    EXPECT_EQ(table.text(),
              "  name  points\n"
              "  é          5\n"
              "  日本   1,000\n");
    EXPECT_EQ(truncate_to_width("abcdef", 4), "abc…");
    EXPECT_EQ(truncate_to_width("日本語", 4), "日…");
}

TEST(ProgressText, ShowsPercentageRateAndRemainingTime) {
    EXPECT_EQ(format_progress({"points", 500, 1000, -1, duration<double>(10)}),
              "[############------------]  50%  500 points  50/s  10.0 s left");
    EXPECT_EQ(format_progress({"points", 5, 0, -1, duration<double>(0.5)}), "5 points");
}

TEST(Latencies, PercentilesAndRecall) {
    EXPECT_EQ(percentile({3, 1, 2}, 0.5), 2);
    EXPECT_EQ(percentile({3, 1, 2}, 0.99), 3);
    EXPECT_EQ(percentile({}, 0.5), 0);
    EXPECT_EQ(recall({0.9, 0.8}, {0.9, 0.7}, false), 0.5);
    EXPECT_EQ(recall({0.9, 0.9}, {0.9, 0.9}, false), 1);
    EXPECT_EQ(recall({0.1, 0.2}, {0.1, 0.3}, true), 0.5);
    EXPECT_EQ(recall({0.1}, {0.2}, true), 0);
}

}  // namespace
}  // namespace qdrantd::cli
