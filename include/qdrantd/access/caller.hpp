// SPDX-License-Identifier: Apache-2.0
// Authorization: the permission that a request needs, and the access that its caller has.
// How to use: an API front end authenticates the caller, then calls check() with the permission of
// the route or method, before anything can reveal whether the collection exists.
// Errors: kForbidden, with Qdrant's messages.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/filter/filter.hpp>

namespace qdrantd::access {

/// The permission that a class of operations requires.
enum class Permission : std::uint8_t {
    kOpen,         // no authentication
    kAny,          // any credential; the response lists only what the caller may see
    kReadAll,      // read the whole server
    kManage,       // manage the whole server
    kRead,         // read one collection
    kReadExtras,   // like kRead, but denied to callers with points-only access
    kWritePoints,  // write the points of one collection
    kWrite,        // write the points, indexes, vectors and snapshots of one collection
};

/// Server-wide access. kListed limits the caller to the collections that its token lists.
enum class GlobalAccess : std::uint8_t { kListed, kReadAll, kManage };

/// Access to one collection that a token lists.
enum class CollectionAccess : std::uint8_t { kRead, kPoints, kWrite };  // r, prw, rw

enum class AuthMethod : std::uint8_t { kNone, kApiKey, kJwt };

/// A point that must exist for a token to be valid (the claim `value_exists`).
struct RequiredPoint {
    std::string collection;
    model::Filter filter;
};

struct Caller {
    AuthMethod auth_method = AuthMethod::kNone;
    GlobalAccess global_access = GlobalAccess::kManage;
    std::map<std::string, CollectionAccess, std::less<>> collections;  // used with kListed only
    std::string subject;         // from the token, for the audit log
    std::string inference_user;  // the token's `sub`, sent to the inference service
    std::shared_ptr<const RequiredPoint> required;  // checked on every request; may be null
};
using CallerPtr = std::shared_ptr<const Caller>;

/// The caller of every request while no key is set. It has full access.
const CallerPtr& unrestricted_caller();

/// `collection` is the name in the request, with aliases unresolved, or empty if there is none.
Status check(const Caller& caller, Permission permission, std::string_view collection);
/// Whether a response that covers all collections may include `collection`.
[[nodiscard]] bool can_see(const Caller& caller, std::string_view collection);

}  // namespace qdrantd::access
