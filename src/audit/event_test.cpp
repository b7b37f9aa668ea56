// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/audit/event.hpp>

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include <qdrantd/audit/completed_request.hpp>

#include "audit/file_names.hpp"

namespace qdrantd::audit {
namespace {

constexpr std::int64_t kNewYear = 1'767'225'600;  // 2026-01-01T00:00:00Z

access::Caller token_caller() {
    access::Caller caller;
    caller.auth_method = access::AuthMethod::kJwt;
    caller.subject = "ann";
    return caller;
}

TEST(Event, IsOneLineOfJsonWithoutEmptyFields) {
    Event event;
    event.time = kNewYear * kSecond + 1;
    event.method = "upsert_points";
    event.auth_method = access::AuthMethod::kApiKey;
    event.collection = "a\"b\n\xFF";
    const auto line = format_line(event);
    EXPECT_EQ(line.find('\n'), std::string::npos);
    EXPECT_EQ(line_timestamp(line), "2026-01-01T00:00:00.000001Z");
    const auto json = nlohmann::json::parse(line);
    const nlohmann::json expected{{"kind", "audit"},
                                  {"timestamp", "2026-01-01T00:00:00.000001Z"},
                                  {"method", "upsert_points"},
                                  {"auth_type", "ApiKey"},
                                  {"collection", "a\"b\n\xEF\xBF\xBD"},
                                  {"result", "ok"}};
    EXPECT_EQ(json, expected);
}

TEST(Event, NoFieldCanBeForgedByTheValueOfAnother) {
    Event event;
    event.tracing_id = R"(x","result":"denied)";
    const auto line = format_line(event);
    EXPECT_EQ(line.find(format_field("result", "denied")), std::string::npos);
    EXPECT_NE(line.find(format_field("tracing_id", event.tracing_id)), std::string::npos);
}

TEST(Event, TruncatesLongFieldsAtACharacterBoundary) {
    Event event;
    event.tracing_id = std::string(255, 'x') + "\xC3\xA9";
    event.api = std::string(30'000, '\x01');
    truncate_fields(event);
    EXPECT_EQ(event.tracing_id, std::string(255, 'x'));
    EXPECT_LT(format_line(event).size(), kLineBytesMax);
}

TEST(Event, OperationsAreRecordedAndProbesAreNot) {
    const auto caller = token_caller();
    Options options;
    const CompletedRequest search{
        "query_batch", "/collections/c/points/query", caller, "c", "10.0.0.1", "for=1.2.3.4", "id"};
    auto event = make_event(search, options);
    ASSERT_TRUE(event);
    EXPECT_EQ(event->method, "query_batch");
    EXPECT_EQ(event->api, "/collections/c/points/query");
    EXPECT_EQ(event->subject, "ann");
    EXPECT_EQ(event->remote, "10.0.0.1");
    EXPECT_FALSE(event->denied);
    options.trust_forwarded = true;
    options.log_api = false;
    event = make_event(search, options);
    EXPECT_EQ(event->remote, "for=1.2.3.4");
    EXPECT_EQ(event->api, "");
    EXPECT_FALSE(make_event({"", "/metrics", caller}, options));
}

TEST(Event, RejectionsAreAlwaysRecorded) {
    Options options;
    options.log_api = false;
    CompletedRequest anonymous{"", "/metrics", *access::unrestricted_caller()};
    anonymous.rejection = "Invalid API key or JWT";
    auto event = make_event(anonymous, options);
    ASSERT_TRUE(event);
    EXPECT_TRUE(event->denied);
    EXPECT_EQ(event->method, "");
    EXPECT_EQ(event->api, "/metrics");
    EXPECT_EQ(event->error, "Invalid API key or JWT");
    // The event for an authenticated but unauthorized caller names the operation.
    const auto caller = token_caller();
    CompletedRequest denied{"delete_collection", "/collections/c", caller, "c"};
    denied.rejection = "Global manage access is required";
    event = make_event(denied, options);
    EXPECT_EQ(event->method, "delete_collection");
    EXPECT_EQ(event->api, "");
}

TEST(FileNames, EncodeTheDayOrTheHour) {
    const auto noon = kNewYear + 12 * 3600 + 5;
    const LogFile day{"audit.2026-01-01.log", kNewYear, kNewYear + 86'400};
    const LogFile hour{"audit.2026-01-01-12.log", noon - 5, noon - 5 + 3600};
    EXPECT_EQ(file_at(Rotation::kDaily, noon), day);
    EXPECT_EQ(file_at(Rotation::kHourly, noon), hour);
    EXPECT_EQ(read_file_name(day.name), day);
    EXPECT_EQ(read_file_name(hour.name), hour);
    for (const auto* other : {"audit..log", "audit.log", "audit.2026-13-01.log",
                              "audit.2026-02-30.log", "audit.2026-01-01-24.log",
                              "audit.2026_01-01.log", "audit.+026-01-01.log", "server.log"}) {
        EXPECT_FALSE(read_file_name(other)) << other;
    }
}

TEST(FileNames, TheOldestFilesExpire) {
    std::vector<LogFile> files;
    for (const int day : {2, 0, 1})
        files.push_back(file_at(Rotation::kDaily, kNewYear + day * 86'400));
    sort_files(files);
    EXPECT_EQ(files.front().name, "audit.2026-01-03.log");
    EXPECT_TRUE(expired_files(files, 3).empty());
    ASSERT_EQ(expired_files(files, 2).size(), 1U);
    EXPECT_EQ(expired_files(files, 2)[0].name, "audit.2026-01-01.log");
}

}  // namespace
}  // namespace qdrantd::audit
