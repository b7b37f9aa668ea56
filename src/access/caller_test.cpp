// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/access/caller.hpp>

#include <array>

#include <gtest/gtest.h>

namespace qdrantd::access {
namespace {

constexpr std::array kCollectionPermissions{Permission::kRead, Permission::kReadExtras,
                                            Permission::kWritePoints, Permission::kWrite,
                                            Permission::kManage};

Caller caller_with(CollectionAccess granted) {
    Caller caller;
    caller.global_access = GlobalAccess::kListed;
    caller.collections["mine"] = granted;
    return caller;
}

std::string rejection(const Caller& caller, Permission permission, std::string_view collection) {
    const auto status = check(caller, permission, collection);
    if (status.ok()) return "";
    EXPECT_EQ(status.error().code, ErrorCode::kForbidden);
    return status.error().message;
}

TEST(Caller, UnrestrictedCallerHasEveryPermission) {
    for (const auto permission : kCollectionPermissions)
        EXPECT_EQ(rejection(*unrestricted_caller(), permission, "mine"), "");
    EXPECT_EQ(rejection(*unrestricted_caller(), Permission::kReadAll, ""), "");
}

TEST(Caller, ReadOnlyCallerCannotWrite) {
    Caller reader;
    reader.global_access = GlobalAccess::kReadAll;
    EXPECT_EQ(rejection(reader, Permission::kReadAll, ""), "");
    EXPECT_EQ(rejection(reader, Permission::kReadExtras, "mine"), "");
    for (const auto permission :
         {Permission::kWritePoints, Permission::kWrite, Permission::kManage})
        EXPECT_EQ(rejection(reader, permission, "mine"), "Global manage access is required");
}

TEST(Caller, TokenIsLimitedToItsCollections) {
    const auto caller = caller_with(CollectionAccess::kWrite);
    EXPECT_EQ(rejection(caller, Permission::kRead, "other"),
              "Access to collection other is required");
    EXPECT_EQ(rejection(caller, Permission::kReadAll, ""), "Global access is required");
    EXPECT_EQ(rejection(caller, Permission::kAny, ""), "");
    EXPECT_TRUE(can_see(caller, "mine"));
    EXPECT_FALSE(can_see(caller, "other"));
}

TEST(Caller, EachAccessLevelAllowsItsOperations) {
    const std::string points_only = "Only points access is allowed for collection mine";
    const std::string no_write = "Write access to collection mine is required";
    const std::string no_manage = "Manage access for this operation is required";
    const auto rejections = [](CollectionAccess granted) {
        std::array<std::string, kCollectionPermissions.size()> messages;
        for (std::size_t i = 0; i < messages.size(); ++i)
            messages[i] = rejection(caller_with(granted), kCollectionPermissions[i], "mine");
        return messages;
    };
    using Rejections = std::array<std::string, kCollectionPermissions.size()>;
    EXPECT_EQ(rejections(CollectionAccess::kRead),
              (Rejections{"", "", no_write, no_write, no_write}));
    EXPECT_EQ(rejections(CollectionAccess::kPoints),
              (Rejections{"", points_only, "", points_only, no_manage}));
    EXPECT_EQ(rejections(CollectionAccess::kWrite), (Rejections{"", "", "", "", no_manage}));
}

}  // namespace
}  // namespace qdrantd::access
