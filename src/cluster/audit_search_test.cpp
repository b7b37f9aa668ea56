// SPDX-License-Identifier: Apache-2.0
#include "cluster/audit_search.hpp"

#include <filesystem>
#include <map>

#include <gtest/gtest.h>

#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

using Lines = std::vector<std::string>;

std::string line_at(std::int64_t seconds) {
    audit::Event event;
    event.time = seconds * 1'000'000;
    return audit::format_line(event);
}

/// Replies with scripted responses.
class ScriptedAuditPeers final : public PeerCalls {
  public:
    std::map<PeerId, Result<std::string>> responses;

    void call(PeerId to, CallKind kind, std::string /*body*/, Deadline /*deadline*/,
              Reply<std::string> reply) override {
        EXPECT_EQ(kind, CallKind::kAuditLog);
        reply(responses.at(to));
    }
    void send_message(PeerId /*to*/, std::string /*message*/) override {}
    [[nodiscard]] bool connection_refused(PeerId /*peer*/) const override { return false; }
};

class AuditSearchTest : public ::testing::Test {
  protected:
    AuditSearchTest() {
        std::filesystem::remove_all(directory_);
        auto log = audit::AuditLog::open({.directory = directory_});
        EXPECT_TRUE(log.ok());
        log_ = *std::move(log);
        audit::Event event;
        event.method = "here";
        log_->record(event);
        add_members(metadata_, {kSelf, PeerId(2), PeerId(3)});
    }
    ~AuditSearchTest() override {
        log_.reset();
        std::filesystem::remove_all(directory_);
    }

    Result<Lines> run_search(audit::Query query) {
        AuditSearch search({.self = kSelf, .log = &metadata_, .calls = &peers_}, log_);
        return sync_wait<Lines>([&](auto reply) {
            search.search(query, Deadline::after(std::chrono::seconds(30)), std::move(reply));
        });
    }

    const std::string directory_ = ::testing::TempDir() + "qdrantd_audit_of_peers";
    std::shared_ptr<audit::AuditLog> log_;
    FakeLog metadata_{std::make_shared<CommittedEntries>()};
    ScriptedAuditPeers peers_;
};

TEST_F(AuditSearchTest, MergesLogsOfAllPeersNewestFirst) {
    peers_.responses.emplace(PeerId(2), audit::encode(Lines{line_at(4), line_at(1)}));
    peers_.responses.emplace(PeerId(3), audit::encode(Lines{line_at(3)}));
    const auto lines = run_search({.limit = 3});
    ASSERT_TRUE(lines.ok()) << describe(lines.error());
    ASSERT_EQ(lines->size(), 3U);
    EXPECT_NE((*lines)[0].find("here"), std::string::npos);
    EXPECT_EQ((*lines)[1], line_at(4));
    EXPECT_EQ((*lines)[2], line_at(3));
}

TEST_F(AuditSearchTest, FailsIfPeerIsUnreachable) {
    peers_.responses.emplace(PeerId(2), std::string());
    peers_.responses.emplace(PeerId(3), Error{ErrorCode::kUnavailable, "cannot be reached"});
    auto lines = run_search({});
    ASSERT_FALSE(lines.ok());
    EXPECT_EQ(lines.error().code, ErrorCode::kInternal);
    EXPECT_EQ(lines.error().message, "the audit log of peer 3 is missing: cannot be reached");
    // A peer of an older version has no audit log, which is not an error.
    peers_.responses.at(PeerId(3)) = Error{ErrorCode::kUnsupported, "not served"};
    lines = run_search({});
    ASSERT_TRUE(lines.ok());
    EXPECT_EQ(lines->size(), 1U);
}

}  // namespace
}  // namespace qdrantd::cluster
