// SPDX-License-Identifier: Apache-2.0
#include <fmt/core.h>
#include <google/protobuf/text_format.h>
#include <google/protobuf/util/message_differencer.h>
#include <gtest/gtest.h>

#include "api/grpc/codec/collection/collection_codec.hpp"
#include "api/grpc/codec/collection/config_codec.hpp"
#include "api/grpc/codec/collection/decode_cluster.hpp"

namespace qdrantd::grpc_api {
namespace {

template <typename Message>
Message from_text(const std::string& text) {
    Message parsed;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &parsed)) << text;
    return parsed;
}

void expect_same(const google::protobuf::Message& actual,
                 const google::protobuf::Message& expected) {
    google::protobuf::util::MessageDifferencer compare;
    std::string difference;
    compare.ReportDifferencesToString(&difference);
    EXPECT_TRUE(compare.Compare(expected, actual)) << difference;
}

constexpr const char* kHnsw =
    "m: 8 ef_construct: 20 full_scan_threshold: 5 max_indexing_threads: 2 on_disk: false "
    "payload_m: 4 "
    "inline_storage: false memory: Pinned";
constexpr const char* kOptimizers =
    "deleted_threshold: 0.3 vacuum_min_vector_number: 200 default_segment_number: 3 "
    "max_segment_size: 50000 "
    "memmap_threshold: 7 indexing_threshold: 0 flush_interval_sec: 9 prevent_unoptimized: false "
    "max_optimization_threads { value: 2 } deprecated_max_optimization_threads: 2";
constexpr const char* kWal = "wal_capacity_mb: 64 wal_segments_ahead: 1 wal_retain_closed: 2";
constexpr const char* kLimits =
    "enabled: false max_query_limit: 1 max_timeout: 2 unindexed_filtering_retrieve: false "
    "unindexed_filtering_update: true search_max_hnsw_ef: 3 search_allow_exact: false "
    "search_max_oversampling: 1.1 upsert_max_batchsize: 4 max_collection_vector_size_bytes: 5 "
    "read_rate_limit: 6 write_rate_limit: 7 max_collection_payload_size_bytes: 8 "
    "filter_max_conditions: 0 "
    "condition_max_size: 10 max_points_count: 11 max_payload_index_count: 12 search_max_batchsize: "
    "13 "
    "max_resident_memory_percent: 14 "
    "multivector_config { multivector_config { key: 'rows' value { max_vectors: 9 } } } "
    "sparse_config { sparse_config { key: 'a \"b\"' value { max_length: 9 } } "
    "  sparse_config { key: 'free' value {} } }";
constexpr const char* kMetadata =
    "metadata { key: 'by' value { list_value { values { integer_value: 1 } values { null_value: "
    "NULL_VALUE } } } }";
constexpr const char* kSparse =
    "map { key: 'words' value { modifier: Idf index { full_scan_threshold: 7 on_disk: true "
    "datatype: Float16 "
    "memory: Cold } } } map { key: 'plain' value { modifier: None } }";

std::string dense_vectors() {
    return fmt::format(
        R"(params_map {{
        map {{ key: 'a' value {{ size: 4 distance: Cosine hnsw_config {{ {} }} on_disk: true datatype: Turbo16 memory: Cached
            quantization_config {{ scalar {{ type: Int8 quantile: 0.99 always_ram: true memory: Pinned }} }} }} }}
        map {{ key: 'b' value {{ size: 65536 distance: Euclid datatype: Float32 multivector_config {{ comparator: MaxSim }}
            quantization_config {{ product {{ compression: x32 }} }} }} }}
        map {{ key: 'c' value {{ size: 1 distance: Dot datatype: Uint8
            quantization_config {{ binary {{ encoding: OneAndHalfBits query_encoding {{ setting: Scalar4Bits }} }} }} }} }}
        map {{ key: 'd' value {{ size: 2 distance: Manhattan quantization_config {{ turboquant {{ bits: Bits1_5 }} }} }} }} }})",
        kHnsw);
}

