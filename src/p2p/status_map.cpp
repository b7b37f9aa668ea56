// SPDX-License-Identifier: Apache-2.0
#include "p2p/status_map.hpp"

#include <qdrantd/base/bytes.hpp>

#include "p2p/error_wire.hpp"

namespace qdrantd::p2p {

namespace {

using grpc::StatusCode;

constexpr std::uint8_t kDetailsVersion = 1;
// The message travels in an HTTP/2 header, whose size is limited.
constexpr std::size_t kMessageMax = 2048;

struct Row {
    ErrorCode code;
    std::uint8_t number;  // on the wire: do not renumber
    StatusCode status;
};

constexpr Row kRows[] = {
    {ErrorCode::kFormat, 1, StatusCode::INVALID_ARGUMENT},
    {ErrorCode::kValidation, 2, StatusCode::INVALID_ARGUMENT},
    {ErrorCode::kBadInput, 3, StatusCode::INVALID_ARGUMENT},
    {ErrorCode::kBadRequest, 4, StatusCode::INVALID_ARGUMENT},
    {ErrorCode::kAlreadyExists, 5, StatusCode::ALREADY_EXISTS},
    {ErrorCode::kNotFound, 6, StatusCode::NOT_FOUND},
    {ErrorCode::kInternal, 7, StatusCode::INTERNAL},
    {ErrorCode::kTimeout, 8, StatusCode::DEADLINE_EXCEEDED},
    {ErrorCode::kForbidden, 9, StatusCode::PERMISSION_DENIED},
    {ErrorCode::kUnauthenticated, 10, StatusCode::UNAUTHENTICATED},
    {ErrorCode::kStandalone, 11, StatusCode::UNIMPLEMENTED},
    {ErrorCode::kRateLimited, 12, StatusCode::RESOURCE_EXHAUSTED},
    {ErrorCode::kUnavailable, 13, StatusCode::UNAVAILABLE},
    {ErrorCode::kInsufficientStorage, 14, StatusCode::RESOURCE_EXHAUSTED},
    {ErrorCode::kUnsupported, 15, StatusCode::UNIMPLEMENTED},
    {ErrorCode::kChecksum, 16, StatusCode::DATA_LOSS},
    {ErrorCode::kIo, 17, StatusCode::INTERNAL},
    {ErrorCode::kCancelled, 18, StatusCode::CANCELLED},
    {ErrorCode::kPreconditionFailed, 19, StatusCode::FAILED_PRECONDITION},
    {ErrorCode::kTokenRejected, 20, StatusCode::PERMISSION_DENIED},
};

/// Maps statuses that come from gRPC itself or from another program.
ErrorCode code_of(StatusCode status) {
    switch (status) {
        case StatusCode::INVALID_ARGUMENT:
        case StatusCode::OUT_OF_RANGE:
            return ErrorCode::kBadRequest;
        case StatusCode::NOT_FOUND:
            return ErrorCode::kNotFound;
        case StatusCode::ALREADY_EXISTS:
            return ErrorCode::kAlreadyExists;
        case StatusCode::DEADLINE_EXCEEDED:
            return ErrorCode::kTimeout;
        case StatusCode::PERMISSION_DENIED:
            return ErrorCode::kForbidden;
        case StatusCode::UNAUTHENTICATED:
            return ErrorCode::kUnauthenticated;
        case StatusCode::RESOURCE_EXHAUSTED:
            return ErrorCode::kBadRequest;  // a message above the receiver's limit
        case StatusCode::UNIMPLEMENTED:
            return ErrorCode::kUnsupported;
        case StatusCode::DATA_LOSS:
            return ErrorCode::kChecksum;
        case StatusCode::FAILED_PRECONDITION:
            return ErrorCode::kPreconditionFailed;
        case StatusCode::UNAVAILABLE:
        case StatusCode::CANCELLED:
        case StatusCode::ABORTED:
            return ErrorCode::kUnavailable;
        default:
            return ErrorCode::kInternal;
    }
}

/// gRPC reports the errno of a failed connection attempt only in the text of its status.
Error transport_error(const grpc::Status& status) {
    const bool refused = status.error_message().find("Connection refused") != std::string::npos;
    return make_error(code_of(status.error_code()),
                      refused ? ErrorReason::kConnectionRefused : ErrorReason::kNone,
                      status.error_message());
}

}  // namespace

std::uint8_t error_code_to_wire(ErrorCode code) {
    for (const auto& row : kRows) {
        if (row.code == code) return row.number;
    }
    return error_code_to_wire(ErrorCode::kInternal);
}

ErrorCode error_code_from_wire(std::uint32_t number) {
    for (const auto& row : kRows) {
        if (row.number == number) return row.code;
    }
    return ErrorCode::kInternal;
}

grpc::Status to_grpc(Error error) {
    // Truncating before encoding cannot cut off a phrase that older peers search for.
    if (error.message.size() > kMessageMax) error.message.resize(kMessageMax);
    const auto wire = encode_error(error);
    for (const auto& row : kRows) {
        if (row.code != error.code) continue;
        std::string details;
        ByteWriter out(details);
        out.u8(kDetailsVersion);
        out.u8(row.number);
        out.u8(error.retry_after_sec.has_value());
        out.u32(error.retry_after_sec.value_or(0));
        return {row.status, wire.text, details + wire.reason};
    }
    return {StatusCode::INTERNAL, wire.text};
}

Error from_grpc(const grpc::Status& status) {
    const auto details = status.error_details();
    ByteReader in(details);
    const auto version = in.u8();
    const auto number = in.u8();
    const auto has_retry = in.u8() != 0;
    const auto retry = in.u32();
    if (!in.ok() || version != kDetailsVersion) return transport_error(status);
    auto code = code_of(status.error_code());
    for (const auto& row : kRows) {
        if (row.number == number) code = row.code;
    }
    auto error = decode_error(code, status.error_message(), in.take(in.left()));
    if (has_retry) error.retry_after_sec = retry;
    return error;
}

}  // namespace qdrantd::p2p
