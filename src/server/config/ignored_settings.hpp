// SPDX-License-Identifier: Apache-2.0
// Settings of Qdrant that have no meaning here, and why, for those who bring a file along. Thread
// safety: pure functions.
#pragma once

#include <optional>
#include <string_view>

#include "server/config/config_tree.hpp"

namespace qdrantd {

/// Why the setting has no effect; empty where its value asks for nothing, none where nobody knows
/// it.
std::optional<std::string_view> reason_ignored(std::string_view key, const ConfigValue& value);

}  // namespace qdrantd
