// SPDX-License-Identifier: Apache-2.0
#include "consensus/proposals.hpp"

#include <gtest/gtest.h>

namespace qdrantd::consensus {
namespace {

class ProposalsTest : public ::testing::Test {
  protected:
    void add(meta::Change change) {
        proposals_.add(std::move(change), Deadline::never(), 10,
                       [this](const Result<bool>& result) { results_ += result.ok() ? 1 : 0; });
    }
    /// Returns the commands that the leader would receive, in order.
    std::vector<meta::Command> submit_due() {
        std::vector<meta::Command> commands;
        proposals_.submit_due([&](const std::string& command) -> Status {
            commands.push_back(meta::decode_command(command).value());
            return {};
        });
        return commands;
    }

    Proposals proposals_{7, 100};
    int results_ = 0;
};

TEST_F(ProposalsTest, ClusterKeyWritesAreNeverShared) {
    const std::vector<std::string> values = {"1", "2", "1", "1"};
    for (const auto& value : values)
        add(meta::SetClusterKey{"k", value});
    const auto commands = submit_due();
    ASSERT_EQ(commands.size(), values.size());
    for (std::size_t i = 0; i < values.size(); ++i) {
        EXPECT_EQ(commands[i].change, meta::Change(meta::SetClusterKey{"k", values[i]}));
        proposals_.applied(commands[i].id, true);
        EXPECT_EQ(results_, static_cast<int>(i) + 1);
    }
}

TEST_F(ProposalsTest, OnlyTheNewestIsShared) {
    const meta::Change first = meta::PutPeer{PeerId(1), "http://a"};
    const meta::Change second = meta::PutPeer{PeerId(1), "http://b"};
    add(first);
    add(second);
    add(second);
    add(first);
    const auto commands = submit_due();
    ASSERT_EQ(commands.size(), 3U);
    EXPECT_EQ(commands[0].change, first);
    EXPECT_EQ(commands[1].change, second);
    EXPECT_EQ(commands[2].change, first);
    proposals_.applied(commands[1].id, true);
    EXPECT_EQ(results_, 2);
    proposals_.applied(commands[0].id, true);
    proposals_.applied(commands[2].id, true);
    EXPECT_EQ(results_, 4);
    EXPECT_EQ(proposals_.waiters(), 0U);
}

}  // namespace
}  // namespace qdrantd::consensus
