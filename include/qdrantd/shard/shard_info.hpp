// SPDX-License-Identifier: Apache-2.0
// The statistics and status of a shard.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/model/json/json_path.hpp>
#include <qdrantd/model/point/vector_counts.hpp>
#include <qdrantd/model/report/optimization.hpp>
#include <qdrantd/shard/catch_up_progress.hpp>

namespace qdrantd::shard {

struct ShardInfo {
    std::uint64_t points = 0;           // visible to readers
    std::uint64_t deferred_points = 0;  // not visible until they are indexed
    std::uint64_t slots = 0;
    std::uint64_t indexed_vectors = 0;
    std::uint64_t pending_vectors = 0;
    std::map<std::string, model::VectorCounts> vectors;  // by name
    std::uint64_t segments = 1;
    std::uint64_t queue_length = 0;
    OpSeq applied;
    bool optimizing = false;
    std::string failure;  // empty unless failed
    std::map<model::JsonPath, std::uint64_t> indexed_payloads;
    std::map<model::JsonPath, std::string> failed_indexes;  // with the error message
    std::uint64_t disk_bytes = 0;
    std::uint64_t memory_bytes = 0;
    /// The uncompressed vectors of live points, and the payloads as stored. Not sent to peers.
    std::uint64_t vector_bytes = 0, payload_bytes = 0;
    std::vector<CatchUpProgress> catching_up_replicas;
    /// Those since the shard was opened, newest first. Not sent to peers.
    std::vector<model::Optimization> optimizations;
};

}  // namespace qdrantd::shard
