// SPDX-License-Identifier: Apache-2.0
// The spelling of stored configurations. Peers compare a hash of these texts, so every version must
// write the same bytes. The first release wrote them with nlohmann::json, whose floats are not
// always the shortest (Grisu2), so floats and user-defined objects still pass through that library.
#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

namespace qdrantd::model {

using Json = nlohmann::ordered_json;

inline std::string stored_number(double number) { return Json(number).dump(); }

/// Returns the stored spelling of a JSON text. REQUIRES: the text is valid.
inline std::string stored_text(std::string_view json) { return Json::parse(json).dump(); }

}  // namespace qdrantd::model
