// SPDX-License-Identifier: Apache-2.0
// The Qdrant settings that have no effect here, each with a reason for users who bring an existing
// configuration file.
// Thread safety: pure functions.
#pragma once

#include <optional>
#include <string_view>

#include "server/config/config_tree.hpp"

namespace qdrantd {

/// Returns why the setting has no effect. The reason is empty if the value is a default that needs
/// no warning. Returns nullopt for a key that is not one of these settings.
std::optional<std::string_view> reason_ignored(std::string_view key, const ConfigValue& value);

}  // namespace qdrantd
