// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/report/request_json.hpp>

#include <algorithm>

#include "model/json/stored_json.hpp"

namespace qdrantd::model {

namespace {

/// No valid filter is deeper. The limit only guards the recursion.
constexpr std::size_t kFilterDepthMax = 64;

Json id_json(const PointId& id) { return id.is_uuid() ? Json(id.to_string()) : Json(id.number()); }

template <typename List, typename ToJson>
Json truncated_list(const List& list, ToJson to_json) {
    auto out = Json::array();
    const auto count = std::min<std::size_t>(list.size(), kListElementsMax);
    for (std::size_t i = 0; i < count; ++i)
        out.push_back(to_json(list[i]));
    return out;
}

template <typename List>
Json truncated_list(const List& list) {
    return truncated_list(list, [](const auto& value) { return Json(value); });
}

Json bounds_json(const auto& range) {
    Json out = Json::object();
    const auto add = [&out](const char* name, const auto& bound) {
        if (!bound) return;
        if constexpr (requires { std::variant_size<std::decay_t<decltype(*bound)>>::value; }) {
            std::visit([&](const auto& number) { out[name] = number; }, *bound);
        } else {
            out[name] = *bound;
        }
    };
    add("gt", range.gt);
    add("gte", range.gte);
    add("lt", range.lt);
    add("lte", range.lte);
    return out;
}

Json geo_point_json(const GeoPoint& point) { return {{"lon", point.lon}, {"lat", point.lat}}; }

struct ClauseJson {
    Json operator()(const Match& match) const {
        return {{"match", std::visit([this](const auto& m) { return matched(m); }, match)}};
    }
    Json operator()(const Range& range) const { return {{"range", bounds_json(range)}}; }
    Json operator()(const ExactRange& range) const { return {{"range", bounds_json(range)}}; }
    /// The bounds are shown in microseconds since the epoch, as they are compared.
    Json operator()(const DatetimeRange& range) const {
        return {{"datetime_range", bounds_json(range)}};
    }
    Json operator()(const ValuesCount& count) const {
        return {{"values_count", bounds_json(count)}};
    }
    Json operator()(const FieldIsEmpty& empty) const { return {{"is_empty", empty.expected}}; }
    Json operator()(const FieldIsNull& null) const { return {{"is_null", null.expected}}; }
    Json operator()(const GeoRadius& circle) const {
        return {
            {"geo_radius", {{"center", geo_point_json(circle.center)}, {"radius", circle.radius}}}};
    }
    Json operator()(const GeoBoundingBox& box) const {
        return {{"geo_bounding_box",
                 {{"top_left", geo_point_json(box.top_left)},
                  {"bottom_right", geo_point_json(box.bottom_right)}}}};
    }
    Json operator()(const GeoPolygon& polygon) const {
        return {{"geo_polygon",
                 {{"exterior", {{"points", truncated_list(polygon.exterior, geo_point_json)}}}}}};
    }

  private:
    [[nodiscard]] Json matched(const MatchValue& match) const {
        return {{"value", std::visit([](const auto& value) { return Json(value); }, match.value)}};
    }
    [[nodiscard]] Json matched(const MatchAny& match) const {
        return {{"any",
                 std::visit([](const auto& list) { return truncated_list(list); }, match.values)}};
    }
    [[nodiscard]] Json matched(const MatchExcept& match) const {
        return {{"except",
                 std::visit([](const auto& list) { return truncated_list(list); }, match.values)}};
    }
    [[nodiscard]] Json matched(const MatchText& match) const {
        switch (match.kind) {
            case MatchText::Kind::kText:
                break;
            case MatchText::Kind::kTextAny:
                return {{"text_any", match.text}};
            case MatchText::Kind::kPhrase:
                return {{"phrase", match.text}};
            case MatchText::Kind::kPrefix:
                return {{"prefix", match.text}};
            case MatchText::Kind::kSubstring:
                return {{"substring", match.text}};
        }
        return {{"text", match.text}};
    }
};

Json filter_json(const Filter& filter, std::size_t depth);

struct ConditionJson {
    std::size_t depth;

