// SPDX-License-Identifier: Apache-2.0
// What each method needs its caller to be allowed, and how logs name it (spec operations.md §8).
// Thread safety: constants.
#pragma once

#include <span>
#include <string_view>

#include <qdrantd/access/caller.hpp>

namespace qdrantd::grpc_api {

struct MethodInfo {
    std::string_view path;
    access::Permission right;
    /// In the audit log; empty: calls are not recorded there.
    std::string_view operation;
};

std::span<const MethodInfo> all_methods();
/// Null for a method that the table lacks; only those who may do everything get to it.
const MethodInfo* find_method(std::string_view path);

}  // namespace qdrantd::rpc
