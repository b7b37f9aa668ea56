// SPDX-License-Identifier: Apache-2.0
// Keys stand in files and variables, and not among the arguments, which other users of a machine
// can see. Thread safety: reads the environment. Errors: of the file.
#pragma once

#include <initializer_list>
#include <string>

#include <qdrantd/base/result.hpp>

namespace qdrantd::cli {

/// Of the file where one is named, else of the first variable that is set; empty: there is none.
Result<std::string> read_api_key(const std::string& file,
                                 std::initializer_list<const char*> variables);

}  // namespace qdrantd::cli
