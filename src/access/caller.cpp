// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/access/caller.hpp>

#include <fmt/core.h>

namespace qdrantd::access {

namespace {

Error forbidden(std::string text) { return {ErrorCode::kForbidden, std::move(text)}; }

bool is_mutating(Permission permission) {
    return permission == Permission::kManage || permission == Permission::kWritePoints ||
           permission == Permission::kWrite;
}

Status check_collection_access(CollectionAccess granted, Permission permission,
                               std::string_view collection) {
    const bool needs_extras =
        permission == Permission::kReadExtras || permission == Permission::kWrite;
    if (granted == CollectionAccess::kPoints && needs_extras) {
        return forbidden(
            fmt::format("Only points access is allowed for collection {}", collection));
    }
    if (granted == CollectionAccess::kRead && is_mutating(permission)) {
        return forbidden(fmt::format("Write access to collection {} is required", collection));
    }
    if (permission == Permission::kManage)
        return forbidden("Manage access for this operation is required");
    return {};
}

}  // namespace

const CallerPtr& unrestricted_caller() {
    static const CallerPtr caller = std::make_shared<const Caller>();
    return caller;
}

Status check(const Caller& caller, Permission permission, std::string_view collection) {
    if (permission == Permission::kOpen || permission == Permission::kAny ||
        caller.global_access == GlobalAccess::kManage)
        return {};
    if (caller.global_access == GlobalAccess::kReadAll) {
        if (!is_mutating(permission)) return {};
        return forbidden("Global manage access is required");
    }
    if (collection.empty() || permission == Permission::kReadAll) {
        return forbidden("Global access is required");
    }
    const auto found = caller.collections.find(collection);
    if (found == caller.collections.end()) {
        return forbidden(fmt::format("Access to collection {} is required", collection));
    }
    return check_collection_access(found->second, permission, collection);
}

bool can_see(const Caller& caller, std::string_view collection) {
    return caller.global_access != GlobalAccess::kListed || caller.collections.contains(collection);
}

}  // namespace qdrantd::access
