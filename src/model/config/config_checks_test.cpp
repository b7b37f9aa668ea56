// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/config/config_checks.hpp>

#include <gtest/gtest.h>

namespace qdrantd::model {
namespace {

template <typename Request>
std::vector<std::string> issues_in(const Request& request) {
    std::vector<std::string> issues;
    check(request, [&issues](std::string_view path, std::string_view detail) {
        issues.push_back(std::string(path) + ": " + std::string(detail));
    });
    return issues;
}

using Issues = std::vector<std::string>;

TEST(ConfigChecks, ReportEveryIssueOfANewCollection) {
    CreateCollection request;
    request.vectors.single = true;
    auto& vector = request.vectors.by_name[""];
    vector.size = 65537;
    vector.memory = Memory::kPinned;
    request.shard_number = 0;
    request.replication_factor = 1;
    request.payload_memory = Memory::kPinned;
    request.hnsw.ef_construct = 3;
    request.optimizers.deleted_threshold = 1.5;
    request.wal_capacity_mb = 0;
    request.quantization = QuantizationConfig{ScalarQuantization{0.4}, {}, {}};
    EXPECT_EQ(
        issues_in(request),
        (Issues{
            "vectors.size: value 65537 invalid, must be from 1 to 65536",
            "vectors.memory: `pinned` memory placement is not supported for dense vector storage",
            "shard_number: value 0 invalid, must be 1 or larger",
            "payload.memory: `pinned` memory placement is not supported for payload storage",
            "hnsw_config.ef_construct: value 3 invalid, must be 4 or larger",
            "optimizers_config.deleted_threshold: value 1.5 invalid, must be from 0.0 to 1.0",
            "wal_config.wal_capacity_mb: value 0 invalid, must be 1 or larger",
            "quantization_config.scalar.quantile: value 0.4 invalid, must be from 0.5 to 1.0"}));
}

TEST(ConfigChecks, HideNamesThatTheClientGave) {
    CollectionPatch patch;
    patch.vectors["mine"].hnsw_config.emplace().ef_construct = 0;
    patch.optimizers.vacuum_min_vector_number = 99;
    EXPECT_EQ(issues_in(patch),
              (Issues{"vectors.?.hnsw_config.ef_construct: value 0 invalid, must be 4 or larger",
                      "optimizers_config.vacuum_min_vector_number: value 99 invalid, must be 100 "
                      "or larger"}));
}

TEST(ConfigChecks, RejectIndexesThatCannotMatch) {
    FieldSchema schema;
    schema.type = FieldType::kInteger;
    schema.lookup = false;
    EXPECT_EQ(issues_in(schema), Issues());
    schema.range = false;
    EXPECT_EQ(issues_in(schema),
              Issues{": the 'lookup' and 'range' capabilities can't be both disabled"});
    schema = FieldSchema();
    schema.type = FieldType::kText;
    schema.text.min_token_len = 3;
    schema.text.max_token_len = 3;
    EXPECT_EQ(issues_in(schema), Issues());
    schema.text.max_token_len = 2;
    EXPECT_EQ(issues_in(schema), Issues{": min_token_len can't be greater than max_token_len"});
}

TEST(ConfigChecks, CountCharactersOfVectorNames) {
    std::string name;
    for (int i = 0; i < 255; ++i)
        name += "é";
    EXPECT_TRUE(check_vector_name_length(name).ok());
    EXPECT_FALSE(check_vector_name_length(name + "x").ok());
    EXPECT_EQ(check_vector_name_length("").error().code, ErrorCode::kValidation);
}

TEST(ConfigChecks, RejectSizesBeyondThirtyTwoBits) {
    const NewVector vector = VectorParams{.size = vector_size(1ULL << 32U)};
    ASSERT_EQ(issues_in(vector).size(), 1U);
    EXPECT_EQ(vector_size(4), 4U);
}

}  // namespace
}  // namespace qdrantd::model
