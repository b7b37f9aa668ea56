// SPDX-License-Identifier: Apache-2.0
// Describes the host for GET /telemetry.
// Errors: none; information that the system does not provide is omitted.
#pragma once

#include <string>
#include <string_view>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

/// Returns the value of a variable in os-release(5) text, or an empty string if it is not set.
std::string os_release_value(std::string_view os_release, std::string_view name);

/// Appends `{"distribution":…}`, including the size of the disk that holds `storage_path`.
void append_system_info(JsonWriter& out, const std::string& storage_path);

}  // namespace qdrantd::rest
