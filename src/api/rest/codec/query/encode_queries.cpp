// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/query/encode_queries.hpp"

#include "api/rest/codec/point/encode_points.hpp"
#include "api/rest/json/json_text.hpp"

namespace qdrantd::rest {

namespace {

struct AppendScalar {
    std::string& out;

    void operator()(const std::string& text) const { append_json_string(out, text); }
    void operator()(bool flag) const { out += flag ? "true" : "false"; }
    void operator()(std::int64_t number) const { append_int(out, number); }
    void operator()(std::uint64_t number) const { append_int(out, number); }
};

/// Appends an array whose elements `append` writes.
template <typename Items, typename Append>
void append_each(std::string& out, Items& items, Append&& append) {
    out.push_back('[');
    bool first = true;
    for (auto& item : items) {
        if (!first) out.push_back(',');
        first = false;
        append(item);
    }
    out.push_back(']');
}

}  // namespace

void append_groups(std::string& out, std::vector<model::PointGroup> groups) {
    out += R"({"groups":)";
    append_each(out, groups, [&](model::PointGroup& group) {
        out += R"({"hits":)";
        append_scored_points(out, std::move(group.hits));
        out += R"(,"id":)";
        std::visit(AppendScalar{out}, group.id);
        if (group.lookup) {
            out += R"(,"lookup":)";
            append_record(out, *group.lookup);
            group.lookup.reset();
        }
        out.push_back('}');
    });
    out.push_back('}');
}

void append_matrix_pairs(std::string& out, const model::DistanceMatrix& matrix) {
    out += R"({"pairs":)";
    append_each(out, matrix.cells, [&](const model::DistanceMatrix::Cell& cell) {
        out += R"({"a":)";
        matrix.ids[cell.row].append_json(out);
        out += R"(,"b":)";
        matrix.ids[cell.column].append_json(out);
        out += R"(,"score":)";
        append_f32(out, cell.score);
        out.push_back('}');
    });
    out.push_back('}');
}

void append_matrix_offsets(std::string& out, const model::DistanceMatrix& matrix) {
    using Cell = model::DistanceMatrix::Cell;
    out += R"({"offsets_row":)";
    append_each(out, matrix.cells,
                [&](const Cell& cell) { append_int(out, std::uint64_t{cell.row}); });
    out += R"(,"offsets_col":)";
    append_each(out, matrix.cells,
                [&](const Cell& cell) { append_int(out, std::uint64_t{cell.column}); });
    out += R"(,"scores":)";
    append_each(out, matrix.cells, [&](const Cell& cell) { append_f32(out, cell.score); });
    out += R"(,"ids":)";
    append_each(out, matrix.ids, [&](const model::PointId& id) { id.append_json(out); });
    out.push_back('}');
}

void append_facet_hits(std::string& out, const std::vector<model::FacetHit>& hits) {
    out += R"({"hits":)";
    append_each(out, hits, [&](const model::FacetHit& hit) {
        out += R"({"value":)";
        std::visit(AppendScalar{out}, hit.value);
        out += R"(,"count":)";
        append_int(out, hit.count);
        out.push_back('}');
    });
    out.push_back('}');
}

}  // namespace qdrantd::rest
