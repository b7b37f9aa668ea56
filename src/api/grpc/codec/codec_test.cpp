// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/codec/codec.hpp"

#include <limits>

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "api/grpc/codec/decode_errors.hpp"

namespace qdrantd::grpc_api {

namespace {

/// Parses a message from the Protobuf text format.
template <typename Message>
Message message(const std::string& text) {
    Message parsed;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &parsed)) << text;
    return parsed;
}

/// Returns the error message, or "" on success.
template <typename T>
std::string error_message(const Result<T>& decoded) {
    return decoded.ok() ? "" : decoded.error().message;
}

std::string vector_error(const std::string& text) {
    return error_message(decode_vector(message<qdrant::Vector>(text)));
}

std::string filter_error(const std::string& text) {
    return error_message(decode_filter(message<qdrant::Filter>(text)));
}

const model::FieldCondition& first_field(const model::Filter& filter) {
    return std::get<model::FieldCondition>(filter.must.front());
}

PayloadMap payload_of(const std::string& json) {
    PayloadMap fields;
    EXPECT_TRUE(encode_payload(json, fields).ok()) << json;
    return fields;
}

/// Returns a payload with `levels` nested arrays in one field.
PayloadMap nested(std::size_t levels) {
    PayloadMap fields;
    auto* value = &fields["a"];
    for (std::size_t i = 0; i < levels; ++i)
        value = value->mutable_list_value()->add_values();
    return fields;
}

TEST(CodecPayload, RoundTripsEveryKindOfValue) {
    const std::string json =
        R"({"array":[1,"a",null,[],{}],"big":9223372036854775807,"bool":false,"float":0.1,)"
        R"("none":null,"small":-9223372036854775808,"text":"\"\\\nä","whole":2.0})";
    const auto fields = payload_of(json);
    EXPECT_EQ(fields.at("big").kind_case(), qdrant::Value::kIntegerValue);
    EXPECT_EQ(fields.at("whole").kind_case(), qdrant::Value::kDoubleValue);
    EXPECT_EQ(fields.at("none").kind_case(), qdrant::Value::kNullValue);
    const auto back = decode_payload(fields);
    ASSERT_TRUE(back.ok());
    EXPECT_EQ(back->json(), json);
    EXPECT_EQ(model::Payload::parse(json)->json(), json);
}

TEST(CodecPayload, EncodesIntegersAboveInt64AsDoubles) {
    const auto fields = payload_of(R"({"n":18446744073709551615})");
    EXPECT_EQ(fields.at("n").double_value(), 18446744073709551615.0);
}

TEST(CodecPayload, IsEmptyWithoutFields) {
    EXPECT_EQ(decode_payload({})->json(), "{}");
    EXPECT_TRUE(payload_of("{}").empty());
}

TEST(CodecPayload, ReadsAValueWithoutAKindAsNull) {
    PayloadMap fields;
    fields["a"];
    EXPECT_EQ(decode_payload(fields)->json(), R"({"a":null})");
}

TEST(CodecPayload, RejectsNanAndInfinity) {
    for (const double number :
         {std::numeric_limits<double>::quiet_NaN(), std::numeric_limits<double>::infinity()}) {
        PayloadMap fields;
        fields["a"].set_double_value(number);
        EXPECT_EQ(error_message(decode_payload(fields)), "cannot convert to json number");
    }
}

TEST(CodecPayload, HasSameDepthLimitAsRest) {
    EXPECT_TRUE(decode_payload(nested(model::Payload::kMaxDepth - 1)).ok());
    EXPECT_EQ(error_message(decode_payload(nested(model::Payload::kMaxDepth))),
              "payload: recursion limit of 128 levels exceeded");
    // A rejected payload leaves no state behind in the reused writer.
    EXPECT_EQ(decode_payload(payload_of(R"({"a":1})"))->json(), R"({"a":1})");
}

