// SPDX-License-Identifier: Apache-2.0
// Every string literal in this file is part of the peer protocol and must never be reworded.
#include "p2p/error_wire.hpp"

#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>

#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>

namespace qdrantd::p2p {

namespace {

/// The number of a reason on the wire. Numbers are never changed or reused.
constexpr std::uint8_t reason_number(ErrorReason reason) {
    switch (reason) {
        case ErrorReason::kNone:
            return 0;
        case ErrorReason::kOutOfMemory:
            return 1;
        case ErrorReason::kNotSent:
            return 2;
        case ErrorReason::kConnectionRefused:
            return 3;
        case ErrorReason::kShardNotOnPeer:
            return 4;
        case ErrorReason::kCollectionClosing:
            return 5;
        case ErrorReason::kCallerUnknown:
            return 6;
        case ErrorReason::kCallerRemoved:
            return 7;
        case ErrorReason::kShardKeysChanged:
            return 8;
        case ErrorReason::kWriteRejected:
            return 9;
        case ErrorReason::kWriteOutcomeUnknown:
            return 10;
        case ErrorReason::kWriteWithoutQuorum:
            return 11;
        case ErrorReason::kWriteNotLogged:
            return 12;
        case ErrorReason::kWriteBackpressure:
            return 13;
        case ErrorReason::kWriteOverQuota:
            return 14;
        case ErrorReason::kPreformatted:
            return 15;
        case ErrorReason::kPathParameter:
            return 16;
        case ErrorReason::kInvalidField:
            return 17;
    }
    return 0;
}

/// Inverts reason_number(), whose switch the compiler checks for completeness.
std::optional<ErrorReason> reason_of_number(std::uint8_t number) {
    for (unsigned value = 0; value <= UINT8_MAX; ++value) {
        const auto reason = static_cast<ErrorReason>(value);
        if (reason_number(reason) == number) return reason;
    }
    return std::nullopt;
}

/// The text by which older peers recognize a reason. It only counts together with the code.
struct LegacyText {
    ErrorReason reason;
    ErrorCode code;
    std::string_view text;
};

/// Older peers search the whole text for these phrases. The first match wins: the error of an
/// unsent call quotes the error that ended the last connection attempt.
constexpr LegacyText kLegacyPhrases[] = {
    {ErrorReason::kNotSent, ErrorCode::kUnavailable, "cannot be reached"},
    {ErrorReason::kShardNotOnPeer, ErrorCode::kUnavailable, "is not on peer"},
    {ErrorReason::kCollectionClosing, ErrorCode::kUnavailable, "the collection is being closed"},
    {ErrorReason::kCallerUnknown, ErrorCode::kUnavailable,
     "is not known as a member of the cluster"},
    {ErrorReason::kCallerRemoved, ErrorCode::kPreconditionFailed, "was removed from the cluster"},
    {ErrorReason::kShardKeysChanged, ErrorCode::kPreconditionFailed,
     "the shard keys of the collection have changed meanwhile"},
};

/// Older peers parse a failed replicated write as "<label>, primary=<peer id>: <cause>".
constexpr LegacyText kLegacyLabels[] = {
    {ErrorReason::kWriteRejected, ErrorCode::kUnavailable, "write refused"},
    {ErrorReason::kWriteOutcomeUnknown, ErrorCode::kUnavailable, "write not confirmed"},
    {ErrorReason::kWriteWithoutQuorum, ErrorCode::kUnavailable,
     "write not confirmed without a majority of peers"},
    {ErrorReason::kWriteNotLogged, ErrorCode::kIo, "write not logged"},
    {ErrorReason::kWriteBackpressure, ErrorCode::kUnavailable, "write put off"},
    {ErrorReason::kWriteOverQuota, ErrorCode::kInsufficientStorage, "write over quota"},
};
constexpr std::string_view kBeforePrimary = ", primary=";
constexpr std::string_view kBeforeCause = ": ";

/// What precedes the cause in the text on the wire. `label` is what precedes it in the message.
std::string legacy_label(const Error& error, std::string_view label) {
    for (const auto& row : kLegacyLabels) {
        if (row.reason != error.reason || row.code != error.code) continue;
        return fmt::format("{}{}{}{}", row.text, kBeforePrimary, error.primary.value, kBeforeCause);
    }
    for (const auto& row : kLegacyPhrases) {
        if (row.reason != error.reason || row.code != error.code) continue;
        if (error.message.find(row.text) != std::string::npos) break;
        return fmt::format("{}{}{}", row.text, kBeforeCause, label);
    }
    return std::string(label);
}

/// Sets the reason and its details if the message begins with the label of `row`.
bool parse_legacy_label(const LegacyText& row, Error& error) {
    std::string_view rest = error.message;
    const auto skip = [&rest](std::string_view expected) {
        if (!rest.starts_with(expected)) return false;
        rest.remove_prefix(expected.size());
        return true;
    };
    if (error.code != row.code || !skip(row.text) || !skip(kBeforePrimary)) return false;
    PeerId primary;
    const auto parsed = std::from_chars(rest.data(), rest.data() + rest.size(), primary.value);
    if (parsed.ec != std::errc()) return false;
    rest.remove_prefix(static_cast<std::size_t>(parsed.ptr - rest.data()));
    if (!skip(kBeforeCause)) return false;
    error.reason = row.reason;
    error.cause_offset = static_cast<std::uint32_t>(error.message.size() - rest.size());
    error.primary = primary;
    return true;
}

Error decode_legacy_error(ErrorCode code, std::string text) {
    Error error{code, std::move(text)};
    for (const auto& row : kLegacyLabels) {
        if (parse_legacy_label(row, error)) return error;
    }
    for (const auto& row : kLegacyPhrases) {
        if (code != row.code || error.message.find(row.text) == std::string::npos) continue;
        error.reason = row.reason;
        break;
    }
    return error;
}

}  // namespace

WireError encode_error(const Error& error) {
    const auto cause = cause_of(error);
    const std::string_view label(error.message.data(), error.message.size() - cause.size());
    WireError wire;
    wire.text = legacy_label(error, label);
    ByteWriter out(wire.reason);
    out.u8(reason_number(error.reason));
    out.varint(error.primary.value);
    out.varint(wire.text.size());
    out.str(label);
    wire.text += cause;
    return wire;
}

Error decode_error(ErrorCode code, std::string text, std::string_view reason) {
    // Trailing bytes are ignored, so that later versions can append details.
    ByteReader in(reason);
    const auto known = reason_of_number(in.u8());
    const PeerId primary(in.varint());
    const auto replaced_bytes = in.varint();
    const auto label = in.str();
    if (!in.ok() || !known || replaced_bytes > text.size())
        return decode_legacy_error(code, std::move(text));
    text.replace(0, replaced_bytes, label);
    auto error = make_error(code, *known, std::move(text));
    error.cause_offset = static_cast<std::uint32_t>(label.size());
    error.primary = primary;
    return error;
}

}  // namespace qdrantd::p2p
