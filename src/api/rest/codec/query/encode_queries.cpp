// SPDX-License-Identifier: Apache-2.0
#include "api/rest/codec/query/encode_queries.hpp"

#include "api/rest/codec/point/encode_points.hpp"

namespace qdrantd::rest {

void append_groups(JsonWriter& out, std::vector<model::PointGroup> groups) {
    out.begin_list_object("groups");
    for (auto& group : groups) {
        out.begin_object();
        append_scored_points(out.key("hits"), std::move(group.hits));
        out.member("id", group.id);
        if (group.lookup) append_record(out.key("lookup"), *group.lookup);
        group.lookup.reset();
        out.end_object();
    }
    out.end_list_object();
}

void append_matrix_pairs(JsonWriter& out, const model::DistanceMatrix& matrix) {
    out.begin_list_object("pairs");
    for (const auto& cell : matrix.cells)
        out.value(
            {{"a", matrix.ids[cell.row]}, {"b", matrix.ids[cell.column]}, {"score", cell.score}});
    out.end_list_object();
}

void append_matrix_offsets(JsonWriter& out, const model::DistanceMatrix& matrix) {
    using Cell = model::DistanceMatrix::Cell;
    const auto append_column = [&](std::string_view name, auto Cell::*column) {
        out.key(name).begin_array();
        for (const auto& cell : matrix.cells)
            out.value(cell.*column);
        out.end_array();
    };
    out.begin_object();
    append_column("offsets_row", &Cell::row);
    append_column("offsets_col", &Cell::column);
    append_column("scores", &Cell::score);
    out.key("ids").array(matrix.ids);
    out.end_object();
}

void append_facet_hits(JsonWriter& out, const std::vector<model::FacetHit>& hits) {
    out.begin_list_object("hits");
    for (const auto& hit : hits)
        out.value({{"value", hit.value}, {"count", hit.count}});
    out.end_list_object();
}

}  // namespace qdrantd::rest
