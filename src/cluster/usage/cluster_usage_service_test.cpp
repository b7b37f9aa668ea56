// SPDX-License-Identifier: Apache-2.0
#include "cluster/usage/cluster_usage_service.hpp"

#include <optional>

#include <gtest/gtest.h>

#include "cluster/testing/cluster_fixture.hpp"

namespace qdrantd::cluster {
namespace {

using std::chrono::seconds;

constexpr PeerId kLocalPeer{1}, kSlowPeer{2}, kLostPeer{3};

UnindexedField missing_index(const char* collection, const char* path, std::int64_t at) {
    return {collection, *model::JsonPath::parse(path), {model::FieldSchema{}}, at};
}

SlowRequest slow_request(const char* body, Duration took) {
    return {"c", "query", body, took, 7, 2};
}

/// A slow query that filters by `city`, which has no index.
collection::SlowOperation slow_filter(std::string body) {
    collection::SlowOperation work{"query", std::move(body), seconds(2), {}};
    work.missing.push_back({*model::JsonPath::parse("city"), {model::FieldSchema{}}});
    return work;
}

/// Replies with scripted responses.
class ScriptedUsagePeers final : public PeerCalls {
  public:
    std::map<PeerId, Result<std::string>> responses;
    std::vector<std::string> requests_sent;

    void call(PeerId to, CallKind kind, std::string body, Deadline /*deadline*/,
              Reply<std::string> reply) override {
        EXPECT_EQ(kind, CallKind::kUsageStats);
        requests_sent.push_back(std::move(body));
        reply(responses.at(to));
    }
    void send_message(PeerId /*to*/, std::string /*message*/) override {}
    [[nodiscard]] bool connection_refused(PeerId /*peer*/) const override { return false; }
};

class ClusterUsageServiceTest : public ::testing::Test {
  protected:
    ClusterUsageServiceTest() {
        add_members(metadata_, {kLocalPeer, kSlowPeer, kLostPeer});
        towns_->slow(slow_filter("here"));
        peers_.responses.emplace(
            kSlowPeer,
            to_wire(UsageReport{
                {slow_request("slowest", seconds(3)), slow_request("last", seconds(1))},
                {missing_index("towns", "city", 1), missing_index("rivers", "length", 5)}}));
        peers_.responses.emplace(kLostPeer, Error{ErrorCode::kUnavailable, "cannot be reached"});
    }

    UsageTracker tracker_{seconds(1)};
    std::shared_ptr<collection::UsageObserver> towns_ = tracker_.observer_for("towns");
    ScriptedUsagePeers peers_;
    FakeLog metadata_{std::make_shared<CommittedEntries>()};
    ClusterUsageService service_{{.self = kLocalPeer, .log = &metadata_, .calls = &peers_},
                                 tracker_};
};

TEST_F(ClusterUsageServiceTest, MergesSlowRequestsOfAllPeers) {
    std::vector<SlowRequest> all;
    service_.slow_requests([&](Result<std::vector<SlowRequest>> requests) { all = *requests; });
    ASSERT_EQ(all.size(), 3U);
    EXPECT_EQ(all[0].body, "slowest");
    EXPECT_EQ(all[0].peer, kSlowPeer);
    EXPECT_EQ(all[0].count, 2U);
    EXPECT_EQ(all[0].at, 7);
    EXPECT_EQ(all[1].body, "here");
    EXPECT_EQ(all[1].peer, kLocalPeer);
    EXPECT_EQ(all[2].body, "last");
}

TEST_F(ClusterUsageServiceTest, ReportsEachUnindexedFieldOnce) {
    std::vector<UnindexedField> all;
    service_.unindexed_fields([&](Result<std::vector<UnindexedField>> fields) { all = *fields; });
    ASSERT_EQ(all.size(), 2U);
    EXPECT_EQ(all[0].collection, "rivers");
    EXPECT_EQ(all[0].choices, std::vector<model::FieldSchema>(1));
    EXPECT_EQ(all[1].field.to_string(), "city");
    EXPECT_GT(all[1].at, 1);  // the time of the newest entry
}

TEST_F(ClusterUsageServiceTest, ClearsUnindexedFieldsOnAllPeers) {
    CallTable table;
    service_.register_handlers(table);
    service_.clear_unindexed_fields([](const Result<bool>& done) { EXPECT_TRUE(done.ok()); });
    EXPECT_TRUE(tracker_.unindexed_fields().empty());
    ASSERT_EQ(peers_.requests_sent, std::vector<std::string>(2, "\2"));
    towns_->slow(slow_filter("again"));
    EXPECT_FALSE(tracker_.unindexed_fields().empty());
    // The same request, sent by another peer, clears this one.
    table.handle(kSlowPeer, CallKind::kUsageStats, peers_.requests_sent[0], Deadline::never(),
                 [](const Result<std::string>& response) { EXPECT_TRUE(response.ok()); });
    EXPECT_TRUE(tracker_.unindexed_fields().empty());
}

TEST_F(ClusterUsageServiceTest, RejectsTruncatedReport) {
    const auto bytes =
        to_wire(UsageReport{{slow_request("a", seconds(1))}, {missing_index("towns", "city", 1)}});
    EXPECT_TRUE(from_wire<UsageReport>(bytes).ok());
    for (std::size_t size = 0; size < bytes.size(); ++size)
        EXPECT_FALSE(from_wire<UsageReport>(std::string_view(bytes).substr(0, size)).ok()) << size;
}

TEST(UsageReport, KeepsItsWireFormat) {
    const UsageReport report{{slow_request("b", Duration(300))},
                             {{"t", *model::JsonPath::parse("k"), {}, 5}}};
    EXPECT_EQ(to_wire(report), std::string("\1\1\1c\5query\1b\254\2\7\2\1\1t\1k\5\0", 23));
}

}  // namespace
}  // namespace qdrantd::cluster