TEST(GrpcCollections, InfoReportsCreationParameters) {
    const auto request = from_text<qdrant::CreateCollection>(fmt::format(
        R"(collection_name: 'c' hnsw_config {{ {} }} wal_config {{ {} }} optimizers_config {{ {} }} shard_number: 3
        on_disk_payload: false vectors_config {{ {} }} replication_factor: 2 write_consistency_factor: 2
        quantization_config {{ turboquant {{ bits: Bits8 always_ram: false }} }} sharding_method: Custom
        sparse_vectors_config {{ {} }} strict_mode_config {{ {} }} {} payload {{ memory: Cached }} id_tracker {{ memory: Cold }})",
        kHnsw, kWal, kOptimizers, dense_vectors(), kSparse, kLimits, kMetadata));
    auto decoded = decode_create_collection(request);
    ASSERT_TRUE(decoded.ok()) << decoded.error().message;

    cluster::CollectionInfo info;
    auto& config = info.config;
    config.params.vectors = decoded->vectors;
    config.params.sparse_vectors = decoded->sparse_vectors;
    config.params.custom_sharding = decoded->custom_sharding;
    config.params.shard_number = *decoded->shard_number;
    config.params.replication_factor = *decoded->replication_factor;
    config.params.write_consistency_factor = *decoded->write_consistency_factor;
    config.params.read_fan_out_factor = 4;
    config.params.read_fan_out_delay_ms = 5;
    config.params.on_disk_payload = *decoded->on_disk_payload;
    config.params.payload_memory = decoded->payload_memory;
    config.params.id_tracker_memory = decoded->id_tracker_memory;
    config.hnsw = decoded->hnsw.applied_to({});
    decoded->optimizers.apply_to(config.optimizers);
    config.wal = {*decoded->wal_capacity_mb, *decoded->wal_segments_ahead,
                  *decoded->wal_retain_closed};
    config.quantization = decoded->quantization;
    config.strict_mode_json = decoded->strict_mode_json;
    config.metadata_json = decoded->metadata_json;
    config.created_at = 1'700'000'000'123'456;
    info.status = cluster::CollectionStatus::kGrey;
    info.optimizer_error = "no space in /var/lib/somewhere/segment";
    info.points_count = 6;
    info.indexed_vectors_count = 7;
    info.segments_count = 8;
    info.update_queue_length = 9;
    info.deferred_points = 4;

    qdrant::CollectionInfo actual;
    ASSERT_TRUE(encode(info, actual).ok());
    expect_same(
        actual,
        from_text<qdrant::CollectionInfo>(fmt::format(
            R"(status: Grey optimizer_status {{ ok: false error: 'no space in segment' }} segments_count: 8 points_count: 6
            indexed_vectors_count: 7 update_queue {{ length: 9 deferred_points: 4 }} created_at {{ seconds: 1700000000 nanos: 123456000 }}
            config {{ params {{ shard_number: 3 on_disk_payload: false vectors_config {{ {} }} replication_factor: 2
                write_consistency_factor: 2 read_fan_out_factor: 4 sharding_method: Custom sparse_vectors_config {{ {} }}
                read_fan_out_delay_ms: 5 payload {{ memory: Cached }} id_tracker {{ memory: Cold }} }}
              hnsw_config {{ {} }} optimizer_config {{ {} }} wal_config {{ {} }}
              quantization_config {{ turboquant {{ bits: Bits8 always_ram: false }} }} strict_mode_config {{ {} }} {} }})",
            dense_vectors(), kSparse, kHnsw, kOptimizers, kWal, kLimits, kMetadata)));
}

