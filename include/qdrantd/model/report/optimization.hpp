// SPDX-License-Identifier: Apache-2.0
// A finished background optimization of a shard, as the API reports it.
// Units: microseconds since 1970-01-01T00:00:00 UTC.
#pragma once

#include <cstdint>
#include <string>

#include <qdrantd/model/point/point_id.hpp>

namespace qdrantd::model {

struct Optimization {
    enum class Kind : std::uint8_t {
        kIndexing,  // Vectors were added to the index.
        kVacuum     // The segment was rewritten without its deleted points.
    };
    enum class End : std::uint8_t { kDone, kCancelled, kFailed };

    PointId id;  // A UUID.
    Kind kind = Kind::kIndexing;
    End end = End::kDone;
    std::string reason;  // Set unless `end` is kDone.
    std::int64_t started_micros = 0, ended_micros = 0;
    std::uint64_t points = 0;           // The shard's points at the end.
    std::uint64_t indexed_vectors = 0;  // The shard's indexed vectors at the end.
};

}  // namespace qdrantd::model