TEST(CodecIds, RoundTripsNumbersAndUuids) {
    const std::string uuid = "550e8400-e29b-41d4-a716-446655440000";
    for (const auto& id : {model::PointId(18446744073709551615U), *model::PointId::parse(uuid)}) {
        qdrant::PointId out;
        encode(id, out);
        EXPECT_EQ(*decode_id(out), id);
    }
    EXPECT_EQ(error_message(decode_id({})), "No ID options provided");
    EXPECT_EQ(error_message(decode_id(message<qdrant::PointId>("uuid: 'x'"))),
              "Unable to parse UUID: x");
}

TEST(CodecVectors, RoundTripsDenseSparseAndMultivectors) {
    const auto vectors = decode_vectors(message<qdrant::Vectors>(R"(vectors {
        vectors { key: "s" value { sparse { indices: [7, 2] values: [0.5, 1] } } }
        vectors { key: "m" value { multi_dense { vectors { data: [1, 2] } vectors { data: [3, 4] } } } }
        vectors { key: "" value { dense { data: [1, 2, 3] } } } })"));
    ASSERT_TRUE(vectors.ok());
    const model::NamedVectors expected{{"", model::DenseVector{1, 2, 3}},
                                       {"m", model::MultiVector{2, {1, 2, 3, 4}}},
                                       {"s", model::SparseVector{{2, 7}, {1, 0.5}}}};
    EXPECT_EQ(*vectors, expected);
    qdrant::VectorsOutput out;
    encode(*vectors, out);
    const auto& named = out.vectors().vectors();
    EXPECT_EQ(named.at("").dense().data_size(), 3);
    EXPECT_EQ(named.at("m").multi_dense().vectors(1).data(1), 4);
    EXPECT_EQ(named.at("s").sparse().indices(1), 7U);
    EXPECT_EQ(named.at("s").sparse().values(1), 0.5F);
}

TEST(CodecVectors, DecodesFlatFieldsOfOlderClients) {
    const auto decoded = [](const std::string& text) {
        return *decode_vector(message<qdrant::Vector>(text));
    };
    EXPECT_EQ(decoded("data: [1, 2]"), model::VectorValue(model::DenseVector{1, 2}));
    EXPECT_EQ(decoded("data: [1, 2] indices { data: [9, 3] }"),
              model::VectorValue(model::SparseVector{{3, 9}, {2, 1}}));
    EXPECT_EQ(decoded("data: [1, 2, 3, 4] vectors_count: 2"),
              model::VectorValue(model::MultiVector{2, {1, 2, 3, 4}}));
    EXPECT_EQ(vector_error("data: [1, 2, 3] vectors_count: 0"),
              "Validation error in body: [vector: all vectors must be non-empty]");
    EXPECT_EQ(vector_error("data: [1, 2, 3] vectors_count: 2"),
              "Validation error in body: [vector: 3 values cannot be split into 2 vectors of "
              "equal dimension]");
}

TEST(CodecVectors, EncodesUnnamedVectorWithoutMap) {
    qdrant::VectorsOutput out;
    encode({{"", model::DenseVector{1, 2}}}, out);
    EXPECT_EQ(out.vector().dense().data_size(), 2);
    // A point without vectors gets an empty map, which clients expect when they request vectors.
    out.Clear();
    encode(model::NamedVectors{}, out);
    EXPECT_TRUE(out.has_vectors());
}

TEST(CodecVectors, RejectsSameInputAsRest) {
    EXPECT_EQ(vector_error(""),
              "Validation error in body: [vector: dense vector must not be empty]");
    EXPECT_EQ(vector_error("multi_dense { vectors { data: 1 } vectors { data: [1, 2] } }"),
              "Validation error in body: [vector: all vectors must have the same dimension, found "
              "vector with dimension 2]");
    EXPECT_EQ(vector_error("sparse { indices: [1, 2] values: 1 }"),
              "Validation error in body: [vector.values: Validation error: must be the same length "
              "as indices [{}]]");
    EXPECT_EQ(vector_error("sparse { indices: [3, 1, 3] values: [1, 2, 3] }"),
              "Validation error in body: [vector.indices: Validation error: must be unique [{}]]");
    EXPECT_EQ(error_message(decode_vectors(message<qdrant::Vectors>("vector { sparse {} }"))),
              "Sparse vector must be named");
    EXPECT_EQ(error_message(decode_vectors({})), "Expected some vectors");
}

