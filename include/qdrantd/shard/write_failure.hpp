// SPDX-License-Identifier: Apache-2.0
// Why a replicated shard did not do a write that is not at fault itself, for the coordinator that
// tries it again. How to use: WriteFailure::of(error) of the error a write was answered with;
// nothing means that the error is final (the request's own, or of the whole disk). The kind
// travels as the ErrorReason of the error. Thread safety: values, pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd::shard {

struct WriteFailure {
    enum class Kind : std::uint8_t {
        /// Nothing of it is logged here: not the primary, or too much is under way. Ask who reigns,
        /// with the same id.
        kRejected,
        /// It may or may not be done: ask who reigns, with the same id.
        kUnknown,
        /// As kUnknown; a majority of peers is away, so that nobody else can reign for now.
        kNoMajority,
        /// Not logged: the primary's disk does not take it. Another one will reign soon, if it has
        /// room.
        kCannotLog,
        /// Not logged: too much waits for other copies. One that is gone is not waited for much
        /// longer than 5 s.
        kBackpressure,
        /// As kCannotLog; the primary's peer has reached a quota.
        kOverQuota,
    };
    Kind kind = Kind::kUnknown;
    PeerId primary;  // who reigns, as far as this copy knows; 0: unknown
    std::string why;

    bool operator==(const WriteFailure&) const = default;
    /// kUnavailable; kIo for kCannotLog, kInsufficientStorage for kOverQuota.
    [[nodiscard]] Error to_error() const;
    static std::optional<WriteFailure> of(const Error& error);
};

}  // namespace qdrantd::shard
