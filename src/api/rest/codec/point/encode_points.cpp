// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/point/encode_points.hpp"

namespace qdrantd::rest {

namespace {

void append_vector(JsonWriter& out, const model::VectorValue& vector) {
    if (const auto* dense = std::get_if<model::DenseVector>(&vector)) {
        out.floats(*dense);
    } else if (const auto* sparse = std::get_if<model::SparseVector>(&vector)) {
        out.begin_object();
        out.key("indices").array(sparse->indices);
        out.key("values").floats(sparse->values);
        out.end_object();
    } else if (const auto* multi = std::get_if<model::MultiVector>(&vector)) {
        out.begin_array();
        for (std::size_t at = 0; multi->dimension > 0 && at < multi->values.size();
             at += multi->dimension)
            out.floats({multi->values.data() + at, multi->dimension});
        out.end_array();
    } else {
        out.value(nullptr);  // Stored points never contain a pending vector.
    }
}

/// Appends the fields that records and scored points share, and closes the object. The keys are
/// written as plain text, because this runs for every point of a response.
template <typename Point>
void end_point(JsonWriter& out, const Point& point) {
    if (point.payload_json) {
        out.text(R"(,"payload":)");
        out.text(*point.payload_json);
    }
    if (point.vectors) {
        out.text(R"(,"vector":)");
        append_vectors(out, *point.vectors);
    }
    if (point.shard_key) out.member("shard_key", *point.shard_key);
    if (point.order_value) out.member("order_value", *point.order_value);
    out.end_object();
}

void begin_point(JsonWriter& out, const model::PointId& id) {
    out.separate();
    out.text(R"({"id":)");
    out.value(id);
}

template <typename Point>
void free_content(Point& point) {
    point.payload_json.reset();
    point.vectors.reset();
}

}  // namespace

void append_vectors(JsonWriter& out, const model::NamedVectors& vectors) {
    if (vectors.size() == 1 && vectors.front().name.empty())
        return append_vector(out, vectors.front().value);
    out.begin_object();
    for (const auto& vector : vectors)
        append_vector(out.key(vector.name), vector.value);
    out.end_object();
}

void append_record(JsonWriter& out, const model::Record& record) {
    begin_point(out, record.id);
    end_point(out, record);
}

void append_records(JsonWriter& out, std::vector<model::Record> records) {
    out.begin_array();
    for (auto& record : records) {
        append_record(out, record);
        free_content(record);
    }
    out.end_array();
}

void append_scroll_page(JsonWriter& out, model::ScrollPage page) {
    out.begin_object();
    append_records(out.key("points"), std::move(page.points));
    out.member("next_page_offset", or_null(page.next_offset));
    out.end_object();
}

void append_scored_points(JsonWriter& out, std::vector<model::ScoredPoint> points) {
    out.begin_array();
    for (auto& point : points) {
        begin_point(out, point.id);
        out.text(R"(,"version":)");
        out.integer(point.version);
        out.text(R"(,"score":)");
        out.value(point.score);
        end_point(out, point);
        free_content(point);
    }
    out.end_array();
}

void append_update_result(JsonWriter& out, const model::UpdateResult& result) {
    using enum model::UpdateStatus;
    static constexpr EnumName kNames[]{
        {"acknowledged", kAcknowledged}, {"completed", kCompleted}, {"wait_timeout", kWaitTimeout}};
    out.value(
        {{"operation_id", result.operation_id}, {"status", enum_name(kNames, result.status)}});
}

}  // namespace qdrantd::rest
