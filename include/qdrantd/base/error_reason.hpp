// SPDX-License-Identifier: Apache-2.0
// The specific cause of an Error, for callers that must distinguish errors with the same ErrorCode.
// The origin of an error sets the reason, and callers compare it; they never inspect the message.
// Add a reason only when some caller acts on it, and give it a number in p2p/error_wire.cpp.
#pragma once

#include <cstdint>

namespace qdrantd {

enum class ErrorReason : std::uint8_t {
    kNone,
    /// An allocation failed, so in-memory state may be partially updated.
    kOutOfMemory,

    // Calls between peers.

    /// The call never left this peer. Any other failed call may have been executed.
    kNotSent,
    /// Nothing listens on the port of the peer, so its process is not running.
    kConnectionRefused,
    /// The called peer does not know the caller as a cluster member yet.
    kCallerUnknown,
    /// The caller was removed from the cluster.
    kCallerRemoved,

    // Routing.

    /// The peer has no replica of the shard: the replica has moved away or has yet to arrive.
    kShardNotOnPeer,
    /// The collection is being removed or stopped, or its files are being replaced.
    kCollectionClosing,
    /// The write was routed by an outdated version of the shard keys and must be routed again.
    kShardKeysChanged,

    // Replicated writes that the coordinator may retry. shard::WriteFailure describes each case.
    // They set Error::primary and Error::cause_offset.

    kWriteRejected,
    kWriteOutcomeUnknown,
    kWriteWithoutQuorum,
    kWriteNotLogged,
    kWriteBackpressure,
    kWriteOverQuota,

    // Presentation of kFormat and kValidation errors, which by default refer to the request body.

    /// The message is the complete text for the client, so the API front end adds no prefix.
    kPreformatted,
    /// The invalid value is a name that the REST API takes from the URL path.
    kPathParameter,
    /// A preformatted gRPC validation error. The path of the field begins at Error::cause_offset.
    kInvalidField,
};

}  // namespace qdrantd
