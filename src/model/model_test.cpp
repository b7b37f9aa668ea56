// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <functional>
#include <limits>

#include <qdrantd/base/random.hpp>
#include <qdrantd/model/config/collection_config_json.hpp>
#include <qdrantd/model/config/collection_patch.hpp>
#include <qdrantd/model/point/point_id.hpp>
#include <qdrantd/model/validate.hpp>

namespace qdrantd::model {
namespace {

constexpr std::string_view kUuid = "550e8400-e29b-41d4-a716-446655440000";

TEST(PointId, AcceptsEveryUuidForm) {
    for (const auto* text :
         {"550e8400-e29b-41d4-a716-446655440000", "550E8400E29B41D4A716446655440000",
          "{550e8400-e29b-41d4-a716-446655440000}",
          "urn:uuid:550e8400-e29b-41d4-a716-446655440000"}) {
        const auto id = PointId::parse(text);
        ASSERT_TRUE(id.ok()) << text;
        EXPECT_EQ(id->to_string(), kUuid);
    }
    for (const auto* text : {"", "x", "-1", "550e8400-e29b-41d4-a716-44665544000",
                             "550e8400e29b-41d4a716446655440000-0", "18446744073709551616",
                             "550e8400-e29b-41d4-a716-44665544000g"}) {
        EXPECT_FALSE(PointId::parse(text).ok()) << text;
    }
    EXPECT_EQ(PointId::parse("18446744073709551615")->number(), UINT64_MAX);
}

TEST(PointId, KeysSortAsIdsDo) {
    Random random(3);
    std::vector<PointId> ids{PointId(0),   PointId(1),          PointId(255),
                             PointId(256), PointId(UINT64_MAX), *PointId::parse(kUuid)};
    for (int i = 0; i < 50; ++i) {
        ids.emplace_back(random.next());
        std::array<std::uint8_t, 16> bytes{};
        for (auto& byte : bytes)
            byte = static_cast<std::uint8_t>(random.below(256));
        ids.push_back(PointId::uuid(bytes));
        EXPECT_EQ(ids.back().uuid_bytes(), bytes);
    }
    for (const auto& a : ids) {
        std::string key_a;
        a.append_key(key_a);
        std::string_view rest = key_a;
        EXPECT_EQ(*PointId::take_key(rest), a);
        EXPECT_TRUE(rest.empty());
        for (const auto& b : ids) {
            std::string key_b;
            b.append_key(key_b);
            EXPECT_EQ(key_a < key_b, a < b);
        }
    }
}

TEST(PointId, RejectsCorruptKeys) {
    for (const std::string_view bytes :
         {std::string_view("\x02xxxxxxxxxxxxxxxx"), std::string_view("\x01xx"), {}}) {
        auto key = bytes;
        EXPECT_FALSE(PointId::take_key(key).ok());
    }
}

CollectionConfig example_config() {
    CollectionConfig config;
    config.params.vectors.single = true;
    config.params.vectors.by_name[""] = {.size = 4, .distance = Distance::kDot};
    return config;
}

TEST(CollectionConfig, EchoesTheMinimalExample) {
    EXPECT_EQ(
        encode_collection_config(example_config()),
        R"({"params":{"vectors":{"size":4,"distance":"Dot"},"shard_number":1,"replication_factor":1,)"
        R"("write_consistency_factor":1,"on_disk_payload":true},"hnsw_config":{"m":16,"ef_construct":100,)"
        R"("full_scan_threshold":10000,"max_indexing_threads":0,"on_disk":false},"optimizer_config":)"
        R"({"deleted_threshold":0.2,"vacuum_min_vector_number":1000,"default_segment_number":0,)"
        R"("max_segment_size":null,"memmap_threshold":null,"indexing_threshold":10000,"flush_interval_sec":5,)"
        R"("max_optimization_threads":null,"prevent_unoptimized":null},"wal_config":{"wal_capacity_mb":32,)"
        R"("wal_segments_ahead":0,"wal_retain_closed":1},"quantization_config":null})");
}

TEST(CollectionConfig, SurvivesEncodingAndDecoding) {
    auto config = example_config();
    config.params.vectors.single = false;
    config.params.vectors.by_name["size"] = {.size = 3,
                                             .distance = Distance::kManhattan,
                                             .hnsw_config = HnswConfigDiff{.m = 8},
                                             .on_disk = true,
                                             .memory = Memory::kCold};
    config.hnsw.payload_m = 4;
    config.optimizers.max_optimization_threads = 2;
    config.metadata_json = R"({"a":1})";
    config.strict_mode_json = R"({"enabled":true})";
    const auto decoded = decode_collection_config(encode_collection_config(config));
    ASSERT_TRUE(decoded.ok()) << describe(decoded.error());
    EXPECT_EQ(*decoded, config);
    EXPECT_FALSE(decode_collection_config("{}").ok());
    EXPECT_FALSE(decode_collection_config("not json").ok());
}

/// Returns a configuration with everything that a request can set.
CollectionConfig full_config() {
    CollectionConfig config;
    auto& params = config.params;
    params.vectors.by_name["rows"] = {
        .size = 2,
        .datatype = Datatype::kTurbo16,
        .multivector = true,
        .quantization = QuantizationConfig{
            .method = BinaryQuantization{BinaryQuantization::Encoding::kTwoBits,
                                         BinaryQuantization::QueryEncoding::kScalar8Bits}}};
    params.sparse_vectors["words"] = {
        .index = SparseVectorParams::Index{100, true, Memory::kCold, Datatype::kUint8},
        .modifier = SparseModifier::kIdf};
    params.sparse_vectors["plain"] = {};
    params.payload_memory = Memory::kCached;
    params.id_tracker_memory = Memory::kPinned;
    config.quantization = QuantizationConfig{
        .method = ScalarQuantization{0.99}, .always_ram = true, .memory = Memory::kPinned};
    config.created_at = 1'700'000'000'123'456;
    add_vector(params, "later", SparseVectorParams{});
    return config;
}

TEST(CollectionConfig, ShowsVectorsOfEveryKindAsTheyWereGiven) {
    auto config = full_config();
    const auto text = encode_collection_config(config);
    EXPECT_NE(text.find(R"("vectors":{"rows":{"size":2,"distance":"Cosine","quantization_config":)"
                        R"({"binary":{"encoding":"two_bits","query_encoding":"scalar8bits"}},)"
                        R"("datatype":"turbo16","multivector_config":{"comparator":"max_sim"}}})"),
              std::string::npos)
        << text;
    EXPECT_NE(
        text.find(
            R"("payload":{"memory":"cached"},"id_tracker":{"memory":"pinned"},)"
            R"("sparse_vectors":{"later":{},"plain":{},"words":{"index":{"full_scan_threshold":)"
            R"(100,"on_disk":true,"memory":"cold","datatype":"uint8"},"modifier":"idf"}})"),
        std::string::npos)
        << text;
    EXPECT_NE(text.find(R"("quantization_config":{"scalar":{"type":"int8","quantile":0.99,)"
                        R"("always_ram":true,"memory":"pinned"}},"created_at":1700000000123456,)"
                        R"("vector_lives":{"changes":1,"born":{"later":1}}})"),
              std::string::npos)
        << text;
    const auto decoded = decode_collection_config(text);
    ASSERT_TRUE(decoded.ok()) << describe(decoded.error());
    EXPECT_EQ(*decoded, config);
    for (const auto* hidden : {"created_at", "vector_lives"})
        EXPECT_EQ(collection_config_api_json(config).find(hidden), std::string::npos);

    for (const auto& method :
         {QuantizationConfig{ProductQuantization{ProductQuantization::Compression::kX32}, {}, {}},
          QuantizationConfig{BinaryQuantization{}, {}, {}},
          QuantizationConfig{TurboQuantization{}, {}, {}},
          QuantizationConfig{TurboQuantization{TurboQuantization::Bits::k1_5}, true, {}}}) {
        config.quantization = method;
        EXPECT_EQ(decode_collection_config(encode_collection_config(config))->quantization, method);
    }
}

TEST(CollectionConfig, PatchChangesQuantizationAndSparseVectors) {
    CollectionPatch patch;
    patch.vectors["rows"].quantization.emplace();  // Disables quantization.
    patch.sparse_vectors["words"].index.emplace().on_disk = false;
    patch.quantization = QuantizationConfig{.method = TurboQuantization{}};
    patch.id_tracker_memory = Memory::kCold;
    const auto patched = apply_patch(full_config(), patch);
    ASSERT_TRUE(patched.ok());
    auto expected = full_config();
    expected.params.vectors.by_name["rows"].quantization.reset();
    expected.params.sparse_vectors["words"].index->on_disk = false;
    expected.quantization = patch.quantization.value();
    expected.params.id_tracker_memory = Memory::kCold;
    EXPECT_EQ(*patched, expected);
    patch.quantization.emplace();
    EXPECT_FALSE(apply_patch(full_config(), patch)->quantization.has_value());
    patch.sparse_vectors["rows"] = {};
    EXPECT_EQ(apply_patch(full_config(), patch).error().message,
              "Not existing vector name error: rows");
}

TEST(CollectionConfig, AddsANamedVectorIdempotently) {
    auto params = example_config().params;
    const VectorParams dense{.size = 3, .distance = Distance::kDot};
    EXPECT_TRUE(*add_named_vector(params, "more", dense));
    EXPECT_FALSE(params.vectors.single) << "the unnamed vector is now an entry of a map";
    EXPECT_EQ(params.vectors.by_name.size(), 2U);
    EXPECT_TRUE(*add_named_vector(params, "words", SparseVectorParams{}));
    const auto before = params;

    auto same = dense;
    same.datatype = Datatype::kFloat32;
    EXPECT_FALSE(*add_named_vector(params, "more", same));
    params.vectors.by_name["more"].on_disk = true;  // As if a patch had changed it since.
    EXPECT_FALSE(*add_named_vector(params, "more", dense));
    params = before;
    const auto rejection = [&](const std::string& name, const NewVector& vector) {
        const auto added = add_named_vector(params, name, vector);
        return added.ok() ? std::string() : added.error().message;
    };
    same.size = 4;
    EXPECT_EQ(rejection("more", same),
              "Vector `more` already exists with a different configuration");
    EXPECT_EQ(rejection("words", dense), "Vector `words` already exists as a sparse vector");
    EXPECT_EQ(rejection("more", SparseVectorParams{}),
              "Vector `more` already exists as a dense vector");
    EXPECT_EQ(rejection("words", SparseVectorParams{.modifier = SparseModifier::kIdf}),
              "Vector `words` already exists with a different configuration");
    EXPECT_EQ(params, before);
}

TEST(CollectionConfig, PatchMergesAndRejectsUnknownVectors) {
    CollectionPatch patch;
    patch.hnsw.m = 32;
    patch.optimizers.indexing_threshold = 0;
    patch.metadata_json = R"({"a":1,"b":null})";
    auto config = example_config();
    config.metadata_json = R"({"b":2,"c":3})";
    const auto patched = apply_patch(config, patch);
    ASSERT_TRUE(patched.ok());
    EXPECT_EQ(patched->hnsw.m, 32U);
    EXPECT_EQ(patched->hnsw.ef_construct, 100U);
    EXPECT_EQ(patched->optimizers.indexing_threshold, 0U);
    EXPECT_EQ(patched->metadata_json, R"({"c":3,"a":1})");
    patch.vectors["x"] = {};
    EXPECT_EQ(apply_patch(config, patch).error().message, "Not existing vector name error: x");
}

TEST(FieldSchema, EchoesTextIndexesAsTheyWereGiven) {
    FieldSchema schema{.type = FieldType::kText, .object_form = true};
    EXPECT_EQ(encode_field_schema(schema), R"({"type":"text"})");
    schema.nested = *JsonPath::parse("offers[]");
    schema.text = {.tokenizer = text::Tokenizer::kCode,
                   .min_token_len = 2,
                   .lowercase = false,
                   .phrase_matching = true,
                   .stopwords = text::Stopwords{{"english"}, {"foo"}, false},
                   .stemmer = "german",
                   .scoring = true};
    EXPECT_EQ(encode_field_schema(schema),
              R"({"type":"text","nested":"offers[]","tokenizer":"code","min_token_len":2,)"
              R"("lowercase":false,"phrase_matching":true,"stopwords":{"languages":["english"],)"
              R"("custom":["foo"]},"stemmer":{"type":"snowball","language":"german"},)"
              R"("scoring":{"type":"bm25"}})");
    EXPECT_EQ(*decode_field_schema(encode_field_schema(schema)), schema);
    schema.text.stopwords = text::Stopwords{{"english"}, {}, true};
    schema.text.stemmer = "";
    const auto text = encode_field_schema(schema);
    EXPECT_NE(text.find(R"("stopwords":"english","stemmer":{"type":"none"})"), std::string::npos);
    EXPECT_EQ(*decode_field_schema(text), schema);
}

TEST(FieldSchema, EchoesItsForm) {
    EXPECT_EQ(encode_field_schema({.type = FieldType::kBool}), "\"bool\"");
    const FieldSchema schema{
        .type = FieldType::kInteger, .object_form = true, .lookup = true, .range = false};
    EXPECT_EQ(encode_field_schema(schema), R"({"type":"integer","lookup":true,"range":false})");
    EXPECT_EQ(*decode_field_schema(encode_field_schema(schema)), schema);
}

TEST(Validate, DescribesInvalidVectors) {
    const auto params = example_config().params;
    const auto message = [&](const NamedVectors& vectors) {
        const auto status = validate_vectors(params, vectors);
        return status.ok() ? std::string() : status.error().message;
    };
    EXPECT_EQ(message({}), "");
    EXPECT_EQ(message({{"", DenseVector{1, 2, 3, 4}}}), "");
    EXPECT_EQ(message({{"", DenseVector{1, 2, 3}}}),
              "Vector dimension error: expected dim: 4, got 3");
    EXPECT_EQ(message({{"v", DenseVector{1, 2, 3}}}), "Not existing vector name error: v");
    EXPECT_EQ(message({{"", SparseVector{{1}, {1}}}}),
              "Conversion between sparse and regular vectors failed");
    EXPECT_EQ(message({{"", MultiVector{4, {1, 2, 3, 4}}}}),
              "Conversion between multi and regular vectors failed");
    EXPECT_NE(message({{"", DenseVector{1, 2, 3, std::numeric_limits<float>::quiet_NaN()}}}), "");
    EXPECT_EQ(validate_update(params, UpsertPoints{}).error().message, "Empty update request");
}

TEST(Validate, DistinguishesDenseSparseAndMultivectors) {
    const auto params = full_config().params;
    const auto message = [&](std::string_view name, const VectorValue& value) {
        const auto status = validate_vector(params, name, value);
        return status.ok() ? std::string() : status.error().message;
    };
    constexpr std::string_view kNotSparse = "Conversion between sparse and regular vectors failed";
    EXPECT_EQ(message("rows", MultiVector{2, {1, 2, 3, 4}}), "");
    EXPECT_EQ(message("rows", DenseVector{1, 2}), "");
    EXPECT_EQ(message("rows", DenseVector{1}),
              "Vector dimension error: expected dim: 2, got 1 for vector 'rows'");
    EXPECT_EQ(message("rows", MultiVector{3, {1, 2, 3}}),
              "Vector dimension error: expected dim: 2, got 3 for vector 'rows'");
    EXPECT_NE(message("rows", MultiVector{2, {1, 2, 3}}), "");
    EXPECT_NE(message("rows", MultiVector{2, std::vector<float>(1U << 20U)}), "");
    EXPECT_EQ(message("rows", SparseVector{{1}, {1}}), kNotSparse);
    EXPECT_EQ(message("words", SparseVector{{1, 5}, {1, -1}}), "");
    EXPECT_EQ(message("words", SparseVector{}), "");
    EXPECT_EQ(message("words", DenseVector{1, 2}), kNotSparse);
    EXPECT_EQ(message("words", MultiVector{2, {1, 2}}),
              "Conversion between multi and regular vectors failed");
    EXPECT_NE(message("words", SparseVector{{5, 1}, {1, 1}}), "");
    EXPECT_NE(message("words", SparseVector{{1, 5}, {1}}), "");
    EXPECT_NE(message("words", SparseVector{{1}, {std::numeric_limits<float>::infinity()}}), "");
    EXPECT_TRUE(validate_update(params, DeleteVectors{{"words", "rows"}, {}, Filter{}}).ok());

    QueryRequest query;
    query.using_vector = "words";
    query.nearest = NearestQuery{SparseVector{{1}, {1}}};
    EXPECT_TRUE(validate_query(params, query).ok());
    query.nearest = NearestQuery{DenseVector{1, 2}};
    EXPECT_EQ(validate_query(params, query).error().message, kNotSparse);
    query.nearest.reset();
    query.ranking = ExampleScore{{DenseVector{1, 2}}, {}, false};
    EXPECT_EQ(validate_query(params, query).error().message, kNotSparse);
    query.ranking = TextScore{"words", 1, 1};
    query.using_vector = "a.payload.field";
    EXPECT_TRUE(validate_query(params, query).ok());
}

TEST(Validate, ChecksVectorNamesAndDatatypes) {
    const auto rejection = [](const std::function<void(CollectionParams&)>& change) {
        auto config = full_config();
        change(config.params);
        const auto status = validate_config(config);
        return status.ok() ? std::string() : status.error().message;
    };
    EXPECT_EQ(rejection([](auto&) {}), "");
    EXPECT_EQ(rejection([](auto& p) { p.sparse_vectors["rows"] = {}; }),
              "Dense and sparse vector names must be unique - duplicate found with 'rows'");
    EXPECT_EQ(rejection([](auto& p) { p.sparse_vectors[""] = {}; }),
              "Sparse vector name cannot be empty");
    EXPECT_EQ(rejection([](auto& p) { p.sparse_vectors["a/b"] = {}; }),
              "Invalid sparse vector name `a/b`: vector name cannot contain \"/\" char");
    EXPECT_EQ(rejection([](auto& p) { p.vectors.by_name[".."].size = 1; }),
              "Invalid dense vector name `..`: vector name cannot be \"..\", it is used as a "
              "directory name on disk");
    EXPECT_EQ(
        rejection([](auto& p) { p.sparse_vectors["words"].index->datatype = Datatype::kTurbo8; }),
        "sparse vectors do not support the `turbo8` datatype");
    EXPECT_NE(rejection([](auto& p) { p.vectors.by_name["large"].size = 65537; }), "");
}

TEST(Validate, ChecksNestedIndexes) {
    const auto result = [](std::string_view field, std::string_view nested,
                           bool principal = false) {
        FieldSchema schema{.type = FieldType::kInteger, .object_form = true};
        schema.nested = *JsonPath::parse(nested);
        schema.is_principal = principal;
        const auto validated = validate_field_index(*JsonPath::parse(field), schema);
        return validated.ok() ? validated->nested->to_string() : validated.error().message;
    };
    EXPECT_EQ(result("offers[].price", "offers"), "offers[]");
    EXPECT_EQ(result("offers[].price", "offers[]"), "offers[]");
    EXPECT_EQ(result("a.b[].i[].z", "a.b"), "a.b[]");
    for (const auto* field :
         {"price", "offers[]", "offers.price", "offers[0].price", "offers[][].x"})
        EXPECT_EQ(result(field, "offers"),
                  fmt::format("field `{}` must be inside the elements of nested `offers[]`, like "
                              "`offers[].price`",
                              field));
    EXPECT_EQ(result("a[].b[].c", "a[].b"),
              "nested `a[].b[]` must point to a single array level, like `offers` or `offers[]`");
    EXPECT_EQ(result("offers[].price", "offers", true),
              "nested `offers[]` can't be combined with `is_tenant` or `is_principal`");
}

TEST(Validate, ChecksCollectionNames) {
    EXPECT_TRUE(validate_collection_name("ok name.1").ok());
    EXPECT_TRUE(validate_collection_name(std::string(255, 'a')).ok());
    EXPECT_FALSE(validate_collection_name(std::string(256, 'a')).ok());
    EXPECT_FALSE(validate_collection_name("").ok());
    EXPECT_TRUE(validate_collection_name("...").ok());
    EXPECT_EQ(
        validate_collection_name("..").error().message,
        "collection_name: collection name cannot be \"..\", it is used as a directory name on "
        "disk");
    EXPECT_EQ(validate_collection_name("a/b").error().message,
              "collection_name: collection name cannot contain \"/\" char");
}

TEST(Normalize, LeavesZeroAndUnitVectorsAlone) {
    std::array zero{0.0F, 0.0F};
    normalize(zero);
    EXPECT_EQ(zero, (std::array{0.0F, 0.0F}));
    std::array unit{0.6F, 0.8F};
    normalize(unit);
    EXPECT_EQ(unit, (std::array{0.6F, 0.8F}));
    std::array longer{3.0F, 4.0F};
    normalize(longer);
    EXPECT_FLOAT_EQ(longer[0], 0.6F);
    EXPECT_FLOAT_EQ(longer[1], 0.8F);
}

}  // namespace
}  // namespace qdrantd::model
