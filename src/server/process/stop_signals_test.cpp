// SPDX-License-Identifier: Apache-2.0
// These tests run in child processes, because signals affect the whole process.
#include "server/process/stop_signals.hpp"

#include <sched.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>

#include <gtest/gtest.h>

namespace qdrantd {
namespace {

[[noreturn]] void stop_on_signal(int number) {
    StopSignals signals;
    const bool early = signals.stop().stop_requested();
    ::kill(::getpid(), number);
    signals.wait();
    std::_Exit(!early && signals.stop().stop_requested() ? 7 : 8);
}

[[noreturn]] void receive_two_signals() {
    StopSignals signals;
    ::kill(::getpid(), SIGTERM);
    signals.wait();
    ::kill(::getpid(), SIGINT);
    while (true)
        ::pause();
}

/// Runs as PID 1 of a new namespace, where signals without a handler are ignored.
[[noreturn]] void receive_two_signals_as_pid_one() {
    if (::unshare(CLONE_NEWPID) != 0) std::_Exit(1);
    const auto first = ::fork();
    if (first == 0) receive_two_signals();
    int status = 0;
    ::waitpid(first, &status, 0);
    std::_Exit(WIFEXITED(status) ? WEXITSTATUS(status) : 2);
}

bool can_create_pid_namespace() {
    const auto child = ::fork();
    if (child == 0) std::_Exit(::unshare(CLONE_NEWPID) == 0 ? 0 : 1);
    int status = 0;
    ::waitpid(child, &status, 0);
    return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

[[noreturn]] void receive_no_signal() {
    { const StopSignals signals; }
    std::_Exit(7);
}

TEST(StopSignalsDeathTest, FirstSignalRequestsStopAndSecondTerminates) {
    ::testing::FLAGS_gtest_death_test_style = "threadsafe";
    EXPECT_EXIT(stop_on_signal(SIGTERM), ::testing::ExitedWithCode(7), "");
    EXPECT_EXIT(stop_on_signal(SIGINT), ::testing::ExitedWithCode(7), "");
    EXPECT_EXIT(stop_on_signal(SIGQUIT), ::testing::ExitedWithCode(7), "");
    EXPECT_EXIT(receive_two_signals(), ::testing::KilledBySignal(SIGINT), "");
    EXPECT_EXIT(receive_no_signal(), ::testing::ExitedWithCode(7), "");
}

TEST(StopSignalsDeathTest, SecondSignalAlsoTerminatesPidOne) {
    if (!can_create_pid_namespace())
        GTEST_SKIP() << "requires the privilege to create PID namespaces";
    ::testing::FLAGS_gtest_death_test_style = "threadsafe";
    EXPECT_EXIT(receive_two_signals_as_pid_one(), ::testing::ExitedWithCode(128 + SIGINT), "");
}

}  // namespace
}  // namespace qdrantd
