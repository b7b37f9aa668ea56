// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/meta/restore.hpp>

#include <gtest/gtest.h>

#include <qdrantd/meta/state.hpp>

namespace qdrantd::meta {
namespace {

class StagedRestoreTest : public ::testing::Test {
  protected:
    static constexpr std::uint64_t kRestore = 0xabc;

    StagedRestoreTest() {
        EXPECT_TRUE(create("live").ok());
        EXPECT_TRUE(run(ChangeAliases{{PutAlias{"current", "live"}}}).ok());
        before_ = state_;
        EXPECT_TRUE(run(SetClusterKey{restore_key(kRestore), "{}"}).ok());
        EXPECT_TRUE(create(staged_name(kRestore, "live")).ok());
        EXPECT_TRUE(create(staged_name(kRestore, "new")).ok());
    }
    Result<bool> run(Change change) { return state_.apply({{}, std::move(change)}).result; }
    Result<bool> create(std::string name) {
        CreateCollection change;
        change.name = std::move(name);
        return run(std::move(change));
    }
    void expect_rejected(const FinishRestore& commit, ErrorCode code) {
        const auto unchanged = state_;
        const auto outcome = run(commit);
        ASSERT_FALSE(outcome.ok());
        EXPECT_EQ(outcome.error().code, code);
        EXPECT_TRUE(state_ == unchanged);
    }

    using StringMap = std::map<std::string, std::string>;
    State state_, before_;
};

TEST_F(StagedRestoreTest, ACommitSwapsCollectionsAndAliasesInOneStep) {
    const auto uid = state_.collection(staged_name(kRestore, "live"))->uid;
    const FinishRestore commit{
        kRestore, true, true, 2, {{"other", "new"}, {"new", "live"}}, {{"outcome", "1"}}};
    EXPECT_TRUE(run(commit).value());
    EXPECT_EQ(state_.collections().size(), 2U);
    EXPECT_EQ(state_.collection("live")->uid, uid);
    EXPECT_NE(state_.collection("new"), nullptr);
    EXPECT_EQ(state_.aliases(), (StringMap{{"current", "live"}, {"other", "new"}}));
    EXPECT_EQ(state_.cluster_keys(), (StringMap{{"outcome", "1"}}));
    EXPECT_FALSE(run(FinishRestore{kRestore}).value()) << "a late rollback changes nothing";
    EXPECT_EQ(state_.collections().size(), 2U);
}

TEST_F(StagedRestoreTest, ARollbackLeavesTheLiveDataAndFencesTheCoordinator) {
    EXPECT_TRUE(run(FinishRestore{kRestore}).value());
    EXPECT_FALSE(create(staged_name(kRestore, "late")).ok());
    EXPECT_FALSE(run(FinishRestore{kRestore, true, true, 0}).value());
    EXPECT_EQ(state_.collections(), before_.collections());
    EXPECT_EQ(state_.aliases(), before_.aliases());
    EXPECT_TRUE(state_.cluster_keys().empty());
}

TEST_F(StagedRestoreTest, ARejectedCommitChangesNothing) {
    expect_rejected({kRestore, true, false, 2}, ErrorCode::kAlreadyExists);
    expect_rejected({kRestore, true, true, 3}, ErrorCode::kCancelled);
    ASSERT_TRUE(run(ChangeAliases{{PutAlias{"new", "live"}}}).ok());
    expect_rejected({kRestore, true, true, 2}, ErrorCode::kAlreadyExists);
}

TEST_F(StagedRestoreTest, FinishingLeavesOtherRestoresAlone) {
    ASSERT_TRUE(run(SetClusterKey{restore_key(1), "{}"}).ok());
    ASSERT_TRUE(create(staged_name(1, "live")).ok());
    EXPECT_TRUE(run(FinishRestore{kRestore, true, true, 2}).value());
    EXPECT_NE(state_.collection(staged_name(1, "live")), nullptr);
}

}  // namespace
}  // namespace qdrantd::meta
