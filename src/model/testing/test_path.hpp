// SPDX-License-Identifier: Apache-2.0
// A shorthand for the JSON paths in the tests of this module.
#pragma once

#include <string_view>

#include <qdrantd/model/json/json_path.hpp>

namespace qdrantd::model {

/// REQUIRES: `text` is a valid path.
inline JsonPath path(std::string_view text) { return JsonPath::parse(text).value(); }

}  // namespace qdrantd::model
