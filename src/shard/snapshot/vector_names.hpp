// SPDX-License-Identifier: Apache-2.0
// Maps the vectors of a snapshot to those of the target collection. The configured names must
// match, but the stored names may differ, because they encode when a vector was added
// (model/config/vector_generations.hpp). The snapshot's checkpoint may also be older or newer than
// the configuration that was recorded with it.
// Usage: open the snapshot on trial with trial_config(), take a checkpoint, and then rename its
// vectors according to target_vector_names().
// Errors: kBadInput if the vectors are incompatible.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <qdrantd/segment/segment_manifest.hpp>
#include <qdrantd/shard/snapshot.hpp>

namespace qdrantd::shard {

/// Checks that the snapshot's vectors fit the target, and returns the configuration to open it
/// with. For a new incarnation, that configuration has the snapshot's stored names for the target's
/// vectors, and counts every other name as removed. `dropped` is Segment::dropped_vectors().
Result<model::CollectionConfig> trial_config(const segment::SegmentManifest& manifest,
                                             const std::vector<std::string>& dropped,
                                             const SnapshotTarget& target);
/// Maps each stored name in the manifest to the collection's.
std::map<std::string, std::string> target_vector_names(const segment::SegmentManifest& manifest,
                                                       const model::CollectionParams& target);
/// Re-encodes a mutation with its vectors renamed, and without those that are not in `names`.
Result<std::string> rename_mutation_vectors(std::string_view mutation,
                                            const std::map<std::string, std::string>& names);

}  // namespace qdrantd::shard
