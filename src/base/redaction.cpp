// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/redaction.hpp>

#include <algorithm>

#include <qdrantd/base/log.hpp>

namespace qdrantd {

namespace {

/// Around paths in messages; a folder with one of them in its name is cut at it.
constexpr std::string_view kBetweenWords = " \t\n\"'`()[]{},;=";

std::string_view last_part(std::string_view path) {
    // Behind the path there may be a colon of the sentence.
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

/// Whether the text may come from the disk's side, with names of files.
bool may_name_files(ErrorCode code) {
    return code == ErrorCode::kIo || code == ErrorCode::kChecksum ||
           code == ErrorCode::kInsufficientStorage || code == ErrorCode::kInternal ||
           code == ErrorCode::kUnavailable;
}

/// The error's own text; the log keeps what clients are not told.
std::string told_of(const Error& error) {
    if (!may_name_files(error.code) || error.message.find('/') == std::string::npos) {
        return error.message;
    }
    auto told = redact_paths(error.message);
    if (told != error.message) log_warn("api", "storage_error", "error={:?}", describe(error));
    return told;
}

}  // namespace

std::string client_error_message(const Error& error) {
    if (error.code == ErrorCode::kStandalone) return "Qdrant is running in standalone mode";
    return std::string(prefix_of(error.code)) + told_of(error);
}

std::string redact_paths(std::string_view text) {
    std::string out;
    out.reserve(text.size());
    while (!text.empty()) {
        const auto gap = std::min(text.find_first_not_of(kBetweenWords), text.size());
        out += text.substr(0, gap);
        text.remove_prefix(gap);
        const auto word = text.substr(0, text.find_first_of(kBetweenWords));
        out += word.find("://") == std::string_view::npos ? last_part(word) : word;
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
