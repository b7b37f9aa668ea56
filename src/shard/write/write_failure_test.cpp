// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/shard/write_failure.hpp>

#include <gtest/gtest.h>

namespace qdrantd::shard {
namespace {

TEST(WriteFailure, SurvivesAsAnErrorWithAnyLabel) {
    for (const auto kind : {WriteFailure::Kind::kRejected, WriteFailure::Kind::kUnknown,
                            WriteFailure::Kind::kNoMajority, WriteFailure::Kind::kCannotLog,
                            WriteFailure::Kind::kBackpressure, WriteFailure::Kind::kOverQuota}) {
        const WriteFailure failure{kind, PeerId(UINT64_MAX), "since: it is so"};
        auto error = failure.to_error();
        EXPECT_EQ(error.code, kind == WriteFailure::Kind::kCannotLog ? ErrorCode::kIo
                              : kind == WriteFailure::Kind::kOverQuota
                                  ? ErrorCode::kInsufficientStorage
                                  : ErrorCode::kUnavailable);
        EXPECT_EQ(WriteFailure::of(error), failure);
        error.message.replace(0, error.cause_offset, error.cause_offset, 'x');
        EXPECT_EQ(WriteFailure::of(with_context("shard 3", error)), failure);
    }
}

TEST(WriteFailure, OtherErrorsAreFinal) {
    EXPECT_FALSE(WriteFailure::of({ErrorCode::kNotFound, "No point with id 1 found"}));
    EXPECT_FALSE(WriteFailure::of({ErrorCode::kUnavailable, "write rejected, primary=1: x"}));
    EXPECT_FALSE(
        WriteFailure::of(make_error(ErrorCode::kInternal, ErrorReason::kWriteRejected, "")));
    EXPECT_FALSE(WriteFailure::of(make_error(ErrorCode::kUnavailable, ErrorReason::kNotSent, "")));
}

}  // namespace
}  // namespace qdrantd::shard
