// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/codec/decode_errors.hpp"

#include <fmt/core.h>

namespace qdrantd::grpc_api {

namespace {

constexpr std::string_view kBeforeField = "Validation error in body: [";

}  // namespace

Error invalid_fields(std::string_view issues) {
    auto error = make_error(ErrorCode::kValidation, ErrorReason::kInvalidField,
                            fmt::format("{}{}]", kBeforeField, issues));
    error.cause_offset = static_cast<std::uint32_t>(kBeforeField.size());
    return error;
}

Error invalid(std::string_view field, std::string_view detail) {
    return invalid_fields(fmt::format("{}: {}", field, detail));
}

Error with_parent_field(std::string_view parent, Error error) {
    if (error.reason == ErrorReason::kInvalidField) {
        error.message.insert(error.cause_offset, fmt::format("{}.", parent));
    }
    return error;
}

}  // namespace qdrantd::grpc_api
