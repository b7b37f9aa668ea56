// SPDX-License-Identifier: Apache-2.0
// In processes of their own: signals are the whole process's.
#include "server/process/stop_signals.hpp"

#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>

#include <gtest/gtest.h>

namespace qdrantd {
namespace {

[[noreturn]] void end_by(int number) {
    StopSignals signals;
    const bool early = signals.stop().stop_requested();
    ::kill(::getpid(), number);
    signals.wait();
    std::_Exit(!early && signals.stop().stop_requested() ? 7 : 8);
}

[[noreturn]] void get_two() {
    StopSignals signals;
    ::kill(::getpid(), SIGTERM);
    signals.wait();
    ::kill(::getpid(), SIGINT);
    while (true)
        ::pause();
}

/// As the first process of a container, where signals without a handler are ignored.
[[noreturn]] void get_two_as_the_first() {
    if (::unshare(CLONE_NEWPID) != 0) std::_Exit(1);
    const auto first = ::fork();
    if (first == 0) get_two();
    int status = 0;
    ::waitpid(first, &status, 0);
    std::_Exit(WIFEXITED(status) ? WEXITSTATUS(status) : 2);
}

bool may_make_containers() {
    const auto child = ::fork();
    if (child == 0) std::_Exit(::unshare(CLONE_NEWPID) == 0 ? 0 : 1);
    int status = 0;
    ::waitpid(child, &status, 0);
    return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

[[noreturn]] void get_none() {
    { const StopSignals signals; }
    std::_Exit(7);
}

TEST(StopSignalsDeathTest, TheFirstIsTakenAndTheSecondEndsTheProcess) {
    ::testing::FLAGS_gtest_death_test_style = "threadsafe";
    EXPECT_EXIT(end_by(SIGTERM), ::testing::ExitedWithCode(7), "");
    EXPECT_EXIT(end_by(SIGINT), ::testing::ExitedWithCode(7), "");
    EXPECT_EXIT(end_by(SIGQUIT), ::testing::ExitedWithCode(7), "");
    EXPECT_EXIT(get_two(), ::testing::KilledBySignal(SIGINT), "");
    EXPECT_EXIT(get_none(), ::testing::ExitedWithCode(7), "");
}

TEST(StopSignalsDeathTest, TheSecondEndsTheFirstProcessOfAContainerToo) {
    if (!may_make_containers()) GTEST_SKIP() << "needs the right to make process namespaces";
    ::testing::FLAGS_gtest_death_test_style = "threadsafe";
    EXPECT_EXIT(get_two_as_the_first(), ::testing::ExitedWithCode(128 + SIGINT), "");
}

}  // namespace
}  // namespace qdrantd
