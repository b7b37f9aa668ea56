// SPDX-License-Identifier: Apache-2.0
// Separates the settings of a collection that take effect from those that are only accepted, so
// that no response suggests a limit or a tuning that does not apply.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::model {

/// Returns the JSON object of a `strict_mode_config` without the keys that are not enforced. Values
/// are not validated, and a text that is not a JSON object is returned unchanged.
[[nodiscard]] std::string strip_unknown_limits(std::string_view strict_mode_json);

/// Returns whether the settings ask for the disk-resident index instead of HNSW: the dense vector
/// and its effective `hnsw_config` both have `memory: cold`, and the index supports the vector.
[[nodiscard]] bool selects_disk_index(const CollectionConfig& config, const std::string& vector);

/// Returns the paths, as in `config` of a collection's info, of Qdrant's settings that differ from
/// their defaults but have no effect here. They stay in `config`, because clients expect them.
[[nodiscard]] std::vector<std::string> ignored_settings(const CollectionConfig& config);

}  // namespace qdrantd::model
