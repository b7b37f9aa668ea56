// SPDX-License-Identifier: Apache-2.0
// Reads an API key from a file or the environment. Keys are never passed as arguments, because
// other users of the machine can see those.
// Thread safety: reads the environment.
// Errors: those of InputFile.
#pragma once

#include <initializer_list>
#include <string>

#include <qdrantd/base/result.hpp>

namespace qdrantd::cli {

/// Reads `file` if it is given, else the first variable that is set. Returns "" without a key.
Result<std::string> read_api_key(const std::string& file,
                                 std::initializer_list<const char*> variables);

}  // namespace qdrantd::cli
