// SPDX-License-Identifier: Apache-2.0
// Maps the vectors of a snapshot to those of the target collection. The configured names must
// match, but the stored names may differ, because they encode when a vector was added
// (model/config/vector_generations.hpp).
// Usage: open the snapshot on trial with stored_config(), then rename its vectors according to
// target_vector_names().
// Errors: kBadInput if the vectors are incompatible.
#pragma once

#include <map>
#include <string>

#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/segment/segment_manifest.hpp>

namespace qdrantd::shard {

/// Checks that the snapshot has the collection's vectors. Without `new_incarnation`, it may also
/// have vectors that the target has not added yet or has already dropped.
Status check_vectors(const segment::SegmentManifest& manifest,
                     const model::CollectionParams& target, bool new_incarnation);
/// Returns `target` with the stored names of the snapshot.
model::CollectionConfig stored_config(const segment::SegmentManifest& manifest,
                                      model::CollectionConfig target);
/// Maps the snapshot's stored names to the collection's, omitting those that are equal.
std::map<std::string, std::string> target_vector_names(const segment::SegmentManifest& manifest,
                                                       const model::CollectionParams& target);
/// Re-encodes a mutation with its vectors renamed.
Result<std::string> rename_mutation_vectors(std::string_view mutation,
                                            const std::map<std::string, std::string>& names);

}  // namespace qdrantd::shard
