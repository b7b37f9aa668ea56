// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/audit/search.hpp>

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include <qdrantd/audit/event.hpp>

#include "audit/file_names.hpp"
#include "audit/reverse_line_reader.hpp"

namespace qdrantd::audit {
namespace {

constexpr std::int64_t kFirstDay = 1'767'225'600 * kSecond;  // 2026-01-01T00:00:00Z
constexpr std::int64_t kMinute = 60 * kSecond;

class AuditSearchTest : public ::testing::Test {
  protected:
    AuditSearchTest() {
        std::filesystem::remove_all(directory_);
        std::filesystem::create_directories(directory_);
    }
    ~AuditSearchTest() override { std::filesystem::remove_all(directory_); }

    /// Writes one line per minute for three days. The collection name is the minute's number.
    void fill() {
        for (std::int64_t minute = 0; minute < kMinutes; ++minute) {
            Event event;
            event.time = kFirstDay + minute * kMinute;
            event.method = minute % 2 == 0 ? "count" : "scroll";
            event.collection = std::to_string(minute);
            const auto file = file_at(Rotation::kDaily, event.time / kSecond);
            std::ofstream(directory_ + "/" + file.name, std::ios::app)
                << format_line(event) << "\n";
        }
    }
    std::vector<std::string> run_search(const Query& query) {
        const auto lines = search(directory_, query, Deadline::never());
        EXPECT_TRUE(lines.ok()) << describe(lines.error());
        return lines.ok() ? *lines : std::vector<std::string>();
    }
    static bool is_from_minute(const std::string& line, std::int64_t minute) {
        return line.find(format_field("collection", std::to_string(minute))) != std::string::npos;
    }

    static constexpr std::int64_t kMinutes = 3 * 24 * 60;
    const std::string directory_ = ::testing::TempDir() + "qdrantd_audit_search_test";
};

TEST_F(AuditSearchTest, FindsTheNewestFirst) {
    fill();
    Query query;
    query.limit = 2000;
    const auto lines = run_search(query);
    ASSERT_EQ(lines.size(), 2000U);
    for (std::size_t i = 0; i < lines.size(); ++i)
        ASSERT_TRUE(is_from_minute(lines[i], kMinutes - 1 - static_cast<std::int64_t>(i))) << i;
}

TEST_F(AuditSearchTest, FiltersByTimeRangeAndFields) {
    fill();
    Query query;
    query.from = kFirstDay + 1430 * kMinute;  // ten minutes before the second day
    query.to = kFirstDay + 1450 * kMinute;
    auto lines = run_search(query);
    ASSERT_EQ(lines.size(), 20U);
    EXPECT_TRUE(is_from_minute(lines.front(), 1449));
    EXPECT_TRUE(is_from_minute(lines.back(), 1430));
    query.filters["method"] = "scroll";
    EXPECT_EQ(run_search(query).size(), 10U);
    query.filters["collection"] = "1441";
    EXPECT_EQ(run_search(query).size(), 1U);
    query.filters["collection"] = "144";
    EXPECT_TRUE(run_search(query).empty());
    EXPECT_TRUE(run_search({.filters = {{"colour", "red"}}}).empty());
}

TEST_F(AuditSearchTest, SkipsIncompleteAndMalformedLines) {
    Event event;
    event.time = kFirstDay;
    const auto line = format_line(event);
    std::ofstream(directory_ + "/audit.2026-01-01.log") << "\n"
                                                        << line.substr(0, line.size() / 2) << "\n"
                                                        << line << "\nnonsense\n"
                                                        << std::string(1 << 20, 'x') << "\n"
                                                        << line.substr(0, 60);
    const auto lines = run_search({});
    ASSERT_EQ(lines.size(), 1U);
    EXPECT_EQ(lines[0], line);
}

TEST_F(AuditSearchTest, TimesOutAtTheDeadline) {
    fill();
    const auto late = search(directory_, {}, Deadline::at(TimePoint()));
    ASSERT_FALSE(late.ok());
    EXPECT_EQ(late.error().code, ErrorCode::kTimeout);
}

TEST_F(AuditSearchTest, ReadsLinesThatCrossBlockBoundaries) {
    const auto path = directory_ + "/lines";
    std::vector<std::string> expected;
    {
        std::ofstream file(path);
        for (int i = 0; i < 100; ++i) {
            expected.push_back(std::string(static_cast<std::size_t>(i * 97), 'a') + "!");
            file << expected.back() << "\n";
        }
        for (int i = 0; i < 9; ++i) {
            expected.emplace_back(60'000, 'b');
            file << expected.back() << "\n";
        }
    }
    auto lines = ReverseLineReader::open(path);
    ASSERT_TRUE(lines.ok());
    EXPECT_EQ(**lines->next(), "");  // the empty line after the final newline
    while (!expected.empty()) {
        const auto line = lines->next();
        ASSERT_TRUE(line.ok() && *line);
        ASSERT_EQ(**line, expected.back());
        expected.pop_back();
    }
    EXPECT_FALSE(*lines->next());
}

TEST(AuditMerge, OrdersByTimeAndKeepsTheNewest) {
    std::vector<std::vector<std::string>> results(2);
    for (const int second : {5, 4, 3, 2, 1}) {
        Event event;
        event.time = kFirstDay + second * kSecond;
        results[static_cast<std::size_t>(second % 2)].push_back(format_line(event));
    }
    const auto merged = merge(results, 3);
    ASSERT_EQ(merged.size(), 3U);
    EXPECT_EQ(line_timestamp(merged[0]), "2026-01-01T00:00:05.000000Z");
    EXPECT_EQ(line_timestamp(merged[2]), "2026-01-01T00:00:03.000000Z");
}

TEST(AuditWire, RoundTripsQueriesAndLines) {
    const Query query{1, std::nullopt, 7, {{"collection", "a\"b"}}};
    const auto decoded = decode_query(encode(query));
    ASSERT_TRUE(decoded.ok()) << describe(decoded.error());
    EXPECT_EQ(*decoded, query);
    EXPECT_FALSE(decode_query("{}").ok());
    EXPECT_FALSE(decode_query("nonsense").ok());
    const std::vector<std::string> lines{format_line({}), format_line({})};
    EXPECT_EQ(decode_lines(encode(lines)), lines);
    EXPECT_TRUE(decode_lines("").empty());
}

}  // namespace
}  // namespace qdrantd::audit
