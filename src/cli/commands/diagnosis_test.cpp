// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/diagnosis.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace qdrantd::cli {
namespace {

using std::chrono::hours;

// 2026-05-04T12:00:00Z
constexpr WallTime kNow{std::chrono::seconds(1'777'896'000)};

Json json(std::string_view text) { return Json::parse(text).value(); }

Severity worst(const Diagnoses& all) {
    Severity severity = Severity::kGood;
    for (const auto& one : all)
        severity = std::max(severity, one.severity);
    return severity;
}

TEST(Diagnosis, AnOpenServerIsAProblemWhereOthersReachIt) {
    EXPECT_TRUE(is_local("http://localhost:6333"));
    EXPECT_TRUE(is_local("https://[::1]:6333"));
    EXPECT_FALSE(is_local("http://localhost.example:6333"));
    EXPECT_EQ(worst(diagnose_access("http://127.0.0.1:6333", true, false, 0)), Severity::kNote);
    EXPECT_EQ(worst(diagnose_access("http://10.0.0.1:6333", true, false, 0)), Severity::kProblem);
    EXPECT_EQ(worst(diagnose_access("http://localhost:6333", true, false, 3)), Severity::kProblem);
    EXPECT_EQ(worst(diagnose_access("http://10.0.0.1:6333", false, true, 0)), Severity::kProblem);
    EXPECT_EQ(worst(diagnose_access("https://10.0.0.1:6333", false, true, 0)), Severity::kGood);
}

TEST(Diagnosis, FindingsNeedAPersonUnlessTheyMendThemselves) {
    const auto found = diagnose_health(json(R"({"checked_at":"2026-05-04T12:00:03.2Z","findings":[
            {"severity":"degraded","message":"m","next":"It catches up.","action":null},
            {"severity":"at_risk","message":"l","next":null,"action":"Start it."}]})"),
                                    kNow);
    ASSERT_EQ(found.size(), 2U);
    EXPECT_EQ(found[0].severity, Severity::kNote);
    EXPECT_EQ(found[1].severity, Severity::kProblem);
    EXPECT_EQ(found[1].next, "Start it.");
}

TEST(Diagnosis, ClocksAreCompared) {
    const auto found = diagnose_health(
        json(R"({"checked_at":"2026-05-04T12:05:00Z","summary":"Fine.","findings":[]})"), kNow);
    EXPECT_EQ(worst(found), Severity::kProblem);
    EXPECT_EQ(found.back().what, "the server's clock is 5 min 0 s before this one's");
}

TEST(Diagnosis, Limits) {
    const auto judged = [](int open, int most) {
        return worst(
            diagnose_limits(fmt::format("# HELP process_open_fds x\nprocess_open_fds {}\n"
                                     "process_max_fds {}\n",
                                     open, most)));
    };
    EXPECT_EQ(judged(100, 65'535), Severity::kGood);
    EXPECT_EQ(judged(100, 1024), Severity::kNote);
    EXPECT_EQ(judged(60'000, 65'535), Severity::kProblem);
    EXPECT_TRUE(diagnose_limits("nothing").empty());
}

TEST(Diagnosis, Backups) {
    const auto judged = [](std::string_view backups) {
        return diagnose_backups(json(backups), hours(48), kNow);
    };
    EXPECT_EQ(worst(judged(R"({"backups":[]})")), Severity::kProblem);
    const std::string_view fresh =
        R"({"backups":[{"state":"failed","time":"2026-05-04T11:00:00Z"},
                       {"state":"complete","time":"2026-05-04T02:30:00Z","verified":null}]})";
    EXPECT_EQ(worst(judged(fresh)), Severity::kGood);
    const std::string_view old =
        R"({"backups":[{"state":"complete","time":"2026-04-30T02:30:00Z","verified":null}]})";
    EXPECT_EQ(judged(old).front().what, "the newest backup is of 4 days ago");
    EXPECT_EQ(worst(judged(old)), Severity::kProblem);
}

TEST(Diagnosis, BackupsFromTheFutureAndPartialBackupsDoNotCountAsFresh) {
    const auto found = diagnose_backups(json(R"({"backups":[
        {"name":"ahead","state":"complete","time":"2027-05-04T02:30:00Z"},
        {"state":"complete","partial":true,"time":"2026-05-04T02:30:00Z"},
        {"state":"complete","time":"2026-04-30T02:30:00Z"}]})"),
                                     hours(48), kNow);
    ASSERT_EQ(found.size(), 2U);
    EXPECT_EQ(found[0].severity, Severity::kProblem);
    EXPECT_TRUE(found[0].what.starts_with("backup ahead is dated")) << found[0].what;
    EXPECT_EQ(found[1].what, "the newest backup is of 4 days ago");
}

TEST(Diagnosis, SlowFiltersComeWithTheCallThatHelps) {
    const auto found = diagnose_issues(json(
        R"({"issues":[{"description":"d","solution":{"immediate":{"action":
            {"method":"PUT","uri":"/collections/c/index","body":{"field_name":"f"}}}}}]})"));
    EXPECT_EQ(found.front().next, R"(PUT /collections/c/index {"field_name":"f"})");
    EXPECT_EQ(worst(diagnose_issues(json(R"({"issues":[]})"))), Severity::kGood);
}

}  // namespace
}  // namespace qdrantd::cli
