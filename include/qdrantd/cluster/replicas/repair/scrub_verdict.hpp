// SPDX-License-Identifier: Apache-2.0
// What the digests of a shard's copies say about them. Thread safety: pure function. Errors: none.
#pragma once

#include <optional>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/shard/state_digest.hpp>

namespace qdrantd::cluster {

struct ReplicaDigest {
    PeerId peer;
    std::optional<shard::StateDigest> digest;  // none: it could not be made
};

struct ScrubVerdict {
    /// kNone: not all copies were seen at one operation, which says nothing about any of them.
    enum class Kind : std::uint8_t { kNone, kEqual, kDifferent };
    Kind kind = Kind::kNone;
    std::vector<PeerId> different;  // from what counts; never all
    bool operator==(const ScrubVerdict&) const = default;
};

/// What most copies hold counts; where no content has more copies than each other one, that of
/// `primary`.
ScrubVerdict compare_digests(const std::vector<ReplicaDigest>& votes, PeerId primary);

}  // namespace qdrantd::cluster
