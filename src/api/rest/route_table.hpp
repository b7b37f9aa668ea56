// SPDX-License-Identifier: Apache-2.0
// The permission that each route requires, and its operation name in the audit log.
#pragma once

#include <span>
#include <string_view>

#include <qdrantd/access/caller.hpp>

#include "api/rest/http/message.hpp"

namespace qdrantd::rest {

struct Route {
    Method method;
    std::string_view pattern;
    access::Permission permission;
    /// The name in the audit log. If it is empty, requests are not audited.
    std::string_view operation;
};

std::span<const Route> all_routes();
/// Returns null for an unlisted route, which only callers with full access may use.
const Route* find_route(Method method, std::string_view pattern);

}  // namespace qdrantd::rest
