// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/result.hpp>

#include <algorithm>

#include <fmt/core.h>

namespace qdrantd {

std::string_view error_code_name(ErrorCode code) {
    switch (code) {
        case ErrorCode::kFormat:
            return "format";
        case ErrorCode::kValidation:
            return "validation";
        case ErrorCode::kBadInput:
            return "bad_input";
        case ErrorCode::kBadRequest:
            return "bad_request";
        case ErrorCode::kAlreadyExists:
            return "already_exists";
        case ErrorCode::kNotFound:
            return "not_found";
        case ErrorCode::kInternal:
            return "internal";
        case ErrorCode::kTimeout:
            return "timeout";
        case ErrorCode::kForbidden:
            return "forbidden";
        case ErrorCode::kUnauthenticated:
            return "unauthenticated";
        case ErrorCode::kStandalone:
            return "standalone";
        case ErrorCode::kRateLimited:
            return "rate_limited";
        case ErrorCode::kUnavailable:
            return "unavailable";
        case ErrorCode::kInsufficientStorage:
            return "insufficient_storage";
        case ErrorCode::kUnsupported:
            return "unsupported";
        case ErrorCode::kChecksum:
            return "checksum";
        case ErrorCode::kIo:
            return "io";
        case ErrorCode::kCancelled:
            return "cancelled";
        case ErrorCode::kPreconditionFailed:
            return "precondition failed";
        case ErrorCode::kTokenRejected:
            return "token_refused";
    }
    return "unknown";
}

Error make_error(ErrorCode code, ErrorReason reason, std::string message) {
    return {code, std::move(message), std::nullopt, reason};
}

Error with_context(std::string_view context, Error error) {
    const auto prefix = fmt::format("{}: ", context);
    error.message.insert(0, prefix);
    if (error.cause_offset > 0) error.cause_offset += static_cast<std::uint32_t>(prefix.size());
    return error;
}

std::string_view cause_of(const Error& error) {
    const auto offset = std::min<std::size_t>(error.cause_offset, error.message.size());
    return std::string_view(error.message).substr(offset);
}

std::string describe(const Error& error) {
    return fmt::format("{}: {}", error_code_name(error.code), error.message);
}

}  // namespace qdrantd