TEST(GrpcCollections, InfoOmitsUnsetFields) {
    const auto request = from_text<qdrant::CreateCollection>(
        "collection_name: 'c' vectors_config { params { size: 4 distance: Dot } }");
    const auto decoded = decode_create_collection(request);
    ASSERT_TRUE(decoded.ok()) << decoded.error().message;
    EXPECT_FALSE(decoded->on_disk_payload || decoded->shard_number || decoded->quantization);
    EXPECT_EQ(decoded->strict_mode_json + decoded->metadata_json, "");
    EXPECT_TRUE(decoded->vectors.single);

    cluster::CollectionInfo info;
    info.config.params.vectors = decoded->vectors;
    qdrant::CollectionInfo actual;
    ASSERT_TRUE(encode(info, actual).ok());
    EXPECT_TRUE(actual.optimizer_status().ok());
    EXPECT_FALSE(actual.has_created_at());
    expect_same(
        actual.config(),
        from_text<qdrant::CollectionConfig>(
            R"(params { shard_number: 1 on_disk_payload: true vectors_config { params { size: 4 distance: Dot } }
                      replication_factor: 1 write_consistency_factor: 1 }
                    hnsw_config { m: 16 ef_construct: 100 full_scan_threshold: 10000 max_indexing_threads: 0 on_disk: false }
                    optimizer_config { deleted_threshold: 0.2 vacuum_min_vector_number: 1000 default_segment_number: 0
                      indexing_threshold: 10000 flush_interval_sec: 5 }
                    wal_config { wal_capacity_mb: 32 wal_segments_ahead: 0 wal_retain_closed: 1 })"));
}

