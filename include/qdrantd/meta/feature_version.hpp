// SPDX-License-Identifier: Apache-2.0
// The cluster feature version limits what the metadata may contain during a rolling upgrade. A peer
// that cannot decode an entry drops out of consensus, and one that ignores new fields diverges from
// the others. Each build therefore reports the version that it supports (0 for builds that predate
// versions), and the state stores the version that all members support (RaiseFeatureVersion). A new
// cluster starts at the version of its first peer. Propose a command only once
// State::feature_version() has reached the version that the command requires.
#pragma once

#include <cstdint>

#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::meta {

/// Adds sparse vectors, multivectors, datatypes, quantization, named vectors created at run time,
/// all payload index types, and creation times.
inline constexpr std::uint32_t kFeatureVersionAllDataTypes = 1;
/// Adds the adoption of degraded primaries (kForcePromote with `epoch_floor`), resharding with its
/// id hash conditions in reads, and the cluster keys for zones, drains and pausing the autopilot.
inline constexpr std::uint32_t kFeatureVersionDegradedWrites = 2;
/// Adds restores that are staged beside the live collections (FinishRestore).
inline constexpr std::uint32_t kFeatureVersionStagedRestore = 3;
/// The version that this build supports.
inline constexpr std::uint32_t kCurrentFeatureVersion = kFeatureVersionStagedRestore;

/// Returns the lowest feature version that supports everything in the argument.
[[nodiscard]] std::uint32_t required_feature_version(const model::CollectionConfig& config);
[[nodiscard]] std::uint32_t required_feature_version(const model::FieldSchema& schema);

}  // namespace qdrantd::meta
