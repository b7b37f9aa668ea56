// SPDX-License-Identifier: Apache-2.0
// Which fields have an index that says what conditions on them mean, for the reading of payloads:
// text conditions go by the words of a text index, UUIDs are compared as such however they are
// written, and of an index with `nested` one element has to lack a value for the point to lack it
// (spec data.md §4.3, §5.3, new-in-1.20.md §4, §5.1). Thread safety: values.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/json/json_path.hpp>
#include <qdrantd/text/analyzer.hpp>

namespace qdrantd::model {

struct IndexedField {
    std::shared_ptr<const text::Analyzer> analyzer;  // of a text index; else null
    /// Without it a phrase is nowhere in a field with a text index.
    bool phrases = false;
    bool uuids = false;
    /// The array whose objects have entries of their own; ends with []. Of a text index they are
    /// one document each; otherwise all strings that a point has in the field are one.
    std::optional<JsonPath> nested;
};

/// By the whole path of the field.
using IndexedFields = std::map<JsonPath, IndexedField>;

/// For readers of payloads that have the definitions of the indexes alone; null: there is nothing
/// to say. A text index whose languages are not known is none.
std::shared_ptr<const IndexedFields> indexed_fields_of(
    const std::map<JsonPath, FieldSchema>& schema);

}  // namespace qdrantd::model
