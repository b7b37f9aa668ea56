// SPDX-License-Identifier: Apache-2.0
// Runs the validation that gRPC shares with REST, and reports all issues in one error.
// Errors: kValidation, as `Validation error in body: [a; b]`.
#pragma once

#include <fmt/core.h>

#include <qdrantd/cluster/services/operation_checks.hpp>
#include <qdrantd/model/config/config_checks.hpp>

#include "api/grpc/codec/decode_errors.hpp"

namespace qdrantd::grpc_api {

/// `Decoded` is any type for which cluster::check() or model::check() exists.
template <typename Decoded>
Status validate_decoded(const Decoded& decoded) {
    using cluster::check;
    using model::check;
    constexpr std::size_t kIssuesBytesMax = 2000;
    std::string issues;
    check(decoded, [&issues](std::string_view path, std::string_view detail) {
        if (issues.size() > kIssuesBytesMax) return;
        if (!issues.empty()) issues += "; ";
        if (!path.empty()) issues.append(path).append(": ");
        issues += detail;
    });
    if (issues.empty()) return {};
    return invalid_fields(issues);
}

}  // namespace qdrantd::grpc_api
