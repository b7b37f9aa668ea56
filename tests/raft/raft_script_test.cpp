// SPDX-License-Identifier: Apache-2.0
// Runs tests/raft/scripts/*.txt.
#include "tests/raft/script_check.hpp"
#include "tests/raft/script_cluster.hpp"

namespace qdrantd::raft {
namespace {

class RaftScript : public testing::TestWithParam<std::string> {};

TEST_P(RaftScript, MatchesExpectedOutput) {
    check_script<ScriptCluster>(std::string(QD_RAFT_SCRIPTS) + "/" + GetParam() + ".txt");
}

TEST(RaftScripts, ThereAreAtLeastForty) { EXPECT_GE(script_names(QD_RAFT_SCRIPTS).size(), 40U); }

INSTANTIATE_TEST_SUITE_P(Scripts, RaftScript, testing::ValuesIn(script_names(QD_RAFT_SCRIPTS)),
                         script_test_name);

}  // namespace
}  // namespace qdrantd::raft
