// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/calls/peer_method.hpp>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

struct CountMessage {
    std::uint32_t count = 0;
};
void serialize(WireCodec& codec, CountMessage& message) { codec.u32(message.count); }

constexpr PeerMethod<CountMessage, CountMessage> kAddSender{CallKind::kCount};
constexpr PeerId kCaller(100);

/// Holds calls until deliver() passes them to the tables of their peers, the last call first.
class HeldCalls final : public PeerCalls {
  public:
    void call(PeerId to, CallKind kind, std::string body, Deadline deadline,
              Reply<std::string> reply) override {
        held_.emplace_back([=, this, reply = std::move(reply)]() mutable {
            tables[to].handle(kCaller, kind, body, deadline, std::move(reply));
        });
    }
    void send_message(PeerId /*to*/, std::string /*message*/) override {}
    [[nodiscard]] bool connection_refused(PeerId /*peer*/) const override { return false; }
    void deliver() {
        for (; !held_.empty(); held_.pop_back())
            held_.back()();
    }

    std::map<PeerId, CallTable> tables;

  private:
    std::vector<UniqueFunction<void()>> held_;
};

class PeerMethodTest : public ::testing::Test {
  protected:
    void serve(PeerId peer) {
        kAddSender.serve_inline(calls_.tables[peer], [](PeerId from, CountMessage request) {
            return CountMessage{request.count + static_cast<std::uint32_t>(from.value)};
        });
    }
    template <typename Request>
    Result<CountMessage> call(PeerId to, const Request& request) {
        Result<CountMessage> response = Error{};
        PeerMethod<Request, CountMessage>{kAddSender.kind}.call(
            calls_, to, request, Deadline::never(),
            [&response](Result<CountMessage> result) { response = std::move(result); });
        calls_.deliver();
        return response;
    }

    HeldCalls calls_;
};

TEST_F(PeerMethodTest, DeliversRequestSenderAndResponse) {
    serve(PeerId(1));
    EXPECT_EQ(call(PeerId(1), CountMessage{5}).value().count, 105U);
}

TEST_F(PeerMethodTest, PassesTheHandlersErrorUnchanged) {
    const Error error{ErrorCode::kRateLimited, "too many requests", 3};
    kAddSender.serve(calls_.tables[PeerId(1)],
                     [&error](PeerId, CountMessage, const Deadline&, Reply<CountMessage> reply) {
                         reply(error);
                     });
    EXPECT_EQ(call(PeerId(1), CountMessage{}).error(), error);
}

TEST_F(PeerMethodTest, MalformedMessagesNameTheirSender) {
    serve(PeerId(1));
    EXPECT_EQ(call(PeerId(1), NoFields{}).error(),
              malformed_peer_message(kCaller, kAddSender.kind));
    PeerMethod<NoFields, NoFields>{kAddSender.kind}.serve_inline(
        calls_.tables[PeerId(2)], [](PeerId, NoFields) { return NoFields{}; });
    EXPECT_EQ(call(PeerId(2), CountMessage{}).error(),
              malformed_peer_message(PeerId(2), kAddSender.kind));
}

TEST_F(PeerMethodTest, BroadcastKeepsOrderAndReportsEachFailure) {
    serve(PeerId(1));
    serve(PeerId(3));
    const std::vector peers{PeerId(3), PeerId(2), PeerId(1)};
    std::vector<PeerResponse<CountMessage>> responses;
    kAddSender.broadcast(&calls_, peers, {1}, Deadline::never(),
                         [&responses](auto all) { responses = std::move(all); });
    EXPECT_TRUE(responses.empty());
    calls_.deliver();
    ASSERT_EQ(responses.size(), 3U);
    for (std::size_t i = 0; i < peers.size(); ++i)
        EXPECT_EQ(responses[i].peer, peers[i]);
    EXPECT_EQ(responses[0].result.value().count, 101U);
    EXPECT_EQ(responses[1].result.error().code, ErrorCode::kUnsupported);
    EXPECT_TRUE(responses[2].result.ok());
}

TEST_F(PeerMethodTest, BroadcastToNoPeersNeedsNoNetwork) {
    bool done = false;
    kAddSender.broadcast(nullptr, {}, {}, Deadline::never(),
                         [&done](const auto& all) { done = all.empty(); });
    EXPECT_TRUE(done);
}

}  // namespace
}  // namespace qdrantd::cluster
