// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/diagnosis.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace qdrantd::cli {
namespace {

using std::chrono::hours;

// 2026-05-04T12:00:00Z
constexpr WallTime kNow{std::chrono::seconds(1'777'896'000)};

Json parse_json(std::string_view text) { return Json::parse(text).value(); }

Severity worst(const Diagnoses& diagnoses) {
    Severity severity = Severity::kGood;
    for (const auto& diagnosis : diagnoses)
        severity = std::max(severity, diagnosis.severity);
    return severity;
}

TEST(Diagnosis, UnauthenticatedServerIsAProblemUnlessLocal) {
    EXPECT_TRUE(is_local("http://localhost:6333"));
    EXPECT_TRUE(is_local("https://[::1]:6333"));
    EXPECT_FALSE(is_local("http://localhost.example:6333"));
    EXPECT_EQ(worst(diagnose_access("http://127.0.0.1:6333", true, false, 0)), Severity::kNote);
    EXPECT_EQ(worst(diagnose_access("http://10.0.0.1:6333", true, false, 0)), Severity::kProblem);
    EXPECT_EQ(worst(diagnose_access("http://localhost:6333", true, false, 3)), Severity::kProblem);
    EXPECT_EQ(worst(diagnose_access("http://10.0.0.1:6333", false, true, 0)), Severity::kProblem);
    EXPECT_EQ(worst(diagnose_access("https://10.0.0.1:6333", false, true, 0)), Severity::kGood);
}

TEST(Diagnosis, FindingsAreProblemsUnlessSelfHealing) {
    const auto findings =
        diagnose_health(parse_json(R"({"checked_at":"2026-05-04T12:00:03.2Z","findings":[
            {"severity":"degraded","message":"m","next":"It catches up.","action":null},
            {"severity":"at_risk","message":"l","next":null,"action":"Start it."}]})"),
                        kNow);
    ASSERT_EQ(findings.size(), 2U);
    EXPECT_EQ(findings[0].severity, Severity::kNote);
    EXPECT_EQ(findings[1].severity, Severity::kProblem);
    EXPECT_EQ(findings[1].remedy, "Start it.");
}

TEST(Diagnosis, ReportsClockSkew) {
    const auto findings = diagnose_health(
        parse_json(R"({"checked_at":"2026-05-04T12:05:00Z","summary":"Fine.","findings":[]})"),
        kNow);
    EXPECT_EQ(worst(findings), Severity::kProblem);
    EXPECT_EQ(findings.back().message, "the server's clock is 5 min 0 s ahead of this machine's");
}

TEST(Diagnosis, ChecksTheFileDescriptorLimit) {
    const auto diagnose = [](int open, int limit) {
        return worst(
            diagnose_limits(fmt::format("# HELP process_open_fds x\nprocess_open_fds {}\n"
                                        "process_max_fds {}\n",
                                        open, limit)));
    };
    EXPECT_EQ(diagnose(100, 65'535), Severity::kGood);
    EXPECT_EQ(diagnose(100, 1024), Severity::kNote);
    EXPECT_EQ(diagnose(60'000, 65'535), Severity::kProblem);
    EXPECT_TRUE(diagnose_limits("nothing").empty());
}

TEST(Diagnosis, ChecksTheAgeOfTheNewestBackup) {
    const auto diagnose = [](std::string_view backups) {
        return diagnose_backups(parse_json(backups), hours(48), kNow);
    };
    EXPECT_EQ(worst(diagnose(R"({"backups":[]})")), Severity::kProblem);
    const std::string_view fresh =
        R"({"backups":[{"state":"failed","time":"2026-05-04T11:00:00Z"},
                       {"state":"complete","time":"2026-05-04T02:30:00Z","verified":null}]})";
    EXPECT_EQ(worst(diagnose(fresh)), Severity::kGood);
    const std::string_view old =
        R"({"backups":[{"state":"complete","time":"2026-04-30T02:30:00Z","verified":null}]})";
    EXPECT_EQ(diagnose(old).front().message, "the newest backup is 4 days old");
    EXPECT_EQ(worst(diagnose(old)), Severity::kProblem);
}

TEST(Diagnosis, BackupsFromTheFutureAndPartialBackupsDoNotCountAsFresh) {
    const auto findings = diagnose_backups(parse_json(R"({"backups":[
        {"name":"ahead","state":"complete","time":"2027-05-04T02:30:00Z"},
        {"state":"complete","partial":true,"time":"2026-05-04T02:30:00Z"},
        {"state":"complete","time":"2026-04-30T02:30:00Z"}]})"),
                                           hours(48), kNow);
    ASSERT_EQ(findings.size(), 2U);
    EXPECT_EQ(findings[0].severity, Severity::kProblem);
    EXPECT_TRUE(findings[0].message.starts_with("backup ahead is dated")) << findings[0].message;
    EXPECT_EQ(findings[1].message, "the newest backup is 4 days old");
}

TEST(Diagnosis, SuggestsTheIndexRequestForASlowFilter) {
    const auto findings = diagnose_issues(parse_json(
        R"({"issues":[{"description":"d","solution":{"immediate":{"action":
            {"method":"PUT","uri":"/collections/c/index","body":{"field_name":"f"}}}}}]})"));
    EXPECT_EQ(findings.front().remedy, R"(PUT /collections/c/index {"field_name":"f"})");
    EXPECT_EQ(worst(diagnose_issues(parse_json(R"({"issues":[]})"))), Severity::kGood);
}

}  // namespace
}  // namespace qdrantd::cli
