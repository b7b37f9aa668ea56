// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/access/caller.hpp>

#include <fmt/core.h>

namespace qdrantd::access {

namespace {

Error forbidden(std::string text) { return {ErrorCode::kForbidden, std::move(text)}; }

bool changes(Permission right) {
    return right == Permission::kManage || right == Permission::kWritePoints || right == Permission::kWrite;
}

Status check_share(CollectionAccess share, Permission right, std::string_view collection) {
    const bool more = right == Permission::kReadExtras || right == Permission::kWrite;
    if (share == CollectionAccess::kPoints && more) {
        return forbidden(
            fmt::format("Only points access is allowed for collection {}", collection));
    }
    if (share == CollectionAccess::kRead && changes(right)) {
        return forbidden(fmt::format("Write access to collection {} is required", collection));
    }
    if (right == Permission::kManage) return forbidden("Manage access for this operation is required");
    return {};
}

}  // namespace

const CallerPtr& unrestricted_caller() {
    static const CallerPtr caller = std::make_shared<const Caller>();
    return caller;
}

Status check(const Caller& caller, Permission right, std::string_view collection) {
    if (right == Permission::kOpen || right == Permission::kAny || caller.global_access == GlobalAccess::kManage) return {};
    if (caller.global_access == GlobalAccess::kReadAll) {
        if (!changes(right)) return {};
        return forbidden("Global manage access is required");
    }
    if (collection.empty() || right == Permission::kReadAll) {
        return forbidden("Global access is required");
    }
    const auto found = caller.collections.find(collection);
    if (found == caller.collections.end()) {
        return forbidden(fmt::format("Access to collection {} is required", collection));
    }
    return check_share(found->second, right, collection);
}

bool can_see(const Caller& caller, std::string_view collection) {
    return caller.global_access != GlobalAccess::kListed || caller.collections.contains(collection);
}

}  // namespace qdrantd::access
