// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/audit/audit_log.hpp>

#include <filesystem>
#include <fstream>
#include <sstream>

#include <gtest/gtest.h>

#include "audit/file_names.hpp"

namespace qdrantd::audit {
namespace {

class AuditLogTest : public ::testing::Test {
  protected:
    AuditLogTest() { std::filesystem::remove_all(options_.directory); }
    ~AuditLogTest() override { std::filesystem::remove_all(options_.directory); }

    static Event event(std::string collection) {
        Event event;
        event.method = "count";
        event.collection = std::move(collection);
        return event;
    }
    std::string path() const {
        const auto now = SystemClock::instance().wall_micros() / kSecond;
        return options_.directory + "/" + file_at(options_.rotation, now).name;
    }
    std::string written() const {
        std::ostringstream text;
        const auto files = find_files(options_.directory);
        if (!files.ok()) return "";
        for (const auto& file : *files)
            text << std::ifstream(options_.directory + "/" + file.name).rdbuf();
        return text.str();
    }

    Options options_{::testing::TempDir() + "qdrantd_audit_log_test/log"};
};

TEST_F(AuditLogTest, StopWritesAllRecordedEvents) {
    auto log = AuditLog::open(options_);
    ASSERT_TRUE(log.ok()) << describe(log.error());
    for (int i = 0; i < 1000; ++i)
        (*log)->record(event("c" + std::to_string(i)));
    (*log)->stop();
    const auto text = written();
    EXPECT_EQ(std::count(text.begin(), text.end(), '\n'), 1000);
    EXPECT_NE(text.find(R"("collection":"c999")"), std::string::npos);
    EXPECT_EQ((*log)->lost(), 0U);
    (*log)->record(event("late"));
    EXPECT_EQ((*log)->lost(), 1U);
}

TEST_F(AuditLogTest, WaitsUntilRecordedEventsAreWritten) {
    auto log = AuditLog::open(options_);
    ASSERT_TRUE(log.ok());
    (*log)->record(event("soon"));
    (*log)->wait_until_written(Deadline::after(std::chrono::seconds(30)));
    EXPECT_NE(written().find("soon"), std::string::npos);
}

TEST_F(AuditLogTest, StartsANewLineAfterATornWrite) {
    std::filesystem::create_directories(options_.directory);
    std::ofstream(path()) << R"({"kind":"audit","timest)";
    {
        auto log = AuditLog::open(options_);
        ASSERT_TRUE(log.ok());
        (*log)->record(event("next"));
    }
    EXPECT_NE(written().find("timest\n{\"kind\":\"audit\""), std::string::npos) << written();
}

TEST_F(AuditLogTest, RemovesExpiredFilesAndKeepsUnrelatedOnes) {
    std::filesystem::create_directories(options_.directory);
    for (const auto* name :
         {"audit.2001-01-01.log", "audit.2001-01-02.log", "audit.2001-01-03-07.log", "notes.txt"})
        std::ofstream(options_.directory + "/" + name) << "x\n";
    options_.files_max = 2;
    ASSERT_TRUE(AuditLog::open(options_).ok());
    const auto files = find_files(options_.directory);
    ASSERT_TRUE(files.ok());
    ASSERT_EQ(files->size(), 2U);
    EXPECT_EQ((*files)[1].name, "audit.2001-01-03-07.log");
    EXPECT_TRUE(std::filesystem::exists(options_.directory + "/notes.txt"));
}

TEST_F(AuditLogTest, CountsEventsLostToAFullQueue) {
    options_.queue_max = 2;
    auto log = AuditLog::open(options_);
    ASSERT_TRUE(log.ok());
    for (int i = 0; i < 20'000; ++i)
        (*log)->record(event("c"));
    (*log)->stop();
    const auto text = written();
    EXPECT_GT((*log)->lost(), 0U);
    EXPECT_EQ(std::count(text.begin(), text.end(), '\n') + static_cast<long>((*log)->lost()),
              20'000);
}

TEST_F(AuditLogTest, SummarizesRejectionsAboveTheRateLimit) {
    auto anonymous = event("c");
    anonymous.denied = true;
    anonymous.remote = "10.0.0.1";
    auto authenticated = anonymous;
    authenticated.auth_method = access::AuthMethod::kApiKey;
    auto log = AuditLog::open(options_);
    ASSERT_TRUE(log.ok());
    for (int i = 0; i < 5000; ++i) {
        (*log)->record(anonymous);
        (*log)->record(event("let_in"));
    }
    (*log)->record(authenticated);
    (*log)->stop();
    EXPECT_EQ((*log)->lost(), 0U);
    std::istringstream lines(written());
    int total = 0, denied = 0, authenticated_lines = 0, summaries = 0;
    for (std::string line; std::getline(lines, line); ++total) {
        if (line.find(format_field("result", "denied")) != std::string::npos) ++denied;
        if (line.find(format_field("auth_type", "ApiKey")) != std::string::npos)
            ++authenticated_lines;
        if (line.find(" more requests were refused") != std::string::npos) ++summaries;
    }
    // There are a few more lines if a rate-limit window ends during the test.
    EXPECT_GE(total, 5000 + 62);
    EXPECT_LE(total, 5000 + 200);
    EXPECT_EQ(denied, total - 5000);
    EXPECT_EQ(authenticated_lines, 1);
    EXPECT_GE(summaries, 1);
}

TEST_F(AuditLogTest, WritesToAStream) {
    std::FILE* stream = std::tmpfile();
    ASSERT_NE(stream, nullptr);
    options_.stream = stream;
    options_.to_files = false;
    {
        auto log = AuditLog::open(options_);
        ASSERT_TRUE(log.ok());
        (*log)->record(event("here"));
    }
    EXPECT_FALSE(std::filesystem::exists(options_.directory));
    ASSERT_EQ(std::fseek(stream, 0, SEEK_SET), 0);
    std::string text(1000, '\0');
    text.resize(std::fread(text.data(), 1, text.size(), stream));
    std::fclose(stream);
    EXPECT_NE(text.find(R"("collection":"here")"), std::string::npos) << text;
}

TEST_F(AuditLogTest, OpenFailsIfTheDirectoryIsAFile) {
    const auto parent = std::filesystem::path(options_.directory).parent_path();
    std::filesystem::create_directories(parent);
    std::ofstream(options_.directory) << "a file";
    const auto log = AuditLog::open(options_);
    ASSERT_FALSE(log.ok());
    EXPECT_EQ(log.error().code, ErrorCode::kIo);
    EXPECT_NE(log.error().message.find(options_.directory), std::string::npos);
}

}  // namespace
}  // namespace qdrantd::audit
