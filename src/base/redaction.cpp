// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/redaction.hpp>

#include <algorithm>

#include <qdrantd/base/log.hpp>

namespace qdrantd {

namespace {

/// The characters that delimit paths in messages. A path that contains one is split there.
constexpr std::string_view kDelimiters = " \t\n\"'`()[]{},;=";

std::string_view last_component(std::string_view path) {
    // Ignore punctuation of the sentence after the path.
    const auto end = path.find_last_not_of("/:.");
    if (end == std::string_view::npos) return path;
    const auto before = path.find_last_of('/', end);
    return before == std::string_view::npos ? path : path.substr(before + 1);
}

std::string_view prefix_of(ErrorCode code) {
    switch (code) {
        case ErrorCode::kFormat:
        case ErrorCode::kValidation:
        case ErrorCode::kUnauthenticated:
        case ErrorCode::kTokenRejected:
        case ErrorCode::kStandalone:
            return "";
        case ErrorCode::kBadInput:
        case ErrorCode::kAlreadyExists:
            return "Wrong input: ";
        case ErrorCode::kBadRequest:
            return "Bad request: ";
        case ErrorCode::kNotFound:
            return "Not found: ";
        case ErrorCode::kTimeout:
            return "Timeout: ";
        case ErrorCode::kForbidden:
            return "Forbidden: ";
        case ErrorCode::kRateLimited:
            return "Rate limiting exceeded: ";
        case ErrorCode::kUnavailable:
            return "Shard temporarily unavailable: ";
        case ErrorCode::kInsufficientStorage:
            return "Insufficient storage: ";
        case ErrorCode::kUnsupported:
            return "Not supported: ";
        case ErrorCode::kChecksum:
            return "Service internal error: Checksum mismatch: ";
        case ErrorCode::kCancelled:
            return "Service internal error: Operation cancelled: ";
        case ErrorCode::kPreconditionFailed:
            return "Pre-condition failure: ";
        case ErrorCode::kInternal:
        case ErrorCode::kIo:
            break;
    }
    return "Service internal error: ";
}

/// Returns whether errors with this code can come from storage and contain paths.
bool may_contain_paths(ErrorCode code) {
    return code == ErrorCode::kIo || code == ErrorCode::kChecksum ||
           code == ErrorCode::kInsufficientStorage || code == ErrorCode::kInternal ||
           code == ErrorCode::kUnavailable;
}

/// Returns the message without paths, and logs the original if it had any.
std::string redacted_message(const Error& error) {
    if (!may_contain_paths(error.code) || error.message.find('/') == std::string::npos) {
        return error.message;
    }
    auto redacted = redact_paths(error.message);
    if (redacted != error.message) log_warn("api", "storage_error", "error={:?}", describe(error));
    return redacted;
}

}  // namespace

std::string client_error_message(const Error& error) {
    if (error.code == ErrorCode::kStandalone) return "Qdrant is running in standalone mode";
    return std::string(prefix_of(error.code)) + redacted_message(error);
}

std::string redact_paths(std::string_view text) {
    std::string out;
    out.reserve(text.size());
    while (!text.empty()) {
        const auto gap = std::min(text.find_first_not_of(kDelimiters), text.size());
        out += text.substr(0, gap);
        text.remove_prefix(gap);
        const auto word = text.substr(0, text.find_first_of(kDelimiters));
        out += word.find("://") == std::string_view::npos ? last_component(word) : word;
        text.remove_prefix(word.size());
    }
    return out;
}

std::string redact_credentials(std::string_view text) {
    constexpr std::string_view kScheme = "://";
    std::string out;
    for (auto at = text.find(kScheme); at != std::string_view::npos; at = text.find(kScheme)) {
        out += text.substr(0, at + kScheme.size());
        text.remove_prefix(at + kScheme.size());
        const auto host = text.substr(0, text.find_first_of("/?# \t\r\n\"'"));
        const auto user = host.rfind('@');
        if (user != std::string_view::npos) text.remove_prefix(user + 1);
    }
    return out += text;
}

}  // namespace qdrantd
