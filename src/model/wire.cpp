// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/wire.hpp>

#include <array>

#include <fmt/core.h>

#include "model/wire_archive.hpp"

namespace qdrantd::model {

// Found by the types of their arguments, so not in an unnamed namespace.

// The fields of each struct, in the order of the wire. Another order is another version.

static auto members(Is<MatchValue> auto& v) { return std::tie(v.value); }
static auto members(Is<MatchAny> auto& v) { return std::tie(v.values); }
static auto members(Is<MatchExcept> auto& v) { return std::tie(v.values); }
static auto members(Is<MatchText> auto& v) { return std::tie(v.kind, v.text); }
static auto members(Is<Range> auto& v) { return std::tie(v.gt, v.gte, v.lt, v.lte); }
static auto members(Is<DatetimeRange> auto& v) { return std::tie(v.gt, v.gte, v.lt, v.lte); }
static auto members(Is<ValuesCount> auto& v) { return std::tie(v.gt, v.gte, v.lt, v.lte); }
static auto members(Is<FieldIsEmpty> auto& v) { return std::tie(v.wanted); }
static auto members(Is<FieldIsNull> auto& v) { return std::tie(v.wanted); }
static auto members(Is<ExactRange> auto& v) { return std::tie(v.gt, v.gte, v.lt, v.lte); }
static auto members(Is<GeoPoint> auto& v) { return std::tie(v.lon, v.lat); }
static auto members(Is<GeoRadius> auto& v) { return std::tie(v.center, v.radius); }
static auto members(Is<GeoBoundingBox> auto& v) { return std::tie(v.top_left, v.bottom_right); }
static auto members(Is<GeoPolygon> auto& v) { return std::tie(v.exterior, v.interiors); }
static auto members(Is<FieldCondition> auto& v) { return std::tie(v.key, v.clause); }
static auto members(Is<IsEmptyCondition> auto& v) { return std::tie(v.key); }
static auto members(Is<IsNullCondition> auto& v) { return std::tie(v.key); }
static auto members(Is<HasIdCondition> auto& v) { return std::tie(v.ids); }
static auto members(Is<HasVectorCondition> auto& v) { return std::tie(v.name); }
static auto members(Is<SliceCondition> auto& v) { return std::tie(v.total, v.index); }
static auto members(Is<HashArcsCondition> auto& v) { return std::tie(v.bounds); }
static auto members(Is<NestedCondition> auto& v) { return std::tie(v.key, v.filter); }
static auto members(Is<SubFilter> auto& v) { return std::tie(v.filter); }
static auto members(Is<MinShould> auto& v) { return std::tie(v.conditions, v.min_count); }
static auto members(Is<Filter> auto& v) {
    return std::tie(v.must, v.should, v.must_not, v.min_should);
}

static auto members(Is<NamedVector> auto& v) { return std::tie(v.name, v.value); }
static auto members(Is<Point> auto& v) { return std::tie(v.id, v.vectors, v.payload); }
static auto members(Is<PointVectors> auto& v) { return std::tie(v.id, v.vectors); }
static auto members(Is<UpsertPoints> auto& v) {
    return std::tie(v.points, v.update_filter, v.mode);
}
static auto members(Is<DeletePoints> auto& v) { return std::tie(v.selector); }
static auto members(Is<UpdateVectors> auto& v) { return std::tie(v.points, v.update_filter); }
static auto members(Is<DeleteVectors> auto& v) { return std::tie(v.names, v.ids, v.filter); }
static auto members(Is<SetPayload> auto& v) { return std::tie(v.payload, v.selector, v.key); }
static auto members(Is<OverwritePayload> auto& v) { return std::tie(v.payload, v.selector); }
static auto members(Is<DeletePayload> auto& v) { return std::tie(v.keys, v.selector); }
static auto members(Is<ClearPayload> auto& v) { return std::tie(v.selector); }
static auto members(Is<UpdateResult> auto& v) { return std::tie(v.operation_id, v.status); }

static auto members(Is<VectorSelector> auto& v) { return std::tie(v.kind, v.names); }
static auto members(Is<PayloadSelector> auto& v) { return std::tie(v.kind, v.paths); }
static auto members(Is<Record> auto& v) {
    return std::tie(v.id, v.payload_json, v.vectors, v.order_value);
}
static auto members(Is<ScoredPoint> auto& v) {
    return std::tie(v.id, v.version, v.score, v.payload_json, v.vectors, v.order_value);
}
static auto members(Is<SearchParams> auto& v) {
    return std::tie(v.hnsw_ef, v.exact, v.indexed_only, v.oversampling);
}
static auto members(Is<NearestQuery> auto& v) { return std::tie(v.target); }
static auto members(Is<OrderBy> auto& v) { return std::tie(v.key, v.descending, v.start_from); }
static auto members(Is<VectorPair> auto& v) { return std::tie(v.positive, v.negative); }
static auto members(Is<ExampleScore> auto& v) { return std::tie(v.positive, v.negative, v.sum); }
static auto members(Is<ContextScore> auto& v) { return std::tie(v.target, v.pairs); }
static auto members(Is<FeedbackScore::Item> auto& v) { return std::tie(v.example, v.score); }
static auto members(Is<FeedbackScore> auto& v) {
    return std::tie(v.target, v.items, v.a, v.b, v.c);
}
static auto members(Is<TextScore> auto& v) { return std::tie(v.text, v.k, v.b); }
static auto members(Is<SampleOrder> auto& v) { return std::tie(v.seed); }
static auto members(Is<QueryRequest> auto& v) {
    return std::tie(v.nearest, v.using_vector, v.filter, v.params, v.score_threshold, v.limit,
                    v.offset, v.with_payload, v.with_vector);
}
/// Fields that the first release lacks. They follow the message where one of them says something,
/// so that peers of that release understand whatever they can do.
static auto later_members(Is<QueryRequest> auto& v) {
    return std::tie(v.params.ignore_quantization, v.params.rescore, v.params.idf_corpus, v.ranking);
}
static bool says_more(const QueryRequest& v) {
    return v.params.ignore_quantization || v.params.rescore || v.params.idf_corpus ||
           v.ranking.index() != 0 || v.statistics;
}
static auto members(Is<TermStatistics::Frequency> auto& v) { return std::tie(v.term, v.documents); }
static auto members(Is<TermStatistics> auto& v) {
    return std::tie(v.documents, v.total_length, v.frequencies);
}
static auto members(Is<ScrollRequest> auto& v) {
    return std::tie(v.offset, v.limit, v.limit_given, v.filter, v.with_payload, v.with_vector,
                    v.order_by);
}
static auto members(Is<ScrollPage> auto& v) { return std::tie(v.points, v.next_offset); }
static auto members(Is<CountRequest> auto& v) { return std::tie(v.filter, v.exact); }
static auto members(Is<FacetRequest> auto& v) {
    return std::tie(v.key, v.limit, v.filter, v.exact);
}
static auto members(Is<FacetHit> auto& v) { return std::tie(v.value, v.count); }
static auto members(Is<RetrieveRequest> auto& v) {
    return std::tie(v.ids, v.with_payload, v.with_vector);
}
static auto members(Is<StoredSizes> auto& v) {
    return std::tie(v.points, v.vector_bytes, v.payload_bytes);
}

// What the core relies on beyond the types.

static bool is_sound(const HasIdCondition& v) {
    return std::adjacent_find(v.ids.begin(), v.ids.end(), std::greater_equal<>()) == v.ids.end();
}
static bool is_sound(const SliceCondition& v) { return v.total > 0; }
static bool is_sound(const HashArcsCondition& v) {
    return std::adjacent_find(v.bounds.begin(), v.bounds.end(), std::greater_equal<>()) ==
           v.bounds.end();
}
static bool is_sound(const MinShould& v) { return v.min_count > 0; }
static bool is_sound(const NestedCondition& v) {
    const auto& steps = v.key.steps();  // none where the path was not read
    return !steps.empty() && std::holds_alternative<JsonPath::AllElements>(steps.back());
}

static constexpr auto last_of(MatchText::Kind /*kind*/) { return MatchText::Kind::kSubstring; }
static constexpr auto last_of(UpdateMode /*mode*/) { return UpdateMode::kUpdateOnly; }
static constexpr auto last_of(UpdateStatus /*status*/) { return UpdateStatus::kWaitTimeout; }
static constexpr auto last_of(VectorSelector::Kind /*kind*/) {
    return VectorSelector::Kind::kNames;
}
static constexpr auto last_of(PayloadSelector::Kind /*kind*/) {
    return PayloadSelector::Kind::kExclude;
}

namespace {

constexpr std::uint8_t kVersion = 1;

// On the wire: do not renumber.
constexpr std::uint8_t number_of(const UpdateOperation* /*type*/) { return 1; }
constexpr std::uint8_t number_of(const QueryRequest* /*type*/) { return 2; }
constexpr std::uint8_t number_of(const RetrieveRequest* /*type*/) { return 3; }
constexpr std::uint8_t number_of(const ScrollRequest* /*type*/) { return 4; }
constexpr std::uint8_t number_of(const CountRequest* /*type*/) { return 5; }
constexpr std::uint8_t number_of(const UpdateResult* /*type*/) { return 6; }
constexpr std::uint8_t number_of(const StoredSizes* /*type*/) { return 7; }
constexpr std::uint8_t number_of(const ScrollPage* /*type*/) { return 8; }
constexpr std::uint8_t number_of(const std::vector<ScoredPoint>* /*type*/) { return 9; }
constexpr std::uint8_t number_of(const std::vector<Record>* /*type*/) { return 10; }
constexpr std::uint8_t number_of(const FacetRequest* /*type*/) { return 11; }
constexpr std::uint8_t number_of(const std::vector<FacetHit>* /*type*/) { return 12; }
constexpr std::uint8_t number_of(const TermStatistics* /*type*/) { return 13; }

}  // namespace

template <typename T>
void append_wire(const T& value, std::string& out) {
    ByteWriter head(out);
    head.u8(kVersion);
    head.u8(number_of(&value));
    WireWriter writer(out);
    writer.put(value);
    if constexpr (requires { later_members(value); }) {
        if (!says_more(value)) return;
        std::apply([&](const auto&... fields) { (writer.put(fields), ...); }, later_members(value));
        // Statistics come last and have no presence flag, so that older peers can read the rest.
        if (value.statistics) writer.put(*value.statistics);
    }
}

template <typename T>
Result<T> read_wire(std::string_view bytes) {
    ByteReader head(bytes);
    const auto version = head.u8();
    const auto number = head.u8();
    if (!head.ok()) return Error{ErrorCode::kFormat, "a message of another peer is cut"};
    if (version != kVersion) {
        return Error{ErrorCode::kFormat,
                     fmt::format("a message of another peer has version {}", version)};
    }
    if (number != number_of(static_cast<const T*>(nullptr))) {
        return Error{ErrorCode::kFormat,
                     fmt::format("a message of another peer holds something else ({})", number)};
    }
    T value;
    WireReader in(bytes.substr(2));
    in.take(value);
    if constexpr (requires { later_members(value); }) {
        if (in.ok() && !in.at_end())
            std::apply([&](auto&... fields) { (in.take(fields), ...); }, later_members(value));
        if (in.ok() && !in.at_end()) in.take(value.statistics.emplace());
    }
    if (!in.ok() || !in.at_end())
        return Error{ErrorCode::kFormat, "a message of another peer is damaged"};
    return value;
}

template void append_wire(const UpdateOperation&, std::string&);
template void append_wire(const QueryRequest&, std::string&);
template void append_wire(const RetrieveRequest&, std::string&);
template void append_wire(const ScrollRequest&, std::string&);
template void append_wire(const CountRequest&, std::string&);
template void append_wire(const UpdateResult&, std::string&);
template void append_wire(const StoredSizes&, std::string&);
template void append_wire(const ScrollPage&, std::string&);
template void append_wire(const std::vector<ScoredPoint>&, std::string&);
template void append_wire(const std::vector<Record>&, std::string&);
template void append_wire(const TermStatistics&, std::string&);
template void append_wire(const FacetRequest&, std::string&);
template void append_wire(const std::vector<FacetHit>&, std::string&);

template Result<UpdateOperation> read_wire(std::string_view);
template Result<QueryRequest> read_wire(std::string_view);
template Result<RetrieveRequest> read_wire(std::string_view);
template Result<ScrollRequest> read_wire(std::string_view);
template Result<CountRequest> read_wire(std::string_view);
template Result<UpdateResult> read_wire(std::string_view);
template Result<StoredSizes> read_wire(std::string_view);
template Result<ScrollPage> read_wire(std::string_view);
template Result<std::vector<ScoredPoint>> read_wire(std::string_view);
template Result<std::vector<Record>> read_wire(std::string_view);
template Result<TermStatistics> read_wire(std::string_view);
template Result<FacetRequest> read_wire(std::string_view);
template Result<std::vector<FacetHit>> read_wire(std::string_view);

}  // namespace qdrantd::model
