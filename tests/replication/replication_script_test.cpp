// SPDX-License-Identifier: Apache-2.0
// Runs tests/replication/scripts/*.txt: once as the product works, and once for each planted bug
// that a line "# planted bug: name" names, with which the output must be another one.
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

TEST_P(ReplicationScript, OutputIsAsWritten) {
    raft::check_script<ScriptReplicas>(path_of(GetParam()));
}

TEST_P(ReplicationScript, TellsThePlantedBug) {
    auto script = Script::load(path_of(GetParam()));
    ASSERT_TRUE(script.ok()) << script.error().message;
    const std::string mark = "# planted bug: ";
    std::size_t planted = 0;
    for (const auto& comment : script->blocks.at(0).comments) {
        if (comment.rfind(mark, 0) != 0) continue;
        ++planted;
        active_mutant = sim::mutant_by_name(comment.substr(mark.size()));
        ASSERT_NE(active_mutant, Mutant::kNone) << comment;
        bool differs = false;
        ScriptReplicas replicas;
        for (const auto& block : script->blocks) {
            differs = replicas.run(block.command) != block.expected;
            if (differs) break;
        }
        active_mutant = Mutant::kNone;
        EXPECT_TRUE(differs) << GetParam() << " does not notice " << comment;
    }
    EXPECT_GE(planted, 1U) << "a script names the planted bug that it tells";
}

TEST(ReplicationScripts, ThereIsOneForEachCase) {
    EXPECT_GE(raft::script_names(QD_REPLICATION_SCRIPTS).size(), 17U);
}

INSTANTIATE_TEST_SUITE_P(Scripts, ReplicationScript,
                         testing::ValuesIn(raft::script_names(QD_REPLICATION_SCRIPTS)),
                         raft::script_test_name);

}  // namespace
}  // namespace qdrantd::replication
