// SPDX-License-Identifier: Apache-2.0
#include "cli/arguments.hpp"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <sstream>

#include <gtest/gtest.h>

#include <qdrantd/cli/run.hpp>

namespace qdrantd::cli {
namespace {

TEST(Arguments, EveryCommandHasHelpWithAnExample) {
    std::size_t commands = 0;
    for (const auto& command : command_specs()) {
        std::vector<std::string> arguments;
        std::istringstream words(command.name);
        for (std::string word; words >> word;)
            arguments.push_back(word);
        commands += arguments.size() == 1 ? 1U : 0U;
        EXPECT_TRUE(is_command(arguments.front())) << command.name;
        arguments.emplace_back("--help");
        const auto parsed = parse_arguments(arguments);
        EXPECT_EQ(parsed.exit_status, kDone) << command.name << parsed.err;
        EXPECT_NE(parsed.out.find("Example:"), std::string::npos) << command.name;
        EXPECT_FALSE(command.description.empty());
    }
    const auto help = commands_help();
    EXPECT_EQ(static_cast<std::size_t>(std::count(help.begin(), help.end(), '\n')), commands + 1);
}

TEST(Arguments, ParsesValidCommandsAndRejectsInvalidOnes) {
    const auto parsed = parse_arguments({"status", "--url", "http://a:1", "--json"});
    EXPECT_FALSE(parsed.exit_status.has_value()) << parsed.err;
    EXPECT_EQ(parsed.context.server.url, "http://a:1");
    EXPECT_TRUE(parsed.context.json);
    EXPECT_TRUE(static_cast<bool>(parsed.run));
    for (const auto& invalid :
         std::vector<std::vector<std::string>>{{"import", "books"},
                                               {"status", "--no-such-flag"},
                                               {"import", "a", "b", "--distance", "x"}}) {
        EXPECT_EQ(parse_arguments(invalid).exit_status, kBadCommandLine) << invalid.back();
    }
    EXPECT_FALSE(is_command("--uri"));
    EXPECT_FALSE(is_command(""));
}

/// Every command that contacts a server, with the operands that it requires.
class EveryCommand : public ::testing::Test {
  protected:
    using Words = std::vector<std::string>;

    EveryCommand() {
        ::setenv("QDRANTD_URL", "http://environment", 1);
        ::setenv("QDRANTD_CA_FILE", "environment.pem", 1);
        const std::map<std::string, std::string> operands{{"collections show", "c"},
                                                          {"collections create", "c"},
                                                          {"collections delete", "c"},
                                                          {"collections copy", "c --from x"},
                                                          {"import", "c f"},
                                                          {"export", "c"},
                                                          {"query", "c"},
                                                          {"backup delete", "b"},
                                                          {"drain", "p"}};
        for (const auto& command : command_specs()) {
            if (command.name == "completion") continue;
            const auto found = operands.find(command.name);
            std::istringstream line(command.name + " " +
                                    (found == operands.end() ? "" : found->second));
            for (std::string word; line >> word;)
                commands_[command.name].push_back(word);
        }
    }
    ~EveryCommand() override {
        ::unsetenv("QDRANTD_URL");
        ::unsetenv("QDRANTD_CA_FILE");
    }

    std::map<std::string, Words> commands_;
};

TEST_F(EveryCommand, FlagsOverrideTheEnvironment) {
    const Words flags{"--url", "http://flag", "--ca-file", "flag.pem"};
    for (const auto& [name, words] : commands_) {
        const auto without = parse_arguments(words);
        ASSERT_FALSE(without.exit_status.has_value()) << name << without.err;
        EXPECT_EQ(without.context.server.url, "http://environment") << name;
        EXPECT_EQ(without.context.server.ca_file, "environment.pem") << name;
        // The flags may precede or follow a subcommand.
        for (const auto position : {std::ptrdiff_t{1}, std::ssize(words)}) {
            auto arguments = words;
            arguments.insert(arguments.begin() + position, flags.begin(), flags.end());
            const auto parsed = parse_arguments(arguments);
            ASSERT_FALSE(parsed.exit_status.has_value()) << name << parsed.err;
            EXPECT_EQ(parsed.context.server.url, "http://flag") << name;
            EXPECT_EQ(parsed.context.server.ca_file, "flag.pem") << name;
        }
    }
}

TEST_F(EveryCommand, OnlyThoseThatDeleteOrOverwriteAreDestructive) {
    std::set<std::string> destructive;
    for (const auto& [name, words] : commands_) {
        if (parse_arguments(words).destructive) destructive.insert(name);
    }
    EXPECT_EQ(destructive,
              (std::set<std::string>{"backup delete", "collections copy", "collections delete",
                                     "drain", "import", "restore"}));
}

TEST(Completion, ScriptsNameCommandsAndFlags) {
    const std::vector<CommandSpec> commands{
        {"collections", "Manage collections", {{"--url", "it's", true}}},
        {"collections copy", "Copy", {{"--from", "", true}}}};
    for (const auto* shell : {"bash", "zsh", "fish"}) {
        const auto script = completion_script(shell, commands);
        ASSERT_TRUE(script.ok());
        EXPECT_NE(script->find("collections"), std::string::npos);
        EXPECT_NE(script->find("copy"), std::string::npos);
        EXPECT_NE(script->find("from"), std::string::npos);
    }
    EXPECT_FALSE(completion_script("tcsh", commands).ok());
}

}  // namespace
}  // namespace qdrantd::cli
