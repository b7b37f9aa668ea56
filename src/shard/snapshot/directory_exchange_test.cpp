// SPDX-License-Identifier: Apache-2.0
#include "shard/snapshot/directory_exchange.hpp"

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <set>
#include <string>

#include <fmt/core.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <qdrantd/storage/file.hpp>

namespace qdrantd::shard {
namespace {

namespace fs = std::filesystem;

/// Fails `count` steps, starting with step `first`. Failing all of them simulates a crash.
class FailingSteps final : public storage::FileObserver {
  public:
    FailingSteps(std::uint64_t first, std::uint64_t count) : first_(first), count_(count) {
        storage::install_file_observer(this);
    }
    ~FailingSteps() override { storage::install_file_observer(nullptr); }
    int before(storage::FileStep, const std::string&) override {
        const auto step = steps_++;
        return step >= first_ && step - first_ < count_ ? EIO : 0;
    }
    void after(storage::FileStep, const std::string&) override {}
    [[nodiscard]] bool reached() const { return steps_ > first_; }

  private:
    const std::uint64_t first_, count_;
    std::uint64_t steps_ = 0;
};

constexpr std::uint64_t kAll = UINT64_MAX;

class ExchangeTest : public ::testing::Test {
  protected:
    ExchangeTest() { fs::create_directories(root_); }
    ~ExchangeTest() override { fs::remove_all(root_); }

    static void make(const std::string& directory, const std::string& content) {
        fs::create_directories(directory);
        std::ofstream(directory + "/content") << content;
    }
    /// Stages three directories, of which two have an existing target.
    StagedDirectories begin() const {
        fs::remove_all(root_);
        make(parent_ + "/0", "old 0");
        make(parent_ + "/2", "old 2");
        StagedDirectories staged;
        for (const auto* name : {"0", "1", "2"}) {
            staged[name] = root_ + "/staged/" + name;
            make(staged[name], std::string("new ") + name);
        }
        return staged;
    }
    std::string content(const std::string& name) const {
        const auto found = storage::read_file(fmt::format("{}/{}/content", parent_, name));
        return found.ok() ? *found : "";
    }
    std::string state() const {
        return fmt::format("{}, {}, {}", content("0"), content("1"), content("2"));
    }
    std::size_t entries() const {
        std::size_t count = 0;
        for ([[maybe_unused]] const auto& entry : fs::directory_iterator(parent_))
            ++count;
        return count;
    }

    static constexpr const char* kOld = "old 0, , old 2";
    static constexpr const char* kNew = "new 0, new 1, new 2";
    const std::string root_ =
        fmt::format("{}/exchange_test.{}",
                    fs::exists("/dev/shm") ? "/dev/shm" : ::testing::TempDir(), ::getpid());
    const std::string parent_ = root_ + "/parent";
};

TEST_F(ExchangeTest, ReplacesAllAndCleansUp) {
    const auto outcome = exchange_directories(parent_, begin());
    ASSERT_TRUE(outcome.status.ok()) << describe(outcome.status.error());
    EXPECT_EQ(state(), kNew);
    EXPECT_EQ(entries(), 3U);
    EXPECT_FALSE(fs::exists(root_ + "/staged/0"));
    ASSERT_TRUE(undo_exchanges(parent_).ok());
    EXPECT_EQ(state(), kNew);
}

TEST_F(ExchangeTest, FailedStepKeepsAllOldDirectories) {
    std::uint64_t failures = 0;
    for (std::uint64_t step = 0;; ++step) {
        SCOPED_TRACE(fmt::format("step {}", step));
        const auto staged = begin();
        ExchangeOutcome outcome;
        {
            const FailingSteps failing(step, 1);
            outcome = exchange_directories(parent_, staged);
            if (!failing.reached()) break;
        }
        EXPECT_FALSE(outcome.rollback_failed);
        if (!outcome.status.ok()) ++failures;
        EXPECT_EQ(state(), outcome.status.ok() ? kNew : kOld);
        ASSERT_TRUE(undo_exchanges(parent_).ok());
        EXPECT_EQ(state(), outcome.status.ok() ? kNew : kOld);
        EXPECT_EQ(entries(), outcome.status.ok() ? 3U : 2U);
    }
    EXPECT_GT(failures, 15U);
}

TEST_F(ExchangeTest, FailedRollbackIsResolvedAtTheNextStart) {
    std::uint64_t failed_rollbacks = 0;
    for (std::uint64_t step = 0;; ++step) {
        SCOPED_TRACE(fmt::format("step {}", step));
        const auto staged = begin();
        ExchangeOutcome outcome;
        {
            const FailingSteps failing(step, 2);
            outcome = exchange_directories(parent_, staged);
            if (!failing.reached()) break;
        }
        if (!outcome.rollback_failed) {
            EXPECT_EQ(state(), outcome.status.ok() ? kNew : kOld);
        }
        failed_rollbacks += outcome.rollback_failed ? 1 : 0;
        ASSERT_TRUE(undo_exchanges(parent_).ok());
        const auto found = state();
        EXPECT_TRUE(found == kOld || (outcome.rollback_failed && found == kNew) ||
                    (outcome.status.ok() && found == kNew))
            << found;
    }
    EXPECT_GT(failed_rollbacks, 0U);
}

TEST_F(ExchangeTest, CrashAtAnyStepLeavesAllOldOrAllNew) {
    std::set<std::string> seen;
    for (std::uint64_t step = 0;; ++step) {
        const auto staged = begin();
        bool reached = false;
        bool done = false;
        {
            const FailingSteps crash(step, kAll);
            done = exchange_directories(parent_, staged).status.ok();
            reached = crash.reached();
        }
        // Crash at every step of the rollback too.
        for (std::uint64_t again = 0;; ++again) {
            SCOPED_TRACE(fmt::format("steps {}, {}", step, again));
            const FailingSteps crash(again, kAll);
            const auto undone = undo_exchanges(parent_);
            if (!crash.reached()) {
                ASSERT_TRUE(undone.ok()) << describe(undone.error());
                break;
            }
        }
        const auto found = state();
        EXPECT_TRUE(found == kNew || (!done && found == kOld)) << found << " at " << step;
        EXPECT_EQ(entries(), found == kNew ? 3U : 2U) << step;
        seen.insert(found);
        if (!reached) break;
    }
    EXPECT_EQ(seen, (std::set<std::string>{kOld, kNew}));
}

TEST_F(ExchangeTest, CorruptRecordFailsTheStart) {
    const auto staged = begin();
    std::string record;
    for (std::uint64_t step = 0; record.empty(); ++step) {
        ASSERT_LT(step, 100U);
        const auto again = begin();
        const FailingSteps crash(step, kAll);
        ignore_result(exchange_directories(parent_, again).status, "the failure is injected");
        for (const auto& entry : fs::recursive_directory_iterator(parent_)) {
            if (entry.path().filename() == "record") record = entry.path().string();
        }
    }
    fs::resize_file(record, fs::file_size(record) - 1);
    const auto undone = undo_exchanges(parent_);
    ASSERT_FALSE(undone.ok());
    EXPECT_EQ(undone.error().code, ErrorCode::kChecksum);
}

}  // namespace
}  // namespace qdrantd::shard
