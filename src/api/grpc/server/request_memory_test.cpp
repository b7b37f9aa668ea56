// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/server/request_memory.hpp"

#include <gtest/gtest.h>

#include <qdrantd/base/memory/byte_budget.hpp>

namespace qdrantd::grpc_api {
namespace {

TEST(RequestMemory, LargestMessageRunsBesideSmallCallsButNotBesideAnother) {
    const Options options;
    const auto budget = ByteBudget::make(options.max_decoded_bytes);
    const auto small_charge = request_charge(options, 4096);
    const auto large_charge = request_charge(options, options.max_request_bytes);

    const auto small_call = budget->take(small_charge);
    const auto large_call = budget->take(large_charge);
    EXPECT_TRUE(small_call.has_value());
    EXPECT_TRUE(large_call.has_value());
    EXPECT_TRUE(budget->take(small_charge).has_value());
    EXPECT_FALSE(budget->take(large_charge).has_value());
}

TEST(RequestMemory, ReceiveQuotaAdmitsTheLargestMessage) {
    Options options;
    EXPECT_EQ(receive_quota(options), options.max_decoded_bytes);
    options.max_request_bytes = options.max_decoded_bytes;
    EXPECT_GT(receive_quota(options), options.max_request_bytes);
}

}  // namespace
}  // namespace qdrantd::grpc_api
