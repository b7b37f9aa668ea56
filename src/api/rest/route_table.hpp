// SPDX-License-Identifier: Apache-2.0
// What each route needs its caller to be allowed, and how logs name it (spec operations.md §9).
// Thread safety: constants.
#pragma once

#include <span>
#include <string_view>

#include <qdrantd/access/caller.hpp>

#include "api/rest/http/message.hpp"

namespace qdrantd::rest {

struct Route {
    Method method;
    std::string_view pattern;
    access::Permission right;
    /// In the audit log; empty: requests are not recorded there.
    std::string_view operation;
};

std::span<const Route> all_routes();
/// Null for a route that the table lacks; only those who may do everything get to it.
const Route* find_route(Method method, std::string_view pattern);

}  // namespace qdrantd::rest