    Json operator()(const FieldCondition& field) const {
        auto out = std::visit(ClauseJson{}, field.clause);
        out["key"] = field.key.to_string();
        return out;
    }
    Json operator()(const IsEmptyCondition& empty) const {
        return {{"is_empty", {{"key", empty.key.to_string()}}}};
    }
    Json operator()(const IsNullCondition& null) const {
        return {{"is_null", {{"key", null.key.to_string()}}}};
    }
    Json operator()(const HasIdCondition& ids) const {
        return {{"has_id", truncated_list(ids.ids, id_json)}};
    }
    Json operator()(const HasVectorCondition& vector) const {
        return {{"has_vector", vector.name}};
    }
    Json operator()(const SliceCondition& slice) const {
        return {{"slice", {{"total", slice.total}, {"index", slice.index}}}};
    }
    Json operator()(const HashRangesCondition& /*ranges*/) const {
        return {{"shard_part", true}};  // The server adds this condition during resharding.
    }
    Json operator()(const NestedCondition& nested) const {
        return {
            {"nested",
             {{"key", nested.key.to_string()}, {"filter", filter_json(*nested.filter, depth)}}}};
    }
    Json operator()(const SubFilter& sub) const { return filter_json(*sub.filter, depth); }
};

Json filter_json(const Filter& filter, std::size_t depth) {
    Json out = Json::object();
    if (depth == 0) return out;
    const auto conditions = [&](const std::vector<Condition>& all) {
        return truncated_list(all, [&](const Condition& condition) {
            return std::visit(ConditionJson{depth - 1}, condition);
        });
    };
    if (!filter.must.empty()) out["must"] = conditions(filter.must);
    if (!filter.should.empty()) out["should"] = conditions(filter.should);
    if (!filter.must_not.empty()) out["must_not"] = conditions(filter.must_not);
    if (filter.min_should) {
        out["min_should"] = {{"conditions", conditions(filter.min_should->conditions)},
                             {"min_count", filter.min_should->min_count}};
    }
    return out;
}

void add_filter(const std::optional<Filter>& filter, Json& out) {
    if (filter && !filter->empty()) out["filter"] = filter_json(*filter, kFilterDepthMax);
}

struct VectorJson {
    Json operator()(const DenseVector& vector) const { return truncated_list(vector); }
    Json operator()(const SparseVector& vector) const {
        return {{"indices", truncated_list(vector.indices)},
                {"values", truncated_list(vector.values)}};
    }
    Json operator()(const MultiVector& vector) const {
        return {{"dimension", vector.dimension}, {"values", truncated_list(vector.values)}};
    }
    Json operator()(const PendingVector& pending) const { return {{"model", pending->model}}; }
};

struct RankingJson {
    Json operator()(const std::monostate& /*by id*/) const { return nullptr; }
    Json operator()(const ExampleScore& examples) const {
        const auto list = [](const std::vector<VectorValue>& values) {
            return truncated_list(
                values, [](const auto& example) { return std::visit(VectorJson{}, example); });
        };
        return {{"recommend",
                 {{"positive", list(examples.positive)}, {"negative", list(examples.negative)}}}};
    }
    Json operator()(const ContextScore& context) const {
        return {{context.target ? "discover" : "context", {{"pairs", context.pairs.size()}}}};
    }
    Json operator()(const FeedbackScore& feedback) const {
        return {{"relevance_feedback", {{"items", feedback.items.size()}}}};
    }
    Json operator()(const TextScore& text) const { return {{"text", text.text}}; }
    Json operator()(const OrderBy& order) const {
        return {
            {"order_by",
             {{"key", order.key.to_string()}, {"direction", order.descending ? "desc" : "asc"}}}};
    }
    Json operator()(const SampleOrder& /*sample*/) const { return {{"sample", "random"}}; }
};

void add_selectors(const PayloadSelector& payload, const VectorSelector& vectors, Json& out) {
    out["with_payload"] = payload.kind != PayloadSelector::Kind::kNone;
    out["with_vector"] = vectors.kind != VectorSelector::Kind::kNone;
}

/// Replaces invalid UTF-8 instead of throwing.
std::string dump_lenient(const Json& json) {
    return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

}  // namespace

std::string request_json(const QueryRequest& request) {
    Json out = Json::object();
    if (request.nearest) {
        const auto* vector = std::get_if<VectorValue>(&request.nearest->target);
        out["query"] = vector != nullptr ? std::visit(VectorJson{}, *vector)
                                         : id_json(std::get<PointId>(request.nearest->target));
    } else if (auto ranking = std::visit(RankingJson{}, request.ranking); !ranking.is_null()) {
        out["query"] = std::move(ranking);
    }
    if (!request.using_vector.empty()) out["using"] = request.using_vector;
    add_filter(request.filter, out);
    if (request.params.hnsw_ef) out["params"]["hnsw_ef"] = *request.params.hnsw_ef;
    if (request.params.exact) out["params"]["exact"] = true;
    if (request.score_threshold) out["score_threshold"] = *request.score_threshold;
    out["limit"] = request.limit;
    if (request.offset > 0) out["offset"] = request.offset;
    add_selectors(request.with_payload, request.with_vector, out);
    return dump_lenient(out);
}

std::string request_json(const ScrollRequest& request) {
    Json out = Json::object();
    if (request.offset) out["offset"] = id_json(*request.offset);
    out["limit"] = request.limit;
    add_filter(request.filter, out);
    if (request.order_by) out.update(RankingJson{}(*request.order_by));
    add_selectors(request.with_payload, request.with_vector, out);
    return dump_lenient(out);
}

std::string request_json(const CountRequest& request) {
    Json out = Json::object();
    add_filter(request.filter, out);
    out["exact"] = request.exact;
    return dump_lenient(out);
}

std::string request_json(const FacetRequest& request) {
    Json out = {{"key", request.key.to_string()}, {"limit", request.limit}};
    add_filter(request.filter, out);
    out["exact"] = request.exact;
    return dump_lenient(out);
}

std::string request_json(const RetrieveRequest& request) {
    Json out = {{"ids", truncated_list(request.ids, id_json)}};
    add_selectors(request.with_payload, request.with_vector, out);
    return dump_lenient(out);
}

}  // namespace qdrantd::model
