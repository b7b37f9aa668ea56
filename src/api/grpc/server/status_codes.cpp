// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/server/status_codes.hpp"

#include <qdrantd/base/redaction.hpp>

#include "api/grpc/codec/decode_errors.hpp"

namespace qdrantd::grpc_api {

namespace {

/// The status message travels in an HTTP/2 header, which cannot be much larger.
constexpr std::size_t kTextMax = 2048;

grpc::StatusCode code_of(ErrorCode code) {
    using grpc::StatusCode;
    switch (code) {
        case ErrorCode::kFormat:
        case ErrorCode::kValidation:
        case ErrorCode::kBadInput:
        case ErrorCode::kBadRequest:
            return StatusCode::INVALID_ARGUMENT;
        case ErrorCode::kAlreadyExists:
            return StatusCode::ALREADY_EXISTS;
        case ErrorCode::kNotFound:
            return StatusCode::NOT_FOUND;
        case ErrorCode::kTimeout:
            return StatusCode::DEADLINE_EXCEEDED;
        case ErrorCode::kForbidden:
        case ErrorCode::kTokenRejected:
            return StatusCode::PERMISSION_DENIED;
        case ErrorCode::kUnauthenticated:
            return StatusCode::UNAUTHENTICATED;
        case ErrorCode::kStandalone:
        case ErrorCode::kUnsupported:
            return StatusCode::UNIMPLEMENTED;
        case ErrorCode::kRateLimited:
        case ErrorCode::kInsufficientStorage:
            return StatusCode::RESOURCE_EXHAUSTED;
        case ErrorCode::kUnavailable:
            return StatusCode::UNAVAILABLE;
        case ErrorCode::kChecksum:
            return StatusCode::DATA_LOSS;
        case ErrorCode::kPreconditionFailed:
            return StatusCode::FAILED_PRECONDITION;
        case ErrorCode::kInternal:
        case ErrorCode::kIo:
        case ErrorCode::kCancelled:
            break;
    }
    return StatusCode::INTERNAL;
}

/// Truncates the text at a UTF-8 character boundary.
std::string truncate_message(std::string text) {
    if (text.size() <= kTextMax) return text;
    auto end = kTextMax;
    while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0U) == 0x80U)
        --end;
    text.resize(end);
    return text;
}

/// Validation below the API front end names only the field, so this adds Qdrant's prefix.
std::string text_of(const Error& error) {
    if (error.code != ErrorCode::kValidation) return client_error_message(error);
    if (error.reason == ErrorReason::kInvalidField) return error.message;
    return invalid_fields(error.message).message;
}

}  // namespace

grpc::Status to_status(const Error& error) {
    return {code_of(error.code), truncate_message(text_of(error))};
}

void add_error_metadata(const Error& error, grpc::ServerContextBase& context) {
    if (error.retry_after_sec) {
        context.AddTrailingMetadata("retry-after", std::to_string(*error.retry_after_sec));
    }
    if (error.code == ErrorCode::kInsufficientStorage) {
        context.AddTrailingMetadata("qdrant-insufficient-storage", "1");
    }
}

}  // namespace qdrantd::grpc_api
