// SPDX-License-Identifier: Apache-2.0
// Runs tests/replication/scripts/*.txt: once with the product's behaviour, and once for each mutant
// named in a line "# mutant: name", which must change the output.
#include "tests/raft/script_check.hpp"
#include "tests/replication/script_replicas.hpp"
#include "tests/sim/replication_mutant_names.hpp"

namespace qdrantd::replication {
namespace {

using raft::Script;

std::string path_of(const std::string& name) {
    return std::string(QD_REPLICATION_SCRIPTS) + "/" + name + ".txt";
}

class ReplicationScript : public testing::TestWithParam<std::string> {};

TEST_P(ReplicationScript, MatchesExpectedOutput) {
    raft::check_script<ScriptReplicas>(path_of(GetParam()));
}

TEST_P(ReplicationScript, DetectsItsMutants) {
    auto script = Script::load(path_of(GetParam()));
    ASSERT_TRUE(script.ok()) << script.error().message;
    const std::string prefix = "# mutant: ";
    std::size_t mutants = 0;
    for (const auto& comment : script->blocks.at(0).comments) {
        if (comment.rfind(prefix, 0) != 0) continue;
        ++mutants;
        active_mutant = sim::mutant_by_name(comment.substr(prefix.size()));
        ASSERT_NE(active_mutant, Mutant::kNone) << comment;
        bool differs = false;
        ScriptReplicas replicas;
        for (const auto& block : script->blocks) {
            differs = replicas.run(block.command) != block.expected;
            if (differs) break;
        }
        active_mutant = Mutant::kNone;
        EXPECT_TRUE(differs) << GetParam() << " does not detect " << comment;
    }
    EXPECT_GE(mutants, 1U) << "every script must name a mutant that it detects";
}

TEST(ReplicationScripts, ThereIsOneForEachCase) {
    EXPECT_GE(raft::script_names(QD_REPLICATION_SCRIPTS).size(), 17U);
}

INSTANTIATE_TEST_SUITE_P(Scripts, ReplicationScript,
                         testing::ValuesIn(raft::script_names(QD_REPLICATION_SCRIPTS)),
                         raft::script_test_name);

}  // namespace
}  // namespace qdrantd::replication