TEST(CodecVectors, DecodesInferenceObjects) {
    const auto pending = decode_inference(message<qdrant::Document>(R"(
        text: "a \"b\"" model: "m" options { key: "k" value { double_value: 1.5 } })"));
    ASSERT_TRUE(pending.ok());
    const model::InferenceObject expected{model::InferenceObject::Kind::kText, "m", "a \"b\"",
                                          R"("a \"b\"")", R"({"k":1.5})"};
    EXPECT_EQ(**pending, expected);
    EXPECT_EQ(vector_error("document { text: 'a' }"),
              "Validation error in body: [model: value \"\" invalid, must be at least 1 "
              "characters]");
}

TEST(CodecFilter, DecodesEveryKindOfCondition) {
    const auto filter = decode_filter(message<qdrant::Filter>(R"(
        must { field { key: "a" match { keywords { strings: ["x", "y"] } } } }
        must { has_id { has_id { num: 3 } has_id { num: 1 } has_id { num: 3 } } }
        must { nested { key: "b" filter { must_not { is_null { key: "c" } } } } }
        must { slice { total: 4 index: 3 } }
        must { filter { should { is_empty { key: "d" } } } }
        min_should { min_count: 1 conditions { has_vector { has_vector: "v" } } })"));
    ASSERT_TRUE(filter.ok()) << filter.error().message;
    ASSERT_EQ(filter->must.size(), 5U);
    const auto& match = std::get<model::Match>(first_field(*filter).clause);
    EXPECT_EQ(std::get<std::vector<std::string>>(std::get<model::MatchAny>(match).values),
              (std::vector<std::string>{"x", "y"}));
    EXPECT_EQ(std::get<model::HasIdCondition>(filter->must[1]).ids,
              (std::vector{model::PointId(1), model::PointId(3)}));
    EXPECT_EQ(std::get<model::NestedCondition>(filter->must[2]).key.to_string(), "b[]");
    EXPECT_EQ(std::get<model::SliceCondition>(filter->must[3]).index, 3U);
    EXPECT_EQ(std::get<model::SubFilter>(filter->must[4]).filter->should.size(), 1U);
    EXPECT_EQ(filter->min_should->conditions.size(), 1U);
}

TEST(CodecFilter, TruncatesTimestampsToMicroseconds) {
    const auto filter = decode_filter(message<qdrant::Filter>(R"(must { field { key: "t"
        datetime_range { gt { seconds: -1 nanos: 999999999 } lte { seconds: 2 } } } })"));
    const auto& range = std::get<model::DatetimeRange>(first_field(*filter).clause);
    EXPECT_EQ(range.gt, -1);
    EXPECT_EQ(range.lte, 2'000'000);
    EXPECT_EQ(filter_error("must { field { key: 't' datetime_range { gt { nanos: -1 } } } }"),
              "Unable to parse timestamp: 0 seconds and -1 nanoseconds");
}

TEST(CodecFilter, SkipsEmptyConditionsButRejectsUnknownOnes) {
    EXPECT_TRUE(decode_filter(message<qdrant::Filter>("must {}"))->must.empty());
    qdrant::Filter newer;
    auto& condition = *newer.add_must();
    condition.GetReflection()->MutableUnknownFields(&condition)->AddVarint(99, 1);
    EXPECT_EQ(error_message(decode_filter(newer)),
              "the filter has a condition of a kind that this version does not know");
}

TEST(CodecFilter, RejectsSameInputAsRest) {
    const std::vector<std::pair<std::string, std::string>> cases{
        {"must { field { key: 'a' } }",
         "Validation error in body: [field: At least one field condition must be specified]"},
        {"must { field { key: 'a' match { integer: 1 } range { gt: 1 } } }",
         "a field condition must have one clause only: write a condition for each"},
        {"must { field { key: 'a' match {} } }", "Malformed Match condition"},
        {"must { field { key: 'a' range { gt: nan } } }", "a bound of a range must be a number"},
        {"must { field { key: '' match { integer: 1 } } }", "Invalid json path: ''"},
        {"must { field { key: 'a' geo_radius { center { lat: 91 } radius: 1 } } }",
         "Wrong format of GeoPoint payload: expected `lat` = 91 within [-90;90] and `lon` = 0 "
         "within [-180;180]"},
        {"must { field { key: 'a' geo_polygon { exterior { points {} } } } }",
         "Validation failed: polygon invalid, the size must be at least 4, got 1"},
        {"must { slice { index: 1 } }", "Slice total must be greater than 0"},
        {"must { slice { total: 2 index: 2 } }",
         "Validation error in body: [slice: index must be less than total]"},
        {"min_should {}",
         "Validation error in body: [min_should.min_count: min_count must be greater than 0]"},
    };
    for (const auto& [text, expected] : cases)
        EXPECT_EQ(filter_error(text), expected) << text;
}

TEST(CodecFilter, LimitsNestingDepth) {
    const auto levels = [](int count) {
        qdrant::Filter root;
        auto* filter = &root;
        for (int i = 1; i < count; ++i)
            filter = filter->add_must()->mutable_filter();
        return error_message(decode_filter(root));
    };
    EXPECT_EQ(levels(64), "");
    EXPECT_EQ(levels(65), "filters must not be nested deeper than 64 levels");
}

TEST(CodecSelectors, DecodesPayloadSelector) {
    const auto selector = [](const std::string& text) {
        return decode_payload_selector(message<qdrant::WithPayloadSelector>(text));
    };
    EXPECT_EQ(selector("enable: true")->kind, model::PayloadSelector::Kind::kAll);
    EXPECT_EQ(selector("exclude { fields: 'a.b' }")->paths.front().to_string(), "a.b");
    EXPECT_EQ(error_message(selector("")), "No PayloadSelector");
}

TEST(CodecSelectors, DecodesOrderByWithStartValue) {
    const auto order = decode_order_by(message<qdrant::OrderBy>(
        "key: 'n' direction: Desc start_from { datetime: '1970-01-01T00:00:01Z' }"));
    ASSERT_TRUE(order.ok());
    EXPECT_TRUE(order->descending);
    EXPECT_EQ(std::get<std::int64_t>(*order->start_from), 1'000'000);
    EXPECT_EQ(error_message(decode_order_by(message<qdrant::OrderBy>("key: 'n' start_from {}"))),
              "start_from has no value");
}

TEST(CodecPoints, EncodesOnlyRequestedFields) {
    model::Record record;
    record.id = model::PointId(7);
    qdrant::RetrievedPoint bare;
    ASSERT_TRUE(encode(record, bare).ok());
    EXPECT_FALSE(bare.has_vectors());
    EXPECT_FALSE(bare.has_order_value());
    record.payload_json = R"({"a":[true]})";
    record.vectors.emplace();
    record.order_value = 1.5;
    record.shard_key = "k";
    qdrant::RetrievedPoint full;
    ASSERT_TRUE(encode(record, full).ok());
    EXPECT_TRUE(full.payload().at("a").list_value().values(0).bool_value());
    EXPECT_TRUE(full.has_vectors());
    EXPECT_EQ(full.order_value().float_(), 1.5);
    EXPECT_EQ(full.shard_key().keyword(), "k");
}

TEST(CodecErrors, IncludeFieldPath) {
    EXPECT_EQ(with_parent_field("points[3]", invalid("vector", "x")).message,
              "Validation error in body: [points[3].vector: x]");
    EXPECT_EQ(with_parent_field("points[3]", malformed("x")).message, "x");
}

}  // namespace

}  // namespace qdrantd::grpc_api