TEST(GrpcCollections, DecodesCollectionPatch) {
    const auto patch = decode_collection_patch(from_text<qdrant::UpdateCollection>(
        R"(collection_name: 'c' optimizers_config { max_optimization_threads { setting: Auto } }
        params { replication_factor: 2 read_fan_out_factor: 0 read_fan_out_delay_ms: 3 on_disk_payload: true
          payload { memory: Cold } id_tracker { memory: Pinned } }
        vectors_config { params { on_disk: true memory: Cold quantization_config { disabled {} } hnsw_config { m: 0 } } }
        quantization_config { scalar { type: Int8 } } strict_mode_config {}
        metadata { key: 'gone' value { null_value: NULL_VALUE } })"));
    ASSERT_TRUE(patch.ok()) << patch.error().message;
    ASSERT_TRUE(patch->optimizers.max_optimization_threads.has_value());
    EXPECT_FALSE(patch->optimizers.max_optimization_threads->has_value());
    const auto& vector = patch->vectors.at("");
    ASSERT_TRUE(vector.quantization.has_value());
    EXPECT_FALSE(vector.quantization->has_value());
    EXPECT_EQ(vector.hnsw_config->m, 0U);
    EXPECT_EQ(vector.memory, model::Memory::kCold);
    EXPECT_TRUE(patch->quantization->has_value());
    EXPECT_EQ(patch->read_fan_out_factor, 0U);
    EXPECT_EQ(patch->read_fan_out_delay_ms, 3U);
    EXPECT_EQ(patch->id_tracker_memory, model::Memory::kPinned);
    EXPECT_FALSE(patch->write_consistency_factor.has_value());
    EXPECT_EQ(patch->strict_mode_json, "{}");
    EXPECT_EQ(patch->metadata_json, R"({"gone":null})");
}

TEST(GrpcCollections, RoundTripsPayloadIndexParams) {
    const std::vector<std::pair<const char*, const char*>> kinds{
        {"FieldTypeKeyword",
         "keyword_index_params { is_tenant: true on_disk: false enable_hnsw: true prefix {} "
         "memory: Cold }"},
        {"FieldTypeInteger",
         "integer_index_params { lookup: true range: false is_principal: true on_disk: true "
         "enable_hnsw: false memory: Cached }"},
        {"FieldTypeFloat",
         "float_index_params { is_principal: false on_disk: true nested: 'o[]' }"},
        {"FieldTypeGeo",
         "geo_index_params { on_disk: true enable_hnsw: false memory: Pinned nested: 'o[]' }"},
        {"FieldTypeBool", "bool_index_params { on_disk: true enable_hnsw: false nested: 'o[]' }"},
        {"FieldTypeDatetime", "datetime_index_params { is_principal: true memory: Pinned }"},
        {"FieldTypeUuid", "uuid_index_params { is_tenant: false nested: 'a.b[]' }"},
        {"FieldTypeText",
         "text_index_params { tokenizer: Code lowercase: false min_token_len: 2 max_token_len: 9 "
         "on_disk: true "
         "stopwords { languages: 'english' custom: 'x' custom: 'y' } phrase_matching: true "
         "stemmer { snowball { language: 'german' } } ascii_folding: true enable_hnsw: true "
         "memory: Cold "
         "scoring { type: Bm25 } nested: 'o[]' }"},
        {"FieldTypeText",
         "text_index_params { tokenizer: Word stopwords { languages: 'german' } stemmer { disabled "
         "{} } }"}};
    for (const auto& [type, params] : kinds) {
        SCOPED_TRACE(params);
        const auto request = from_text<qdrant::CreateFieldIndexCollection>(fmt::format(
            "field_name: 'f' field_type: {} field_index_params {{ {} }}", type, params));
        const auto schema = decode_field_schema(request);
        ASSERT_TRUE(schema.ok()) << schema.error().message;
        qdrant::PayloadSchemaInfo actual;
        encode(*schema, actual);
        expect_same(actual.params(), request.field_index_params());
        EXPECT_EQ(fmt::format("FieldType{}", qdrant::PayloadSchemaType_Name(actual.data_type())),
                  type);
    }
    const auto plain = decode_field_schema(
        from_text<qdrant::CreateFieldIndexCollection>("field_name: 'f' field_type: FieldTypeUuid"));
    ASSERT_TRUE(plain.ok());
    qdrant::PayloadSchemaInfo actual;
    encode(*plain, actual);
    EXPECT_FALSE(actual.has_params());
}

TEST(GrpcCollections, AcceptsLanguageCodes) {
    const auto schema = decode_field_schema(from_text<qdrant::CreateFieldIndexCollection>(
        "field_type: FieldTypeText field_index_params { text_index_params { tokenizer: Word "
        "stopwords { languages: 'en' languages: 'english' } stemmer { snowball { language: 'de' } "
        "} } }"));
    ASSERT_TRUE(schema.ok()) << schema.error().message;
    EXPECT_EQ(schema->text.stopwords, (text::Stopwords{{"english"}, {}, true}));
    EXPECT_EQ(schema->text.stemmer, "german");
}

TEST(GrpcCollections, RejectsInvalidCollectionConfig) {
    const std::vector<std::pair<const char*, const char*>> cases{
        {"vectors_config { params { distance: Dot } }",
         "VectorParams size must be greater than zero"},
        {"vectors_config { params { size: 4 } }",
         "Malformed distance parameter, unexpected value: 0"},
        {"vectors_config { params { size: 4 distance: Dot datatype: 77 } }",
         "Cannot convert datatype: 77"},
        {"vectors_config { params { size: 4 distance: Dot multivector_config { comparator: 3 } } }",
         "Unknown multi vector comparator"},
        {"quantization_config { scalar {} }", "Unknown quantization type"},
        {"sparse_vectors_config { map { key: 's' value { modifier: 9 } } }",
         "Cannot convert sparse modifier: 9"},
        {"vectors_config { params { size: 65537 distance: Dot } } shard_number: 0",
         "Validation error in body: [vectors.size: value 65537 invalid, must be from 1 to 65536; "
         "shard_number: "
         "value 0 invalid, must be 1 or larger]"},
        {"payload { memory: Pinned }",
         "Validation error in body: [payload.memory: `pinned` memory placement is not supported "
         "for payload storage]"}};
    for (const auto& [text, expected] : cases) {
        const auto decoded = decode_create_collection(from_text<qdrant::CreateCollection>(text));
        ASSERT_FALSE(decoded.ok()) << text;
        EXPECT_EQ(decoded.error().message, expected);
    }
}

TEST(GrpcCollections, RejectsInvalidPayloadIndex) {
    const std::vector<std::pair<const char*, const char*>> cases{
        {"", "Can't auto-detect field type, please specify `field_schema` in the request"},
        {"field_index_params { bool_index_params {} }", "field type is missing"},
        {"field_type: FieldTypeKeyword field_index_params { bool_index_params {} }",
         "field_type (Keyword) and field_index_params do not match"},
        {"field_type: FieldTypeText field_index_params { text_index_params {} }",
         "unknown tokenizer type"},
        {"field_type: FieldTypeInteger field_index_params { integer_index_params { lookup: false "
         "range: false } }",
         "Validation error in body: [the 'lookup' and 'range' capabilities can't be both "
         "disabled]"}};
    for (const auto& [text, expected] : cases) {
        const auto schema =
            decode_field_schema(from_text<qdrant::CreateFieldIndexCollection>(text));
        ASSERT_FALSE(schema.ok()) << text;
        EXPECT_EQ(schema.error().message, expected);
    }
}

TEST(GrpcCollections, DecodesNewNamedVectors) {
    const auto dense = decode_new_vector(from_text<qdrant::CreateVectorNameRequest>(
        "dense_config { size: 3 distance: Euclid datatype: Turbo8 multivector_config {} }"));
    ASSERT_TRUE(dense.ok()) << dense.error().message;
    EXPECT_EQ(std::get<model::VectorParams>(*dense),
              (model::VectorParams{.size = 3,
                                   .distance = model::Distance::kEuclid,
                                   .datatype = model::Datatype::kTurbo8,
                                   .multivector = true}));
    const auto sparse = decode_new_vector(from_text<qdrant::CreateVectorNameRequest>(
        "sparse_config { modifier: Idf datatype: Float16 }"));
    ASSERT_TRUE(sparse.ok()) << sparse.error().message;
    EXPECT_TRUE(std::get<model::SparseVectorParams>(*sparse).uses_idf());
    EXPECT_FALSE(decode_new_vector({}).ok());
    EXPECT_EQ(decode_new_vector(
                  from_text<qdrant::CreateVectorNameRequest>("dense_config { distance: Dot }"))
                  .error()
                  .code,
              ErrorCode::kValidation);
}

TEST(GrpcCollections, DecodesClusterOperations) {
    const auto read = [](const char* text) {
        return decode_cluster_operation(
            from_text<qdrant::UpdateCollectionClusterSetupRequest>(text));
    };
    const auto move =
        read("move_shard { shard_id: 1 from_peer_id: 2 to_peer_id: 3 method: WalDelta }");
    ASSERT_TRUE(move.ok()) << move.error().message;
    const auto& transfer = std::get<cluster::TransferShard>(*move);
    EXPECT_FALSE(transfer.keep_source);
    EXPECT_EQ(transfer.key, (meta::TransferKey{ShardId(1), std::nullopt, PeerId(2), PeerId(3)}));
    EXPECT_EQ(transfer.method, meta::TransferMethod::kWalDelta);
    const auto key = read(
        "create_shard_key { shard_key { number: 7 } placement: 5 initial_state: Partial "
        "shards_number: 2 }");
    ASSERT_TRUE(key.ok()) << key.error().message;
    const auto& create = std::get<cluster::CreateShardingKey>(*key);
    EXPECT_EQ(create.key, model::ShardKey(std::uint64_t{7}));
    EXPECT_EQ(create.placement, std::vector<PeerId>{PeerId(5)});
    EXPECT_EQ(create.initial_state, "Partial");
    const auto replicate = read(
        "replicate_points { from_shard_key { keyword: 'a' } to_shard_key { keyword: 'b' } filter "
        "{} }");
    ASSERT_TRUE(replicate.ok()) << replicate.error().message;
    EXPECT_TRUE(std::get<cluster::ReplicatePoints>(*replicate).filter.has_value());

    EXPECT_EQ(read("").error().message, "operation is missing");
    EXPECT_EQ(read("replicate_shard { from_peer_id: 2 to_peer_id: 2 }").error().message,
              "Validation error in body: [to_peer_id: must not match from_peer_id, both are 2]");
    EXPECT_FALSE(read("delete_shard_key {}").ok());
}

}  // namespace
}  // namespace qdrantd::grpc_api
