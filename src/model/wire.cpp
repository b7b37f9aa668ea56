// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/wire.hpp>

#include <array>

#include <fmt/core.h>

#include "model/wire_archive.hpp"

namespace qdrantd::model {

// These overloads are found by argument-dependent lookup, so they cannot be in an unnamed
// namespace.

// Each overload lists the fields of a struct in wire order. Changing the order needs a new version.

static auto members(MaybeConst<MatchValue> auto& v) { return std::tie(v.value); }
static auto members(MaybeConst<MatchAny> auto& v) { return std::tie(v.values); }
static auto members(MaybeConst<MatchExcept> auto& v) { return std::tie(v.values); }
static auto members(MaybeConst<MatchText> auto& v) { return std::tie(v.kind, v.text); }
static auto members(MaybeConst<Range> auto& v) { return std::tie(v.gt, v.gte, v.lt, v.lte); }
static auto members(MaybeConst<DatetimeRange> auto& v) {
    return std::tie(v.gt, v.gte, v.lt, v.lte);
}
static auto members(MaybeConst<ValuesCount> auto& v) { return std::tie(v.gt, v.gte, v.lt, v.lte); }
static auto members(MaybeConst<FieldIsEmpty> auto& v) { return std::tie(v.wanted); }
static auto members(MaybeConst<FieldIsNull> auto& v) { return std::tie(v.wanted); }
static auto members(MaybeConst<ExactRange> auto& v) { return std::tie(v.gt, v.gte, v.lt, v.lte); }
static auto members(MaybeConst<GeoPoint> auto& v) { return std::tie(v.lon, v.lat); }
static auto members(MaybeConst<GeoRadius> auto& v) { return std::tie(v.center, v.radius); }
static auto members(MaybeConst<GeoBoundingBox> auto& v) {
    return std::tie(v.top_left, v.bottom_right);
}
static auto members(MaybeConst<GeoPolygon> auto& v) { return std::tie(v.exterior, v.interiors); }
static auto members(MaybeConst<FieldCondition> auto& v) { return std::tie(v.key, v.clause); }
static auto members(MaybeConst<IsEmptyCondition> auto& v) { return std::tie(v.key); }
static auto members(MaybeConst<IsNullCondition> auto& v) { return std::tie(v.key); }
static auto members(MaybeConst<HasIdCondition> auto& v) { return std::tie(v.ids); }
static auto members(MaybeConst<HasVectorCondition> auto& v) { return std::tie(v.name); }
static auto members(MaybeConst<SliceCondition> auto& v) { return std::tie(v.total, v.index); }
static auto members(MaybeConst<HashRangesCondition> auto& v) { return std::tie(v.bounds); }
static auto members(MaybeConst<NestedCondition> auto& v) { return std::tie(v.key, v.filter); }
static auto members(MaybeConst<SubFilter> auto& v) { return std::tie(v.filter); }
static auto members(MaybeConst<MinShould> auto& v) { return std::tie(v.conditions, v.min_count); }
static auto members(MaybeConst<Filter> auto& v) {
    return std::tie(v.must, v.should, v.must_not, v.min_should);
}

static auto members(MaybeConst<NamedVector> auto& v) { return std::tie(v.name, v.value); }
static auto members(MaybeConst<Point> auto& v) { return std::tie(v.id, v.vectors, v.payload); }
static auto members(MaybeConst<PointVectors> auto& v) { return std::tie(v.id, v.vectors); }
static auto members(MaybeConst<UpsertPoints> auto& v) {
    return std::tie(v.points, v.update_filter, v.mode);
}
static auto members(MaybeConst<DeletePoints> auto& v) { return std::tie(v.selector); }
static auto members(MaybeConst<UpdateVectors> auto& v) {
    return std::tie(v.points, v.update_filter);
}
static auto members(MaybeConst<DeleteVectors> auto& v) {
    return std::tie(v.names, v.ids, v.filter);
}
static auto members(MaybeConst<SetPayload> auto& v) {
    return std::tie(v.payload, v.selector, v.key);
}
static auto members(MaybeConst<OverwritePayload> auto& v) {
    return std::tie(v.payload, v.selector);
}
static auto members(MaybeConst<DeletePayload> auto& v) { return std::tie(v.keys, v.selector); }
static auto members(MaybeConst<ClearPayload> auto& v) { return std::tie(v.selector); }
static auto members(MaybeConst<UpdateResult> auto& v) { return std::tie(v.operation_id, v.status); }

static auto members(MaybeConst<VectorSelector> auto& v) { return std::tie(v.kind, v.names); }
static auto members(MaybeConst<PayloadSelector> auto& v) { return std::tie(v.kind, v.paths); }
static auto members(MaybeConst<Record> auto& v) {
    return std::tie(v.id, v.payload_json, v.vectors, v.order_value);
}
static auto members(MaybeConst<ScoredPoint> auto& v) {
    return std::tie(v.id, v.version, v.score, v.payload_json, v.vectors, v.order_value);
}
static auto members(MaybeConst<SearchParams> auto& v) {
    return std::tie(v.hnsw_ef, v.exact, v.indexed_only, v.oversampling);
}
static auto members(MaybeConst<NearestQuery> auto& v) { return std::tie(v.target); }
static auto members(MaybeConst<OrderBy> auto& v) {
    return std::tie(v.key, v.descending, v.start_from);
}
static auto members(MaybeConst<VectorPair> auto& v) { return std::tie(v.positive, v.negative); }
static auto members(MaybeConst<ExampleScore> auto& v) {
    return std::tie(v.positive, v.negative, v.sum);
}
static auto members(MaybeConst<ContextScore> auto& v) { return std::tie(v.target, v.pairs); }
static auto members(MaybeConst<FeedbackScore::Item> auto& v) {
    return std::tie(v.example, v.score);
}
static auto members(MaybeConst<FeedbackScore> auto& v) {
    return std::tie(v.target, v.items, v.a, v.b, v.c);
}
static auto members(MaybeConst<TextScore> auto& v) { return std::tie(v.text, v.k, v.b); }
static auto members(MaybeConst<SampleOrder> auto& v) { return std::tie(v.seed); }
static auto members(MaybeConst<QueryRequest> auto& v) {
    return std::tie(v.nearest, v.using_vector, v.filter, v.params, v.score_threshold, v.limit,
                    v.offset, v.with_payload, v.with_vector);
}
/// The fields that the first release lacks. They are appended only if one of them is set, so that
/// peers of that release understand every request that they can execute.
static auto extension_members(MaybeConst<QueryRequest> auto& v) {
    return std::tie(v.params.ignore_quantization, v.params.rescore, v.params.idf_corpus, v.ranking);
}
static bool has_extensions(const QueryRequest& v) {
    return v.params.ignore_quantization || v.params.rescore || v.params.idf_corpus ||
           v.ranking.index() != 0 || v.statistics;
}
static auto members(MaybeConst<TermStatistics::Frequency> auto& v) {
    return std::tie(v.term, v.documents);
}
static auto members(MaybeConst<TermStatistics> auto& v) {
    return std::tie(v.documents, v.total_length, v.frequencies);
}
static auto members(MaybeConst<ScrollRequest> auto& v) {
    return std::tie(v.offset, v.limit, v.limit_given, v.filter, v.with_payload, v.with_vector,
                    v.order_by);
}
static auto members(MaybeConst<ScrollPage> auto& v) { return std::tie(v.points, v.next_offset); }
static auto members(MaybeConst<CountRequest> auto& v) { return std::tie(v.filter, v.exact); }
static auto members(MaybeConst<FacetRequest> auto& v) {
    return std::tie(v.key, v.limit, v.filter, v.exact);
}
static auto members(MaybeConst<FacetHit> auto& v) { return std::tie(v.value, v.count); }
static auto members(MaybeConst<RetrieveRequest> auto& v) {
    return std::tie(v.ids, v.with_payload, v.with_vector);
}
static auto members(MaybeConst<StoredSizes> auto& v) {
    return std::tie(v.points, v.vector_bytes, v.payload_bytes);
}

// The invariants that the rest of the server relies on, beyond the types.

static bool is_valid(const HasIdCondition& v) {
    return std::adjacent_find(v.ids.begin(), v.ids.end(), std::greater_equal<>()) == v.ids.end();
}
static bool is_valid(const SliceCondition& v) { return v.total > 0; }
static bool is_valid(const HashRangesCondition& v) {
    return std::adjacent_find(v.bounds.begin(), v.bounds.end(), std::greater_equal<>()) ==
           v.bounds.end();
}
static bool is_valid(const MinShould& v) { return v.min_count > 0; }
static bool is_valid(const NestedCondition& v) {
    const auto& steps = v.key.steps();  // Empty if the path failed to decode.
    return !steps.empty() && std::holds_alternative<JsonPath::AllElements>(steps.back());
}

static constexpr auto last_enumerator(MatchText::Kind /*kind*/) {
    return MatchText::Kind::kSubstring;
}
static constexpr auto last_enumerator(UpdateMode /*mode*/) { return UpdateMode::kUpdateOnly; }
static constexpr auto last_enumerator(UpdateStatus /*status*/) {
    return UpdateStatus::kWaitTimeout;
}
static constexpr auto last_enumerator(VectorSelector::Kind /*kind*/) {
    return VectorSelector::Kind::kNames;
}
static constexpr auto last_enumerator(PayloadSelector::Kind /*kind*/) {
    return PayloadSelector::Kind::kExclude;
}

namespace {

constexpr std::uint8_t kVersion = 1;

// These type tags are on the wire: do not renumber.
constexpr std::uint8_t type_tag_of(const UpdateOperation* /*type*/) { return 1; }
constexpr std::uint8_t type_tag_of(const QueryRequest* /*type*/) { return 2; }
constexpr std::uint8_t type_tag_of(const RetrieveRequest* /*type*/) { return 3; }
constexpr std::uint8_t type_tag_of(const ScrollRequest* /*type*/) { return 4; }
constexpr std::uint8_t type_tag_of(const CountRequest* /*type*/) { return 5; }
constexpr std::uint8_t type_tag_of(const UpdateResult* /*type*/) { return 6; }
constexpr std::uint8_t type_tag_of(const StoredSizes* /*type*/) { return 7; }
constexpr std::uint8_t type_tag_of(const ScrollPage* /*type*/) { return 8; }
constexpr std::uint8_t type_tag_of(const std::vector<ScoredPoint>* /*type*/) { return 9; }
constexpr std::uint8_t type_tag_of(const std::vector<Record>* /*type*/) { return 10; }
constexpr std::uint8_t type_tag_of(const FacetRequest* /*type*/) { return 11; }
constexpr std::uint8_t type_tag_of(const std::vector<FacetHit>* /*type*/) { return 12; }
constexpr std::uint8_t type_tag_of(const TermStatistics* /*type*/) { return 13; }

}  // namespace

template <typename T>
void append_wire(const T& value, std::string& out) {
    ByteWriter head(out);
    head.u8(kVersion);
    head.u8(type_tag_of(&value));
    WireWriter writer(out);
    writer.put(value);
    if constexpr (requires { extension_members(value); }) {
        if (!has_extensions(value)) return;
        std::apply([&](const auto&... fields) { (writer.put(fields), ...); },
                   extension_members(value));
        // Statistics come last and have no presence flag, so that older peers can read the rest.
        if (value.statistics) writer.put(*value.statistics);
    }
}

template <typename T>
Result<T> read_wire(std::string_view bytes) {
    ByteReader head(bytes);
    const auto version = head.u8();
    const auto tag = head.u8();
    if (!head.ok()) return Error{ErrorCode::kFormat, "truncated message from a peer"};
    if (version != kVersion) {
        return Error{ErrorCode::kFormat,
                     fmt::format("message from a peer has unsupported version {}", version)};
    }
    if (tag != type_tag_of(static_cast<const T*>(nullptr))) {
        return Error{ErrorCode::kFormat,
                     fmt::format("message from a peer has unexpected type {}", tag)};
    }
    T value;
    WireReader in(bytes.substr(2));
    in.take(value);
    if constexpr (requires { extension_members(value); }) {
        if (in.ok() && !in.at_end())
            std::apply([&](auto&... fields) { (in.take(fields), ...); }, extension_members(value));
        if (in.ok() && !in.at_end()) in.take(value.statistics.emplace());
    }
    if (!in.ok() || !in.at_end()) return Error{ErrorCode::kFormat, "malformed message from a peer"};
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
