// SPDX-License-Identifier: Apache-2.0
// The version numbers that the server reports.
#pragma once

#include <string>
#include <string_view>

namespace qdrantd {

/// The Qdrant release whose API this server implements. Clients compare it with their own.
inline constexpr std::string_view kApiVersion = "1.20.3";
/// The release of this program, from the top CMakeLists.txt.
inline constexpr std::string_view kProgramVersion = QD_PROGRAM_VERSION;

/// The output of --version. Tools parse the first line.
std::string version_text();

}  // namespace qdrantd
