// SPDX-License-Identifier: Apache-2.0
// The machine that this process runs on, as GET /telemetry tells of it. Thread safety: free
// functions. Errors: what the system does not tell is left out.
#pragma once

#include <string>
#include <string_view>

namespace qdrantd::rest {

/// As os-release(5) has it; empty where it is not given.
std::string os_release_value(std::string_view os_release, std::string_view name);

/// Appends `{"distribution":…}`, with the size of the disk that has `storage_path`.
void append_system_info(std::string& out, const std::string& storage_path);

}  // namespace qdrantd::rest
