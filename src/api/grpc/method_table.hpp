// SPDX-License-Identifier: Apache-2.0
// The permission that each gRPC method requires, and its operation name in the audit log.
#pragma once

#include <span>
#include <string_view>

#include <qdrantd/access/caller.hpp>

namespace qdrantd::grpc_api {

struct MethodInfo {
    std::string_view path;
    access::Permission permission;
    /// The name in the audit log. If it is empty, calls are not audited.
    std::string_view operation;
};

std::span<const MethodInfo> all_methods();
/// Returns null for an unlisted method, which only callers with full access may use.
const MethodInfo* find_method(std::string_view path);

}  // namespace qdrantd::grpc_api
