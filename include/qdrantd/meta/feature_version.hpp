// SPDX-License-Identifier: Apache-2.0
// What a cluster's metadata may say while its peers are upgraded one by one. An entry that a peer
// cannot read ends its part in consensus, and one that it reads without what is new in it makes it
// differ from the others. So each build has a level, tells it to others, and the state keeps the
// one that every member has said to read (RaiseFeatureVersion); builds from before there were levels say 0.
// A cluster begins with the level of its founder.
// How to use: propose what needs a level only while State::feature_version() has it.
// Thread safety: pure functions.
#pragma once

#include <cstdint>

#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::meta {

/// Sparse vectors and multivectors, datatypes, quantization, names of vectors at run time, payload
/// indexes of every type, times of creation.
inline constexpr std::uint32_t kFeatureVersionAllDataTypes = 1;
/// Copies that stood in are adopted (replication::ChangeKind::kForcePromote with `above`);
/// resharding (StartResharding), and with it conditions on the hash of an id in reads; cluster keys
/// of our own, which tell zones, drains and a pause of the autopilot (cluster/placement).
inline constexpr std::uint32_t kFeatureVersionDegradedWrites = 2;
/// Restores that are staged beside the live collections (FinishRestore).
inline constexpr std::uint32_t kFeatureVersionStagedRestore = 3;
/// Of this build.
inline constexpr std::uint32_t kCurrentFeatureVersion = kFeatureVersionStagedRestore;

/// The least level whose builds read all that is said.
[[nodiscard]] std::uint32_t required_feature_version(const model::CollectionConfig& config);
[[nodiscard]] std::uint32_t required_feature_version(const model::FieldSchema& schema);

}  // namespace qdrantd::meta
