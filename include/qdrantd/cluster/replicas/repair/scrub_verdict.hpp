// SPDX-License-Identifier: Apache-2.0
// Compares the digests of a shard's replicas.
// Thread safety: pure function.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/shard/state_digest.hpp>

namespace qdrantd::cluster {

struct ReplicaDigest {
    PeerId peer;
    std::optional<shard::StateDigest> digest;  // nullopt if it could not be computed
};

struct ScrubVerdict {
    /// kNone means that the digests do not all cover the same operation, so nothing is known.
    enum class Kind : std::uint8_t { kNone, kEqual, kDifferent };
    Kind kind = Kind::kNone;
    std::vector<PeerId> different;  // the replicas that differ from the reference; never all
    bool operator==(const ScrubVerdict&) const = default;
};

/// The reference is the content that most replicas hold, or the primary's if there is a tie.
ScrubVerdict compare_digests(const std::vector<ReplicaDigest>& votes, PeerId primary);

}  // namespace qdrantd::cluster
