// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/shard/write_failure.hpp>

#include <array>

#include <fmt/format.h>

namespace qdrantd::shard {

namespace {

struct KindRow {
    ErrorCode code;
    ErrorReason reason;
    std::string_view label;
};

// The rows are in the order of WriteFailure::Kind.
constexpr std::array<KindRow, 6> kKindRows{{
    {ErrorCode::kUnavailable, ErrorReason::kWriteRejected, "write rejected"},
    {ErrorCode::kUnavailable, ErrorReason::kWriteOutcomeUnknown, "write outcome unknown"},
    {ErrorCode::kUnavailable, ErrorReason::kWriteWithoutQuorum,
     "write outcome unknown without quorum"},
    {ErrorCode::kIo, ErrorReason::kWriteNotLogged, "write not logged"},
    {ErrorCode::kUnavailable, ErrorReason::kWriteBackpressure, "write throttled"},
    {ErrorCode::kInsufficientStorage, ErrorReason::kWriteOverQuota, "write over quota"},
}};

}  // namespace

Error WriteFailure::to_error() const {
    const auto& row = kKindRows.at(static_cast<std::size_t>(kind));
    const auto label = fmt::format("{}, primary={}: ", row.label, primary.value);
    auto error = make_error(row.code, row.reason, label + why);
    error.cause_offset = static_cast<std::uint32_t>(label.size());
    error.primary = primary;
    return error;
}

std::optional<WriteFailure> WriteFailure::of(const Error& error) {
    for (std::size_t i = 0; i < kKindRows.size(); ++i) {
        const auto& row = kKindRows.at(i);
        if (error.reason == row.reason && error.code == row.code)
            return WriteFailure{static_cast<WriteFailure::Kind>(i), error.primary,
                                std::string(cause_of(error))};
    }
    return std::nullopt;
}

}  // namespace qdrantd::shard
