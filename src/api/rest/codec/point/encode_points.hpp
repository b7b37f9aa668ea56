// SPDX-License-Identifier: Apache-2.0
// Encodes the results of point requests as JSON. Payloads are copied verbatim. Move lists in: each
// point is freed after it is encoded, so that a large response is not in memory twice.
#pragma once

#include <string>
#include <vector>

#include <qdrantd/model/point/update.hpp>
#include <qdrantd/model/query/query.hpp>

#include "api/rest/codec/json.hpp"

namespace qdrantd::rest {

void append_record(JsonWriter& out, const model::Record& record);
void append_records(JsonWriter& out, std::vector<model::Record> records);
void append_scroll_page(JsonWriter& out, model::ScrollPage page);
/// Appends a bare array, as the legacy search endpoints return it.
void append_scored_points(JsonWriter& out, std::vector<model::ScoredPoint> points);
void append_update_result(JsonWriter& out, const model::UpdateResult& result);
void append_vectors(JsonWriter& out, const model::NamedVectors& vectors);

}  // namespace qdrantd::rest
