// SPDX-License-Identifier: Apache-2.0
// Describes the fields whose index affects the meaning of conditions, so that payload evaluation
// agrees with the index. Text conditions use the analyzer of a text index, and a UUID index
// compares UUIDs regardless of how they are written. With a `nested` index, a point lacks a value
// if one array element does.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include <qdrantd/model/config/collection_config.hpp>
#include <qdrantd/model/json/json_path.hpp>
#include <qdrantd/text/analyzer.hpp>

namespace qdrantd::model {

struct IndexedField {
    std::shared_ptr<const text::Analyzer> analyzer;  // Null unless this is a text index.
    /// If false, phrases never match in a field with a text index.
    bool phrases = false;
    bool uuids = false;
    /// The array whose objects are indexed individually; the path ends with []. In a text index,
    /// each object is one document. Without `nested`, all strings of a point form one document.
    std::optional<JsonPath> nested;
};

/// Keyed by the full path of the field.
using IndexedFields = std::map<JsonPath, IndexedField>;

/// Derives the fields from index definitions, for callers that have no PayloadIndex. Returns null
/// if no index affects conditions. A text index with an unknown language is ignored.
std::shared_ptr<const IndexedFields> indexed_fields_of(
    const std::map<JsonPath, FieldSchema>& schema);

}  // namespace qdrantd::model
