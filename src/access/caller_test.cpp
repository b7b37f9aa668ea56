// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/access/caller.hpp>

#include <array>

#include <gtest/gtest.h>

namespace qdrantd::access {
namespace {

constexpr std::array kOfCollections{Permission::kRead, Permission::kReadExtras, Permission::kWritePoints,
                                    Permission::kWrite, Permission::kManage};

Caller listed(CollectionAccess share) {
    Caller caller;
    caller.global_access = GlobalAccess::kListed;
    caller.collections["mine"] = share;
    return caller;
}

std::string rejection(const Caller& caller, Permission right, std::string_view collection) {
    const auto status = check(caller, right, collection);
    if (status.ok()) return "";
    EXPECT_EQ(status.error().code, ErrorCode::kForbidden);
    return status.error().message;
}

TEST(Caller, WithoutKeysAnyoneMayDoEverything) {
    for (const auto right : kOfCollections)
        EXPECT_EQ(rejection(*unrestricted_caller(), right, "mine"), "");
    EXPECT_EQ(rejection(*unrestricted_caller(), Permission::kReadAll, ""), "");
}

TEST(Caller, WhoReadsEverythingChangesNothing) {
    Caller reader;
    reader.global_access = GlobalAccess::kReadAll;
    EXPECT_EQ(rejection(reader, Permission::kReadAll, ""), "");
    EXPECT_EQ(rejection(reader, Permission::kReadExtras, "mine"), "");
    for (const auto right : {Permission::kWritePoints, Permission::kWrite, Permission::kManage})
        EXPECT_EQ(rejection(reader, right, "mine"), "Global manage access is required");
}

TEST(Caller, ATokenReachesTheCollectionsItLists) {
    const auto caller = listed(CollectionAccess::kWrite);
    EXPECT_EQ(rejection(caller, Permission::kRead, "other"), "Access to collection other is required");
    EXPECT_EQ(rejection(caller, Permission::kReadAll, ""), "Global access is required");
    EXPECT_EQ(rejection(caller, Permission::kAny, ""), "");
    EXPECT_TRUE(can_see(caller, "mine"));
    EXPECT_FALSE(can_see(caller, "other"));
}

TEST(Caller, EachShareAllowsItsOperations) {
    const std::string points_only = "Only points access is allowed for collection mine";
    const std::string no_write = "Write access to collection mine is required";
    const std::string no_manage = "Manage access for this operation is required";
    const auto rejections = [](CollectionAccess share) {
        std::array<std::string, kOfCollections.size()> found;
        for (std::size_t i = 0; i < found.size(); ++i)
            found[i] = rejection(listed(share), kOfCollections[i], "mine");
        return found;
    };
    using Refusals = std::array<std::string, kOfCollections.size()>;
    EXPECT_EQ(rejections(CollectionAccess::kRead), (Refusals{"", "", no_write, no_write, no_write}));
    EXPECT_EQ(rejections(CollectionAccess::kPoints), (Refusals{"", points_only, "", points_only, no_manage}));
    EXPECT_EQ(rejections(CollectionAccess::kWrite), (Refusals{"", "", "", "", no_manage}));
}

}  // namespace
}  // namespace qdrantd::access
