// SPDX-License-Identifier: Apache-2.0
// Runs the replication model checker and prints one line per configuration.
//   replication_model [--large] [--mutant NAME] [--states-max N]
//   replication_model --writes N --attempts N --promotions N --removals N --admissions N
//                     --restarts N --losses N --reads N --members N   (a custom configuration)
// The exit status is 0 if all configurations complete without a violation or, with --mutant, if one
// of them detects the mutant.
#include <cstdio>
#include <cstdlib>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/replication_model.hpp"
#include "tests/sim/replication_mutant_names.hpp"

namespace qdrantd::replication::sim {
namespace {

struct Named {
    std::string name;
    Budget budget;
};

Budget make_budget(std::uint32_t members, std::uint32_t attempts, std::uint32_t promotions,
                   std::uint32_t admissions, std::uint32_t reads) {
    Budget budget;
    budget.members = members;
    budget.attempts = attempts;
    budget.promotions = promotions;
    budget.admissions = admissions;
    budget.reads = reads;
    return budget;
}

/// Each configuration focuses on one kind of event. Together they fit in a test's time limit.
std::vector<Named> small() {
    std::vector<Named> all;
    all.push_back({"failover of two, retry and read", make_budget(2, 2, 1, 0, 1)});
    all.push_back({"failover of three", make_budget(3, 1, 1, 0, 0)});
    all.push_back({"admission, retry and read", make_budget(2, 2, 0, 1, 1)});
    auto removal = make_budget(3, 1, 0, 0, 1);
    removal.removals = 1;
    all.push_back({"removal and read", removal});
    auto restart = make_budget(2, 1, 1, 0, 0);
    restart.restarts = 1;
    all.push_back({"restart and failover", restart});
    auto loss = make_budget(1, 1, 0, 1, 0);
    loss.losses = 1;
    all.push_back({"loss during admission", loss});
    return all;
}

std::vector<Named> large() {
    auto all = small();
    auto two = make_budget(2, 2, 1, 0, 2);
    two.writes = 2;
    all.push_back({"two writes, failover, two reads", two});
    auto slow = make_budget(2, 1, 1, 0, 0);
    slow.slow_disks = 1;
    all.push_back({"failover with slow disks", slow});
    return all;
}

using Fields = std::map<std::string, std::uint32_t Budget::*>;
const Fields& fields() {
    static const Fields all = {
        {"--members", &Budget::members},       {"--writes", &Budget::writes},
        {"--attempts", &Budget::attempts},     {"--promotions", &Budget::promotions},
        {"--removals", &Budget::removals},     {"--admissions", &Budget::admissions},
        {"--restarts", &Budget::restarts},     {"--losses", &Budget::losses},
        {"--slow-disks", &Budget::slow_disks}, {"--reads", &Budget::reads}};
    return all;
}

int run(int argc, char** argv) {
    auto configurations = small();
    Budget custom;
    bool is_custom = false;
    bool expect_violation = false;
    std::uint64_t states_max = 0;
    for (int i = 1; i < argc; ++i) {
        const std::string name = argv[i];
        if (name == "--large") {
            configurations = large();
            continue;
        }
        if (i + 1 == argc) return 2;
        const std::string value = argv[++i];
        if (name == "--mutant") {
            active_mutant = mutant_by_name(value);
            expect_violation = true;
            if (active_mutant == Mutant::kNone) return 2;
        } else if (name == "--states-max") {
            states_max = std::strtoull(value.c_str(), nullptr, 10);
        } else if (const auto field = fields().find(name); field != fields().end()) {
            custom.*(field->second) =
                static_cast<std::uint32_t>(std::strtoul(value.c_str(), nullptr, 10));
            is_custom = true;
        } else {
            return 2;
        }
    }
    if (is_custom) configurations = {{"custom", custom}};
    bool all_completed = true;
    bool found = false;
    for (auto& [name, budget] : configurations) {
        budget.states_max = states_max;
        const auto result = explore(budget);
        std::printf("%s: states=%lu transitions=%lu depth=%lu %s\n", name.c_str(), result.states,
                    result.transitions, result.depth,
                    !result.violation.empty() ? result.violation.c_str()
                    : result.completed        ? "completed"
                                              : "stopped at the bound");
        std::fflush(stdout);
        all_completed = all_completed && result.completed;
        found = found || !result.violation.empty();
        if (found) break;
    }
    return (expect_violation ? found : all_completed) ? 0 : 1;
}

}  // namespace
}  // namespace qdrantd::replication::sim

int main(int argc, char** argv) {
    const int status = qdrantd::replication::sim::run(argc, argv);
    if (status == 2) {
        std::fprintf(stderr,
                     "usage: replication_model [--large] [--mutant NAME] [--states-max N] "
                     "[--writes N] ...\n");
    }
    return status;
}
