// SPDX-License-Identifier: Apache-2.0
#include "api/rest/http/error_response.hpp"

#include <fmt/core.h>

#include <qdrantd/base/redaction.hpp>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

namespace {

std::uint32_t status_of(ErrorCode code) {
    switch (code) {
        case ErrorCode::kFormat:
        case ErrorCode::kBadInput:
        case ErrorCode::kBadRequest:
            return 400;
        case ErrorCode::kValidation:
            return 422;
        case ErrorCode::kAlreadyExists:
            return 409;
        case ErrorCode::kNotFound:
            return 404;
        case ErrorCode::kTimeout:
            return 408;
        case ErrorCode::kForbidden:
        case ErrorCode::kTokenRejected:
            return 403;
        case ErrorCode::kUnauthenticated:
            return 401;
        case ErrorCode::kStandalone:
            return 405;
        case ErrorCode::kRateLimited:
            return 429;
        case ErrorCode::kUnavailable:
            return 503;
        case ErrorCode::kInsufficientStorage:
            return 507;
        case ErrorCode::kUnsupported:
            return 501;
        case ErrorCode::kInternal:
        case ErrorCode::kChecksum:
        case ErrorCode::kIo:
        case ErrorCode::kCancelled:
        case ErrorCode::kPreconditionFailed:
            break;
    }
    return 500;
}

/// Validation below the API front end names only the field, so this adds the part of the request.
std::string validation_text(const Error& error) {
    const bool path = error.reason == ErrorReason::kPathParameter;
    return fmt::format("Validation error in {}: [{}]", path ? "path parameters" : "JSON body",
                       error.message);
}

std::string format_text(const Error& error) {
    // Snapshot recovery reports a checksum mismatch with Qdrant's complete text.
    if (error.message.starts_with("Format error: ")) return error.message;
    return "Format error in JSON body: " + error.message;
}

std::string text_of(const Error& error) {
    if (error.reason == ErrorReason::kPreformatted) return error.message;
    switch (error.code) {
        case ErrorCode::kValidation:
            return validation_text(error);
        case ErrorCode::kFormat:
            return format_text(error);
        default:
            return client_error_message(error);
    }
}

}  // namespace

Response error_response(const Error& error, double seconds) {
    Response response;
    response.status = status_of(error.code);
    response.retry_after_sec = error.retry_after_sec;
    if (error.code == ErrorCode::kForbidden) response.rejection = error.message;
    if (error.code == ErrorCode::kUnauthenticated || error.code == ErrorCode::kTokenRejected) {
        response.content_type = "text/plain; charset=utf-8";
        response.body = error.message;
        return response;
    }
    response.body = model::json_text({{"status", {{"error", text_of(error)}}}, {"time", seconds}});
    return response;
}

Response empty_not_found() {
    Response response;
    response.status = 404;
    response.content_type = {};
    return response;
}

}  // namespace qdrantd::rest
