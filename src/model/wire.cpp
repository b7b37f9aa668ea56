// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/wire.hpp>

#include <array>

#include <fmt/core.h>

#include "model/wire_archive.hpp"

namespace qdrantd::model {

// These overloads are found by argument-dependent lookup, so they cannot be in an unnamed
// namespace.

// Lists the fields of the struct `v` in wire order. Changing the order needs a new version.
#define QD_WIRE_FIELDS(Type, ...) \
    static auto members(MaybeConst<Type> auto& v) { return std::tie(__VA_ARGS__); }

QD_WIRE_FIELDS(MatchValue, v.value)
QD_WIRE_FIELDS(MatchAny, v.values)
QD_WIRE_FIELDS(MatchExcept, v.values)
QD_WIRE_FIELDS(MatchText, v.kind, v.text)
QD_WIRE_FIELDS(Range, v.gt, v.gte, v.lt, v.lte)
QD_WIRE_FIELDS(DatetimeRange, v.gt, v.gte, v.lt, v.lte)
QD_WIRE_FIELDS(ValuesCount, v.gt, v.gte, v.lt, v.lte)
QD_WIRE_FIELDS(FieldIsEmpty, v.expected)
QD_WIRE_FIELDS(FieldIsNull, v.expected)
QD_WIRE_FIELDS(ExactRange, v.gt, v.gte, v.lt, v.lte)
QD_WIRE_FIELDS(GeoPoint, v.lon, v.lat)
QD_WIRE_FIELDS(GeoRadius, v.center, v.radius)
QD_WIRE_FIELDS(GeoBoundingBox, v.top_left, v.bottom_right)
QD_WIRE_FIELDS(GeoPolygon, v.exterior, v.interiors)
QD_WIRE_FIELDS(FieldCondition, v.key, v.clause)
QD_WIRE_FIELDS(IsEmptyCondition, v.key)
QD_WIRE_FIELDS(IsNullCondition, v.key)
QD_WIRE_FIELDS(HasIdCondition, v.ids)
QD_WIRE_FIELDS(HasVectorCondition, v.name)
QD_WIRE_FIELDS(SliceCondition, v.total, v.index)
QD_WIRE_FIELDS(HashRangesCondition, v.bounds)
QD_WIRE_FIELDS(NestedCondition, v.key, v.filter)
QD_WIRE_FIELDS(SubFilter, v.filter)
QD_WIRE_FIELDS(MinShould, v.conditions, v.min_count)
QD_WIRE_FIELDS(Filter, v.must, v.should, v.must_not, v.min_should)

QD_WIRE_FIELDS(NamedVector, v.name, v.value)
QD_WIRE_FIELDS(Point, v.id, v.vectors, v.payload)
QD_WIRE_FIELDS(PointVectors, v.id, v.vectors)
QD_WIRE_FIELDS(UpsertPoints, v.points, v.update_filter, v.mode)
QD_WIRE_FIELDS(DeletePoints, v.selector)
QD_WIRE_FIELDS(UpdateVectors, v.points, v.update_filter)
QD_WIRE_FIELDS(DeleteVectors, v.names, v.ids, v.filter)
QD_WIRE_FIELDS(SetPayload, v.payload, v.selector, v.key)
QD_WIRE_FIELDS(OverwritePayload, v.payload, v.selector)
QD_WIRE_FIELDS(DeletePayload, v.keys, v.selector)
QD_WIRE_FIELDS(ClearPayload, v.selector)
QD_WIRE_FIELDS(UpdateResult, v.operation_id, v.status)

QD_WIRE_FIELDS(VectorSelector, v.kind, v.names)
QD_WIRE_FIELDS(PayloadSelector, v.kind, v.paths)
QD_WIRE_FIELDS(Record, v.id, v.payload_json, v.vectors, v.order_value)
QD_WIRE_FIELDS(ScoredPoint, v.id, v.version, v.score, v.payload_json, v.vectors, v.order_value)
QD_WIRE_FIELDS(SearchParams, v.hnsw_ef, v.exact, v.indexed_only, v.oversampling)
QD_WIRE_FIELDS(NearestQuery, v.target)
QD_WIRE_FIELDS(OrderBy, v.key, v.descending, v.start_from)
QD_WIRE_FIELDS(VectorPair, v.positive, v.negative)
QD_WIRE_FIELDS(ExampleScore, v.positive, v.negative, v.sum)
QD_WIRE_FIELDS(ContextScore, v.target, v.pairs)
QD_WIRE_FIELDS(FeedbackScore::Item, v.example, v.score)
QD_WIRE_FIELDS(FeedbackScore, v.target, v.items, v.a, v.b, v.c)
QD_WIRE_FIELDS(TextScore, v.text, v.k, v.b)
QD_WIRE_FIELDS(SampleOrder, v.seed)
QD_WIRE_FIELDS(QueryRequest, v.nearest, v.using_vector, v.filter, v.params, v.score_threshold,
               v.limit, v.offset, v.with_payload, v.with_vector)
/// The fields that the first release lacks. They are appended only if one of them is set, so that
/// peers of that release understand every request that they can execute.
static auto extension_members(MaybeConst<QueryRequest> auto& v) {
    return std::tie(v.params.ignore_quantization, v.params.rescore, v.params.idf_corpus, v.ranking);
}
static bool has_extensions(const QueryRequest& v) {
    return v.params.ignore_quantization || v.params.rescore || v.params.idf_corpus ||
           v.ranking.index() != 0 || v.statistics;
}
QD_WIRE_FIELDS(TermStatistics::Frequency, v.term, v.documents)
QD_WIRE_FIELDS(TermStatistics, v.documents, v.total_length, v.frequencies)
QD_WIRE_FIELDS(ScrollRequest, v.offset, v.limit, v.limit_given, v.filter, v.with_payload,
               v.with_vector, v.order_by)
QD_WIRE_FIELDS(ScrollPage, v.points, v.next_offset)
QD_WIRE_FIELDS(CountRequest, v.filter, v.exact)
QD_WIRE_FIELDS(FacetRequest, v.key, v.limit, v.filter, v.exact)
QD_WIRE_FIELDS(FacetHit, v.value, v.count)
QD_WIRE_FIELDS(RetrieveRequest, v.ids, v.with_payload, v.with_vector)
QD_WIRE_FIELDS(StoredSizes, v.points, v.vector_bytes, v.payload_bytes)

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

constexpr std::uint8_t kWireVersion = 1;
/// QD_WIRE_MESSAGE defines the tag of each message type.
template <typename T>
constexpr std::uint8_t kWireTag = 0;

template <typename T>
void append_wire(const T& value, std::string& out) {
    ByteWriter head(out);
    head.u8(kWireVersion);
    head.u8(kWireTag<T>);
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
    if (version != kWireVersion) {
        return Error{ErrorCode::kFormat,
                     fmt::format("message from a peer has unsupported version {}", version)};
    }
    if (tag != kWireTag<T>) {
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

#define QD_WIRE_MESSAGE(Type, tag)                        \
    template <>                                           \
    constexpr std::uint8_t kWireTag<Type> = tag;          \
    template void append_wire(const Type&, std::string&); \
    template Result<Type> read_wire(std::string_view)

// These type tags are on the wire: do not renumber.
QD_WIRE_MESSAGE(UpdateOperation, 1);
QD_WIRE_MESSAGE(QueryRequest, 2);
QD_WIRE_MESSAGE(RetrieveRequest, 3);
QD_WIRE_MESSAGE(ScrollRequest, 4);
QD_WIRE_MESSAGE(CountRequest, 5);
QD_WIRE_MESSAGE(UpdateResult, 6);
QD_WIRE_MESSAGE(StoredSizes, 7);
QD_WIRE_MESSAGE(ScrollPage, 8);
QD_WIRE_MESSAGE(std::vector<ScoredPoint>, 9);
QD_WIRE_MESSAGE(std::vector<Record>, 10);
QD_WIRE_MESSAGE(FacetRequest, 11);
QD_WIRE_MESSAGE(std::vector<FacetHit>, 12);
QD_WIRE_MESSAGE(TermStatistics, 13);

#undef QD_WIRE_MESSAGE
#undef QD_WIRE_FIELDS

}  // namespace qdrantd::model
