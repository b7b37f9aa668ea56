// SPDX-License-Identifier: Apache-2.0
// The names of the JSON module that the REST codecs and handlers use unqualified.
#pragma once

#include <qdrantd/model/json/json_fields.hpp>

namespace qdrantd::rest {

using model::decode_value;
using model::enum_name;
using model::EnumName;
using model::JsonParser;
using model::JsonTimestamp;
using model::JsonValue;
using model::JsonWriter;
using model::kJsonPadding;
using model::only_if;
using model::or_null;
using model::RawJson;
using model::UnknownFields;
using model::unless_empty;
using model::ValidationIssues;
using enum model::Presence;
using JsonKind = JsonValue::Kind;

}  // namespace qdrantd::rest
