// SPDX-License-Identifier: Apache-2.0
// A retryable failure of a replicated write, for the coordinator. The kind travels as the
// ErrorReason of the error.
// Usage: call WriteFailure::of() on the error of a write. If it returns nullopt, the error is
// final.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd::shard {

struct WriteFailure {
    enum class Kind : std::uint8_t {
        /// Nothing was appended, for example because this replica is not the primary. Retry on the
        /// primary with the same id.
        kRejected,
        /// The write may or may not have happened. Retry on the primary with the same id.
        kUnknown,
        /// Like kUnknown, but the cluster has no quorum, so no failover is possible for now.
        kNoMajority,
        /// Nothing was appended, because the primary's disk is full. A replica that has space will
        /// become primary soon.
        kCannotLog,
        /// Nothing was appended, because too many entries await other replicas. An unreachable
        /// replica delays them for about 5 s at most.
        kBackpressure,
        /// Like kCannotLog, but the primary's peer has reached a quota.
        kOverQuota,
    };
    Kind kind = Kind::kUnknown;
    PeerId primary;  // as far as this replica knows; 0 if unknown
    std::string why;

    bool operator==(const WriteFailure&) const = default;
    /// The code is kIo for kCannotLog, kInsufficientStorage for kOverQuota, else kUnavailable.
    [[nodiscard]] Error to_error() const;
    static std::optional<WriteFailure> of(const Error& error);
};

}  // namespace qdrantd::shard
