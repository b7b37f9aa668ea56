// SPDX-License-Identifier: Apache-2.0
// Runs tests/replication/scripts/*.txt: once with the product's behaviour, and once for each mutant
// named in a line "# mutant: name", which must change the output.
#include <algorithm>
#include <set>

#include "tests/raft/script_check.hpp"
#include "tests/replication/script_replicas.hpp"
#include "tests/sim/replication_mutant_names.hpp"

namespace qdrantd::replication {
namespace {

using raft::Script;

std::string path_of(const std::string& name) {
    return std::string(QD_REPLICATION_SCRIPTS) + "/" + name + ".txt";
}

/// Returns the names in the "# mutant:" lines at the top of the script.
std::vector<std::string> mutants_of(const Script& script) {
    const std::string prefix = "# mutant: ";
    std::vector<std::string> names;
    for (const auto& comment : script.blocks.at(0).comments) {
        if (comment.starts_with(prefix)) names.push_back(comment.substr(prefix.size()));
    }
    return names;
}

bool changes_output(const Script& script, Mutant which) {
    active_mutant = which;
    ScriptReplicas replicas;
    const bool differs = std::ranges::any_of(script.blocks, [&](const auto& block) {
        return replicas.run(block.command) != block.expected;
    });
    active_mutant = Mutant::kNone;
    return differs;
}

class ReplicationScript : public testing::TestWithParam<std::string> {};

TEST_P(ReplicationScript, MatchesExpectedOutput) {
    raft::check_script<ScriptReplicas>(path_of(GetParam()));
}

TEST_P(ReplicationScript, DetectsItsMutants) {
    auto script = Script::load(path_of(GetParam()));
    ASSERT_TRUE(script.ok()) << script.error().message;
    const auto names = mutants_of(*script);
    EXPECT_FALSE(names.empty()) << "every script must name a mutant that it detects";
    for (const auto& name : names) {
        const auto which = sim::mutant_by_name(name);
        ASSERT_NE(which, Mutant::kNone) << "there is no mutant " << name;
        EXPECT_TRUE(changes_output(*script, which)) << GetParam() << " does not detect " << name;
    }
}

TEST(ReplicationScripts, DetectEveryMutantLeftToThem) {
    std::set<std::string> detected;
    for (const auto& script_name : raft::script_names(QD_REPLICATION_SCRIPTS)) {
        auto script = Script::load(path_of(script_name));
        ASSERT_TRUE(script.ok()) << script.error().message;
        for (const auto& name : mutants_of(*script)) {
            if (changes_output(*script, sim::mutant_by_name(name))) detected.insert(name);
        }
    }
    for (const auto which : sim::kMutantsLeftToScripts) {
        EXPECT_TRUE(detected.contains(sim::mutant_name(which)))
            << "the simulators skip " << sim::mutant_name(which) << ", but no script detects it";
    }
}

TEST(ReplicationScripts, ThereIsOneForEachCase) {
    EXPECT_GE(raft::script_names(QD_REPLICATION_SCRIPTS).size(), 17U);
}

INSTANTIATE_TEST_SUITE_P(Scripts, ReplicationScript,
                         testing::ValuesIn(raft::script_names(QD_REPLICATION_SCRIPTS)),
                         raft::script_test_name);

}  // namespace
}  // namespace qdrantd::replication
