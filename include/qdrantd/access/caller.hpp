// SPDX-License-Identifier: Apache-2.0
// What a request needs to be allowed, and what its caller has (spec operations.md §2.4).
// How to use: a door finds out who calls, then asks check() with the right of the route or method,
// before anything tells whether the collection exists. Thread safety: values and pure functions.
// Errors: kForbidden with the texts of the specification.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/filter/filter.hpp>

namespace qdrantd::access {

/// Classes of operations; in brackets as the specification names them.
enum class Permission : std::uint8_t {
    kOpen,         // nobody is asked who he is
    kAny,          // any credential; the answer shows what the caller may see
    kReadAll,      // of the whole server (Gr)
    kManage,       // of the whole server (Gm)
    kRead,         // of one collection (Cr)
    kReadExtras,     // the same, but not for callers who have its points only (Cx)
    kWritePoints,  // of one collection (Cw)
    kWrite,        // its points, indexes, vectors and snapshots (Cxw)
};

/// What a caller may do everywhere.
enum class GlobalAccess : std::uint8_t { kListed, kReadAll, kManage };

/// What he may do with a collection that his token lists.
enum class CollectionAccess : std::uint8_t { kRead, kPoints, kWrite };  // r, prw, rw

enum class AuthMethod : std::uint8_t { kNone, kApiKey, kJwt };

/// A point that must exist for a token to count (its claim `value_exists`).
struct RequiredPoint {
    std::string collection;
    model::Filter filter;
};

struct Caller {
    AuthMethod auth_method = AuthMethod::kNone;
    GlobalAccess global_access = GlobalAccess::kManage;
    std::map<std::string, CollectionAccess, std::less<>> collections;  // where reach is kListed
    std::string subject;                                    // of a token, for the audit log
    std::string inference_user;  // of a token (`sub`), told to services that make vectors
    std::shared_ptr<const RequiredPoint> required;  // looked for with every request; null: none
};
using CallerPtr = std::shared_ptr<const Caller>;

/// May do everything: who calls while no keys are set.
const CallerPtr& unrestricted_caller();

/// `collection`: as the request names it, aliases unresolved; empty where it names none.
Status check(const Caller& caller, Permission right, std::string_view collection);
/// Whether an answer for all may tell of it.
[[nodiscard]] bool can_see(const Caller& caller, std::string_view collection);

}  // namespace qdrantd::access
