// SPDX-License-Identifier: Apache-2.0
// Background work on the points of a shard that has ended, as clients are told of it (spec data.md
// §2.8). Thread safety: values. Units: microseconds since 1970-01-01T00:00:00 UTC.
#pragma once

#include <cstdint>
#include <string>

#include <qdrantd/model/point/point_id.hpp>

namespace qdrantd::model {

struct Optimization {
    enum class Kind : std::uint8_t {
        kIndexing,  // vectors were linked
        kVacuum     // points were written anew, without those that are gone
    };
    enum class End : std::uint8_t { kDone, kCancelled, kFailed };

    PointId id;  // a UUID
    Kind kind = Kind::kIndexing;
    End end = End::kDone;
    std::string reason;  // unless it is done
    std::int64_t started_micros = 0, ended_micros = 0;
    std::uint64_t points = 0;           // of the shard when it ended
    std::uint64_t indexed_vectors = 0;  // likewise
};

}  // namespace qdrantd::model
