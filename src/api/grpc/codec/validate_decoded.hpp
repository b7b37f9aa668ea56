// SPDX-License-Identifier: Apache-2.0
// The checks that all doors share, as one refusal of this one. Thread safety: free function.
// Errors: kValidation `Validation error in body: [a; b]`.
#pragma once

#include <fmt/core.h>

#include <qdrantd/cluster/services/operation_checks.hpp>
#include <qdrantd/model/config/config_checks.hpp>

#include "api/grpc/codec/decode_errors.hpp"

namespace qdrantd::grpc_api {

/// `decoded`: anything that has a check() in one of the two headers.
template <typename Decoded>
Status validate_decoded(const Decoded& decoded) {
    using cluster::check;
    using model::check;
    constexpr std::size_t kEnough = 2000;
    std::string found;
    check(decoded, [&found](std::string_view path, std::string_view detail) {
        if (found.size() > kEnough) return;
        if (!found.empty()) found += "; ";
        if (!path.empty()) found.append(path).append(": ");
        found += detail;
    });
    if (found.empty()) return {};
    return invalid_fields(found);
}

}  // namespace qdrantd::rpc
