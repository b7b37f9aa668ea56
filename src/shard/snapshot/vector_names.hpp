// SPDX-License-Identifier: Apache-2.0
// Vectors of a snapshot in the collection that takes it: the same names, whose stored forms may
// differ, since they tell when a name was added (model/vector_generations.hpp). How to use: while the
// snapshot is tried, it is opened as stored_config() says; then its vectors get the names that
// target_vector_names() gives. Thread safety: free functions. Errors: kBadInput for other vectors.
#pragma once

#include <map>
#include <string>

#include <qdrantd/segment/segment_manifest.hpp>
#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::shard {

/// The vectors that it was made with are those of the collection. A copy that goes on with others
/// may know names that the home does not know yet, or not any more.
Status check_vectors(const segment::SegmentManifest& manifest, const model::CollectionParams& home,
                     bool new_incarnation);
/// `home` under the names that are stored in the snapshot.
model::CollectionConfig stored_config(const segment::SegmentManifest& manifest,
                                      model::CollectionConfig home);
/// From stored names there to those of the collection; only what differs.
std::map<std::string, std::string> target_vector_names(const segment::SegmentManifest& manifest,
                                                 const model::CollectionParams& home);
/// An encoded effect with these names.
Result<std::string> rename_mutation_vectors(std::string_view mutation,
                                   const std::map<std::string, std::string>& names);

}  // namespace qdrantd::shard
