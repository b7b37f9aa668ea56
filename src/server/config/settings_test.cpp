// SPDX-License-Identifier: Apache-2.0
#include "server/config/settings.hpp"

#include <fstream>
#include <sstream>

#include <gtest/gtest.h>

#include "server/wiring.hpp"

namespace qdrantd {
namespace {

/// Provides a working directory for the configuration files of a test.
class SettingsTest : public ::testing::Test {
  protected:
    void SetUp() override {
        const auto* info = ::testing::UnitTest::GetInstance()->current_test_info();
        directory_ = std::filesystem::path(::testing::TempDir()) /
                     (std::string("qdrantd_settings_") + info->name());
        std::filesystem::remove_all(directory_);
        std::filesystem::create_directories(directory_ / "config");
    }
    void TearDown() override { std::filesystem::remove_all(directory_); }

    void write(const std::string& name, const std::string& text) {
        std::ofstream(directory_ / name) << text;
    }
    Result<LoadedSettings> load(const Environment& environment = {},
                                const CommandLine& flags = {}) {
        return load_settings(flags, environment, directory_);
    }
    Settings loaded(const Environment& environment = {}, const CommandLine& flags = {}) {
        auto result = load(environment, flags);
        EXPECT_TRUE(result.ok()) << result.error().message;
        return result.ok() ? result->settings : Settings{};
    }
    /// Expects loading to fail, and returns the error message.
    std::string load_error(const Environment& environment = {}) {
        auto result = load(environment);
        EXPECT_FALSE(result.ok());
        return result.ok() ? "" : result.error().message;
    }

    std::filesystem::path directory_;
};

bool mentions(const std::vector<SettingsDiagnostic>& notes, std::string_view text,
              bool error = false) {
    return std::any_of(notes.begin(), notes.end(), [&](const SettingsDiagnostic& note) {
        return note.error == error && note.text.find(text) != std::string::npos;
    });
}

TEST_F(SettingsTest, StartsWithoutAnyFile) {
    const auto result = load();
    ASSERT_TRUE(result.ok()) << result.error().message;
    EXPECT_EQ(result->settings, Settings{});
    EXPECT_TRUE(mentions(result->notes, "Config file not found: config/config"));
    EXPECT_TRUE(mentions(result->notes, "Config file not found: config/development"));
    EXPECT_EQ(result->notes.size(), 2U);
}

TEST_F(SettingsTest, SourcesOverrideInOrderOfPrecedence) {
    write("config/config.yaml", "service: {http_port: 1, max_workers: 1}\nlog_level: WARN\n");
    EXPECT_EQ(loaded().service.http_port, 1);
    write("config/production.yml", "service: {http_port: 2}\n");
    write("config/development.yaml", "service: {http_port: 3}\n");
    EXPECT_EQ(loaded({{"RUN_MODE", "production"}}).service.http_port, 2);
    EXPECT_EQ(loaded().service.http_port, 3);
    write("config/local.yaml", "service: {http_port: 4}\n");
    EXPECT_EQ(loaded().service.http_port, 4);
    write("mine.yaml", "service: {http_port: 5}\n");
    CommandLine flags;
    flags.config_path = "mine.yaml";
    EXPECT_EQ(loaded({}, flags).service.http_port, 5);
    const auto overridden = loaded({{"QDRANT__SERVICE__HTTP_PORT", "6"}}, flags);
    EXPECT_EQ(overridden.service.http_port, 6);
    // Keys that no later source sets keep their values.
    EXPECT_EQ(overridden.service.max_workers, 1U);
    EXPECT_EQ(overridden.logger.log_level, "WARN");
}

TEST_F(SettingsTest, ConfigPathIsFoundWithAndWithoutItsExtension) {
    write("mine.yml", "service: {http_port: 5}\n");
    CommandLine flags;
    flags.config_path = "mine";
    EXPECT_EQ(loaded({}, flags).service.http_port, 5);
    flags.config_path = (directory_ / "mine.yml").string();
    EXPECT_EQ(loaded({}, flags).service.http_port, 5);
}

TEST_F(SettingsTest, MissingConfigPathLogsAnErrorLikeQdrant) {
    CommandLine flags;
    flags.config_path = "gone.yaml";
    const auto result = load({}, flags);
    ASSERT_TRUE(result.ok());
    EXPECT_TRUE(mentions(result->notes, "Config file not found: gone.yaml", true));
}

TEST_F(SettingsTest, NullReplacesAMapAndUnsetsAnOption) {
    write("config/config.yaml",
          "service: {grpc_port: 1234}\nstorage: {performance: {max_search_threads: 3}}\n");
    write("config/local.yaml", "service: {grpc_port: null}\nstorage: {performance: ~}\n");
    const auto settings = loaded();
    EXPECT_EQ(settings.service.grpc_port, std::nullopt);
    EXPECT_EQ(settings.storage.performance.max_search_threads, 0U);
}

TEST_F(SettingsTest, TransfersHaveLimitsAndAMethod) {
    write("config/config.yaml",
          "storage: {shard_transfer_method: null, performance: {incoming_shard_transfers_limit: "
          "null, outgoing_shard_transfers_limit: 0}}\n");
    auto storage = loaded().storage;
    EXPECT_EQ(storage.shard_transfer_method, std::nullopt);
    EXPECT_EQ(storage.performance.incoming_shard_transfers_limit, std::nullopt);
    EXPECT_EQ(storage.performance.outgoing_shard_transfers_limit, 0U);
    write("config/config.yaml", "storage: {shard_transfer_method: stream_records}\n");
    storage = loaded({{"QDRANT__CLUSTER__REPLICATION__LOG_TAIL_MB", "7"}}).storage;
    EXPECT_EQ(storage.shard_transfer_method, meta::TransferMethod::kStreamRecords);
    EXPECT_EQ(storage.performance.incoming_shard_transfers_limit, 1U);
    EXPECT_NE(
        load_error({{"QDRANT__STORAGE__SHARD_TRANSFER_METHOD", "mail"}}).find("expected one of"),
        std::string::npos);
}

TEST_F(SettingsTest, UnknownKeysAreIgnored) {
    write("config/config.yaml",
          "gpu: {indexing: true}\nfuture: [1, {a: 2}]\nservice: {unheard_of: {a: b}}\n");
    EXPECT_EQ(loaded({{"QDRANT__NO__SUCH__KEY", "1"}, {"QDRANT__", "x"}}), Settings{});
}

TEST_F(SettingsTest, VariablesIgnoreCaseAndKeepSingleUnderscores) {
    const auto settings = loaded({{"qdrant__Storage__On_Disk_Payload", "OFF"},
                                  {"QDRANT__STORAGE__WAL__WAL_CAPACITY_MB", "64"},
                                  {"QDRANT__STORAGE__OPTIMIZERS__DELETED_THRESHOLD", "0.5"},
                                  {"QDRANT__LOG_LEVEL", "debug"},
                                  {"QDRANT__STORAGE__DURABILITY", "interval"},
                                  {"NOT_QDRANT__SERVICE__HTTP_PORT", "1"}});
    EXPECT_FALSE(settings.storage.on_disk_payload);
    EXPECT_EQ(settings.storage.wal_capacity_mb, 64U);
    EXPECT_DOUBLE_EQ(settings.storage.optimizers.deleted_threshold, 0.5);
    EXPECT_EQ(settings.logger.log_level, "debug");
    EXPECT_EQ(settings.storage.durability, DurabilityMode::kInterval);
    EXPECT_EQ(settings.service.http_port, 6333);
}

TEST_F(SettingsTest, BooleanWordsInAnyCaseAlsoAsNumbers) {
    for (const auto* word : {"1", "true", "On", "YES"}) {
        EXPECT_TRUE(loaded({{"QDRANT__TELEMETRY_DISABLED", word}}).telemetry_disabled) << word;
    }
    for (const auto* word : {"0", "False", "off", "nO"}) {
        EXPECT_FALSE(loaded({{"QDRANT__SERVICE__ENABLE_CORS", word}}).service.enable_cors) << word;
    }
    EXPECT_EQ(loaded({{"QDRANT__STORAGE__HNSW_INDEX__M", "true"}}).storage.hnsw_index.m, 1U);
}

TEST_F(SettingsTest, EmptyVariableIsFatalForNumbersAndHarmlessForKeys) {
    EXPECT_NE(load_error({{"QDRANT__SERVICE__HTTP_PORT", ""}}).find("found ''"), std::string::npos);
    EXPECT_NE(load_error({{"QDRANT__SERVICE__ENABLE_CORS", ""}}).find("found ''"),
              std::string::npos);
    EXPECT_EQ(loaded({{"QDRANT__SERVICE__API_KEY", ""}}).service.api_key, "");
}

TEST_F(SettingsTest, ShortAndLongNamesOfThresholdsAreOneKey) {
    write("config/config.yaml", "storage: {optimizers: {indexing_threshold_kb: 1}}\n");
    write("config/local.yaml", "storage: {optimizers: {indexing_threshold: 2}}\n");
    EXPECT_EQ(loaded().storage.optimizers.indexing_threshold_kb, 2U);
    EXPECT_EQ(loaded({{"QDRANT__STORAGE__HNSW_INDEX__FULL_SCAN_THRESHOLD", "7"}})
                  .storage.hnsw_index.full_scan_threshold_kb,
              7U);
}

TEST_F(SettingsTest, ListsEveryErrorWithItsOrigin) {
    write("config/config.yaml",
          "service:\n"
          "  http_port: 65536\n"
          "  enable_cors: maybe\n"
          "  host: [a, b]\n"
          "storage:\n"
          "  durability: sometimes\n"
          "  storage_path: ''\n"
          "  hnsw_index:\n"
          "    m: {a: 1}\n"
          "    ef_construct: 1.5\n"
          "  on_disk_payload: null\n"
          "logger: {format: xml, log_level: loud}\n");
    write("config/local.yaml", "cluster: {peer_id: -1}\n");
    const auto text = load_error({{"QDRANT__STORAGE__OPTIMIZERS__DELETED_THRESHOLD", "half"}});
    for (const auto* line :
         {"the configuration has 12 errors:",
          "service.http_port: expected an integer from 0 to 65535, found '65536' "
          "(config/config.yaml line 2)",
          "service.enable_cors: expected true or false, found 'maybe' (config/config.yaml line 3)",
          "service.host: expected text, found a list (config/config.yaml line 4)",
          "storage.durability: expected one of disk, interval, os, found 'sometimes' "
          "(config/config.yaml line 6)",
          "storage.storage_path: must not be empty (config/config.yaml line 7)",
          "storage.hnsw_index.m: expected an integer, found keys below it (config/config.yaml line "
          "9)",
          "storage.hnsw_index.ef_construct: expected an integer from 0 to 4294967295, found '1.5' "
          "(config/config.yaml line 10)",
          "storage.on_disk_payload: expected true or false, found null (config/config.yaml line "
          "11)",
          "logger.format: expected one of text, json, found 'xml' (config/config.yaml line 12)",
          "logger.log_level: expected a level such as INFO or debug,target=trace, found 'loud' "
          "(config/config.yaml line 12)",
          "cluster.peer_id: expected an integer from 0 to 18446744073709551615, found '-1' "
          "(config/local.yaml line 1)",
          "storage.optimizers.deleted_threshold: expected a number, found 'half' (variable "
          "QDRANT__STORAGE__OPTIMIZERS__DELETED_THRESHOLD)"}) {
        EXPECT_NE(text.find(line), std::string::npos) << line << "\n" << text;
    }
}

TEST_F(SettingsTest, ListsMalformedFilesWithOtherErrors) {
    write("config/config.yaml", "service: {http_port: [\n");
    write("config/local.yaml", "- just\n- a list\n");
    const auto text = load_error({{"QDRANT__SERVICE__HTTP_PORT", "x"}});
    EXPECT_NE(text.find("3 errors"), std::string::npos) << text;
    EXPECT_NE(text.find("config/config.yaml line"), std::string::npos) << text;
    EXPECT_NE(text.find("config/local.yaml: expected keys and values"), std::string::npos) << text;
}

TEST_F(SettingsTest, RejectsDeepNesting) {
    std::string text;
    for (int i = 0; i < 40; ++i)
        text += std::string(static_cast<std::size_t>(i), ' ') + "a:\n";
    write("config/config.yaml", text + std::string(40, ' ') + "b: 1\n");
    EXPECT_NE(load_error().find("nested too deeply"), std::string::npos);
}

TEST_F(SettingsTest, WarnsAboutUnknownKeys) {
    write("config/config.yaml", "storge: {on_disk_payload: true}\nlog_level: INFO\n");
    const auto result = load({{"QDRANT__SERVICE__HTP_PORT", "7"}});
    ASSERT_TRUE(result.ok()) << result.error().message;
    EXPECT_TRUE(mentions(result->notes, "storge.on_disk_payload is not a known setting"));
    EXPECT_TRUE(mentions(result->notes, "service.htp_port is not a known setting"));
    EXPECT_FALSE(mentions(result->notes, "log_level is not a known setting"));
}

TEST_F(SettingsTest, ExplainsWhyAQdrantSettingIsIgnored) {
    const auto result = load({{"QDRANT__GPU__INDEXING", "true"},
                              {"QDRANT__GPU__FORCE_HALF_PRECISION", "false"},
                              {"QDRANT__STORAGE__MMAP_ADVICE", "random"},
                              {"QDRANT__STORAGE__PERFORMANCE__IO_URING", "auto"}});
    ASSERT_TRUE(result.ok()) << result.error().message;
    EXPECT_TRUE(mentions(result->notes, "gpu.indexing has no effect: HNSW graphs are built on"));
    EXPECT_TRUE(mentions(result->notes, "storage.performance.io_uring has no effect: "));
    EXPECT_FALSE(mentions(result->notes, "force_half_precision"));
    EXPECT_FALSE(mentions(result->notes, "mmap_advice"));
}

TEST_F(SettingsTest, LimitsReachTheNode) {
    const auto settings =
        loaded({{"QDRANT__STORAGE__QUOTAS__ENABLED", "true"},
                {"QDRANT__STORAGE__QUOTAS__MAX_DISK_USAGE_PERCENT", "90"},
                {"QDRANT__STORAGE__LOW_MEMORY_MODE", "no_populate"},
                {"QDRANT__STORAGE__PERFORMANCE__UPDATE_RATE_LIMIT", "3"},
                {"QDRANT__STORAGE__PERFORMANCE__MAX_OPTIMIZATION_RUNTIME_THREADS", "1"},
                {"QDRANT__STORAGE__PERFORMANCE__MAX_CONCURRENT_SHARD_LOADS", "2"},
                {"QDRANT__STORAGE__OPTIMIZERS_OVERWRITE__MAX_OPTIMIZATION_THREADS", "0"}});
    EXPECT_EQ(settings.storage.low_memory_mode, LowMemoryMode::kNoPopulate);
    const auto options = to_node_options(settings, 8);
    EXPECT_EQ(options.quotas, (model::QuotaConfig{true, std::nullopt, 90, std::nullopt}));
    EXPECT_EQ(options.updates_max, 3U);
    EXPECT_EQ(options.background_threads, 1U);
    EXPECT_EQ(options.shard_open_concurrency, 2U);
    model::OptimizersConfig optimizers;
    options.optimizers.apply_to(optimizers);
    EXPECT_TRUE(optimizers.is_disabled());
    EXPECT_EQ(optimizers.indexing_threshold, 10000U);
}

TEST_F(SettingsTest, ClampsOutOfRangeValuesWithANote) {
    write("config/config.yaml",
          "storage: {hnsw_index: {ef_construct: 2}, optimizers: {deleted_threshold: 1.5}, "
          "collection: {shard_number: 0}}\nservice: {http_keep_alive_timeout_sec: 0}\n");
    const auto result = load();
    ASSERT_TRUE(result.ok()) << result.error().message;
    EXPECT_EQ(result->settings.storage.hnsw_index.ef_construct, 4U);
    EXPECT_DOUBLE_EQ(result->settings.storage.optimizers.deleted_threshold, 1.0);
    EXPECT_EQ(result->settings.storage.collection.shard_number, 1U);
    EXPECT_EQ(result->settings.service.http_keep_alive_timeout_sec, 1U);
    EXPECT_TRUE(mentions(result->notes,
                         "storage.hnsw_index.ef_construct: 2 is below 4, which is used instead "
                         "(config/config.yaml line 1)"));
    EXPECT_TRUE(mentions(result->notes, "deleted_threshold: 1.5 is above 1"));
    EXPECT_TRUE(mentions(result->notes, "storage.collection.shard_number: 0 is below 1"));
    EXPECT_TRUE(mentions(result->notes, "http_keep_alive_timeout_sec: 0 is below 1"));
}

TEST_F(SettingsTest, RejectsUnsupportedValues) {
    const std::vector<std::pair<std::string, std::string>> cases = {
        {"QDRANT__SERVICE__VERIFY_HTTPS_CLIENT_CERTIFICATE",
         "service.verify_https_client_certificate: needs service.enable_tls: true"},
        {"QDRANT__AUDIT__ROTATION", "audit.rotation: expected one of daily, hourly, found '1'"},
        {"QDRANT__STORAGE__COLLECTION__STRICT_MODE",
         "storage.collection.strict_mode: expected a map"},
        {"QDRANT__STORAGE__COLLECTION__STRICT_MODE__ENABLED",
         "storage.collection.strict_mode: strict_mode_config.enabled: invalid type"},
        {"QDRANT__STORAGE__COLLECTION__QUANTIZATION__THING",
         "storage.collection.quantization: unknown method of quantization"},
    };
    for (const auto& [variable, text] : cases) {
        EXPECT_NE(load_error({{variable, "1"}}).find(text), std::string::npos) << variable;
    }
}

TEST_F(SettingsTest, CertificateVerificationRequiresACa) {
    for (const auto* variable :
         {"QDRANT__CLUSTER__P2P__ENABLE_TLS", "QDRANT__SERVICE__VERIFY_HTTPS_CLIENT_CERTIFICATE"}) {
        const auto text = load_error({{variable, "true"},
                                      {"QDRANT__SERVICE__ENABLE_TLS", "true"},
                                      {"QDRANT__TLS__CA_CERT", ""}});
        EXPECT_NE(text.find("needs tls.ca_cert"), std::string::npos) << text;
    }
}

TEST_F(SettingsTest, WarnsAboutWeakOrMissingKeys) {
    const auto notes = [this](const Environment& environment) {
        const auto result = load(environment);
        EXPECT_TRUE(result.ok());
        return result->notes;
    };
    const std::pair tokens{"QDRANT__SERVICE__JWT_RBAC", "true"};
    const std::pair cluster{"QDRANT__CLUSTER__ENABLED", "true"};
    EXPECT_TRUE(
        mentions(notes({tokens, {"QDRANT__SERVICE__API_KEY", "short"}}), "has only 5 bytes"));
    EXPECT_TRUE(mentions(notes({tokens}), "jwt_rbac has no effect"));
    EXPECT_TRUE(mentions(notes({cluster}), "no service.api_key is set"));
    EXPECT_TRUE(mentions(notes({cluster, {"QDRANT__SERVICE__READ_ONLY_API_KEY", "r"}}),
                         "peers cannot authenticate to each other"));
    EXPECT_FALSE(mentions(notes({cluster, {"QDRANT__SERVICE__API_KEY", "k"}}), "p2p"));
}

TEST_F(SettingsTest, ReadsCollectionDefaultsInTheApiFormat) {
    write("config/config.yaml",
          "storage: {collection: {vectors: {memory: cold}, quantization: {scalar: {type: int8, "
          "quantile: 0.99}}, strict_mode: {enabled: true, max_query_limit: 7}}}\n");
    const auto collection =
        loaded({{"QDRANT__STORAGE__COLLECTION__QUANTIZATION__SCALAR__ALWAYS_RAM", "true"}})
            .storage.collection;
    EXPECT_EQ(collection.vectors_memory, model::Memory::kCold);
    EXPECT_EQ(collection.quantization,
              (model::QuantizationConfig{model::ScalarQuantization{0.99}, true, std::nullopt}));
    EXPECT_EQ(collection.strict_mode_json, R"({"enabled":true,"max_query_limit":7})");
}

TEST_F(SettingsTest, ReadsReplicaPlacementSettings) {
    const auto cluster = loaded({{"QDRANT__CLUSTER__ZONE", "eu-1"},
                                 {"QDRANT__CLUSTER__AUTOPILOT__ENABLED", "true"},
                                 {"QDRANT__CLUSTER__AUTOPILOT__GRACE_SEC", "5"},
                                 {"QDRANT__CLUSTER__REPLICATION__COPY_BYTES_PER_SEC", "65536"}})
                             .cluster;
    EXPECT_EQ(cluster.zone, "eu-1");
    EXPECT_EQ(cluster.autopilot, (AutopilotSettings{true, 5, 2}));
    EXPECT_EQ(cluster.copy_bytes_per_sec, 65536U);
    EXPECT_NE(
        load_error({{"QDRANT__CLUSTER__ZONE", "a b"}}).find("cluster.zone: expected up to 64"),
        std::string::npos);
    EXPECT_NE(load_error({{"QDRANT__CLUSTER__REPLICATION__COPY_BYTES_PER_SEC", "10"}})
                  .find("copy_bytes_per_sec: expected 0 or at least 65536, found 10"),
              std::string::npos);
}

TEST_F(SettingsTest, FlagsReachTheSettings) {
    CommandLine flags;
    flags.uri = "http://a:6335";
    flags.bootstrap = {"http://b:6335/", "http://c:6335"};
    flags.reinit = true;
    flags.disable_telemetry = true;
    const auto settings = loaded({}, flags);
    EXPECT_EQ(settings.cluster.uri, "http://a:6335/");
    EXPECT_EQ(settings.cluster.bootstrap,
              (std::vector<std::string>{"http://b:6335/", "http://c:6335/"}));
    EXPECT_TRUE(settings.cluster.reinit);
    EXPECT_TRUE(settings.telemetry_disabled);
}

TEST_F(SettingsTest, IgnoresItsOwnUriInBootstrap) {
    CommandLine flags;
    flags.uri = "http://a:6335";
    flags.bootstrap = {"http://a:6335/"};
    const auto result = load({}, flags);
    ASSERT_TRUE(result.ok());
    EXPECT_TRUE(result->settings.cluster.bootstrap.empty());
    EXPECT_TRUE(mentions(result->notes, "--bootstrap names this peer itself"));
    EXPECT_TRUE(mentions(result->notes, "--uri has no effect while cluster.enabled is false"));
}

TEST_F(SettingsTest, ListsInvalidFlagsWithOtherErrors) {
    CommandLine flags;
    flags.uri = "ftp://a:6335";
    flags.bootstrap = {"http://b:6335", "http://c:x"};
    const auto result = load({{"QDRANT__SERVICE__HTTP_PORT", "x"}}, flags);
    ASSERT_FALSE(result.ok());
    const auto& text = result.error().message;
    EXPECT_NE(text.find("3 errors"), std::string::npos) << text;
    EXPECT_NE(text.find("--uri: "), std::string::npos) << text;
    EXPECT_NE(text.find("ftp://a:6335"), std::string::npos) << text;
    EXPECT_NE(text.find("--bootstrap: "), std::string::npos) << text;
    EXPECT_NE(text.find("http://c:x"), std::string::npos) << text;
}

TEST_F(SettingsTest, BothLogLevelsGiveANote) {
    write("config/config.yaml", "log_level: DEBUG\nlogger: {log_level: ERROR}\n");
    const auto result = load();
    ASSERT_TRUE(result.ok());
    EXPECT_EQ(result->settings.logger.log_level, "ERROR");
    EXPECT_TRUE(mentions(result->notes, "log_level is ignored"));
}

TEST_F(SettingsTest, SearchTimeoutAppliesToReads) {
    EXPECT_EQ(to_server_options(loaded(), 2).read_timeout, std::chrono::seconds(60));
    const auto settings = loaded({{"QDRANT__STORAGE__PERFORMANCE__SEARCH_TIMEOUT_SEC", "7"}});
    EXPECT_EQ(to_server_options(settings, 2).read_timeout, std::chrono::seconds(7));
    EXPECT_EQ(to_node_options(settings, 2).read_timeout, std::chrono::seconds(7));
}

TEST_F(SettingsTest, FileLogNeedsAFile) {
    EXPECT_NE(load_error({{"QDRANT__LOGGER__ON_DISK__ENABLED", "1"}})
                  .find("logger.on_disk.log_file: is required"),
              std::string::npos);
}

TEST_F(SettingsTest, BackupsHaveOneTarget) {
    const auto settings = loaded({{"QDRANT__BACKUPS__FOLDER", "/mnt/backups"},
                                  {"QDRANT__BACKUPS__SCHEDULE", "6h"},
                                  {"QDRANT__BACKUPS__KEEP", "3"}});
    const auto options = to_node_options(settings, 2).backups;
    EXPECT_EQ(options.directory, "/mnt/backups");
    EXPECT_FALSE(options.s3);
    EXPECT_EQ(options.schedule->period, std::chrono::hours(6));
    EXPECT_EQ(options.keep, 3U);
    EXPECT_NE(load_error({{"QDRANT__BACKUPS__FOLDER", "/a"}, {"QDRANT__BACKUPS__S3__BUCKET", "b"}})
                  .find("set only one target"),
              std::string::npos);
    EXPECT_NE(load_error({{"QDRANT__BACKUPS__SCHEDULE", "6h"}}).find("needs a target"),
              std::string::npos);
    EXPECT_NE(
        load_error({{"QDRANT__BACKUPS__FOLDER", "/a"}, {"QDRANT__BACKUPS__SCHEDULE", "often"}})
            .find("backups.schedule"),
        std::string::npos);
    const auto without_key = load_error(
        {{"QDRANT__BACKUPS__S3__BUCKET", "b"}, {"QDRANT__BACKUPS__S3__SECRET_KEY", "hush"}});
    EXPECT_NE(without_key.find("backups.s3.access_key"), std::string::npos);
    EXPECT_EQ(without_key.find("hush"), std::string::npos);
}

TEST_F(SettingsTest, SnapshotsInS3FallBackToAwsVariables) {
    write("config/config.yaml",
          "storage: {snapshots_config: {snapshots_storage: s3, s3_config: {bucket: b, "
          "endpoint_url: ''}}}");
    EXPECT_NE(load_error().find("s3_config.access_key"), std::string::npos);
    Environment variables{{"AWS_ACCESS_KEY_ID", "a"},
                          {"AWS_SECRET_ACCESS_KEY", "s"},
                          {"AWS_SESSION_TOKEN", "t"},
                          {"AWS_DEFAULT_REGION", "r"},
                          {"AWS_ENDPOINT_URL", "http://store.test"}};
    auto target = to_node_options(loaded(variables), 2).snapshots.s3;
    ASSERT_TRUE(target);
    EXPECT_EQ(target->credentials, (cluster::S3Credentials{"a", "s", "t"}));
    EXPECT_EQ(target->region, "r");
    EXPECT_EQ(target->endpoint, "http://store.test");
    EXPECT_EQ(target->prefix, "./snapshots");

    variables.emplace_back("QDRANT__STORAGE__SNAPSHOTS_CONFIG__S3_CONFIG__ACCESS_KEY", "own");
    variables.emplace_back("QDRANT__STORAGE__SNAPSHOTS_CONFIG__S3_CONFIG__SECRET_KEY", "secret");
    EXPECT_EQ(loaded(variables).storage.snapshots_s3.value().credentials,
              (cluster::S3Credentials{"own", "secret", ""}));
    variables.emplace_back("QDRANT__STORAGE__SNAPSHOTS_PATH", "../snapshots");
    EXPECT_NE(load_error(variables).find("storage.snapshots_path"), std::string::npos);
}

TEST_F(SettingsTest, TheSnapshotBucketIsCheckedOnlyIfItIsUsed) {
    write("config/config.yaml",
          "storage: {snapshots_config: {s3_config: {bucket: '', endpoint_url: nowhere}}}");
    EXPECT_FALSE(loaded().storage.snapshots_s3);
    const auto errors =
        load_error({{"QDRANT__STORAGE__SNAPSHOTS_CONFIG__SNAPSHOTS_STORAGE", "s3"}});
    EXPECT_NE(errors.find("s3_config.bucket"), std::string::npos);
    EXPECT_NE(errors.find("s3_config.endpoint_url"), std::string::npos);
}

TEST_F(SettingsTest, S3HasExactlyOneSourceOfCredentials) {
    const auto with = [](Environment variables) {
        variables.emplace_back("BUCKET", "b");
        for (auto& [name, value] : variables)
            name.insert(0, "QDRANT__BACKUPS__S3__");
        return variables;
    };
    const auto from_file = loaded(
        with({{"CREDENTIALS_FILE", "/keys"}, {"PROFILE", "p"}, {"ADDRESSING_STYLE", "virtual"}}));
    const auto target = to_node_options(from_file, 2).backups.s3;
    ASSERT_TRUE(target);
    EXPECT_EQ(target->credentials_file, "/keys");
    EXPECT_EQ(target->profile, "p");
    EXPECT_EQ(target->addressing, cluster::S3Addressing::kVirtual);

    const auto expect_rejected = [&](Environment variables, const char* part) {
        const auto message = load_error(with(std::move(variables)));
        EXPECT_NE(message.find(part), std::string::npos) << message;
    };
    expect_rejected({{"CREDENTIALS_FILE", "/keys"}, {"SESSION_TOKEN", "t"}}, "several sources");
    expect_rejected({{"WEB_IDENTITY__TOKEN_FILE", "/token"}}, "web_identity.sts_endpoint");
    expect_rejected({{"WEB_IDENTITY__ROLE_ARN", "arn"}}, "web_identity.token_file");
    expect_rejected({{"ACCESS_KEY", "a"}, {"SECRET_KEY", "s"}, {"PROFILE", "p"}}, "s3.profile");
    expect_rejected({{"CREDENTIALS_FILE", "/keys"}, {"PREFIX", "a/../b"}}, "s3.prefix");
}

TEST(ShippedConfig, HoldsEveryKeyWithItsDefault) {
    const std::filesystem::path root(QD_SOURCE_DIR);
    const auto tree = read_yaml_file((root / "config/config.yaml").string(), "config/config.yaml");
    ASSERT_TRUE(tree.ok()) << tree.error().message;
    for (const auto& key : known_setting_keys()) {
        EXPECT_NE(tree->find(key), nullptr) << key << " is missing in config/config.yaml";
    }
    const auto known = known_setting_keys();
    for (const auto& [key, value] : tree->values()) {
        EXPECT_NE(std::find(known.begin(), known.end(), key), known.end())
            << key << " is not a known setting (" << value.origin << ")";
    }
    const auto result = load_settings({}, {}, root);
    ASSERT_TRUE(result.ok()) << result.error().message;
    EXPECT_EQ(result->settings, Settings{});
    EXPECT_TRUE(result->notes.empty()) << result->notes.front().text;
}

TEST(ShippedConfig, ProductionExampleLoads) {
    const auto result =
        load_settings({}, {{"RUN_MODE", "production"}}, std::filesystem::path(QD_SOURCE_DIR));
    ASSERT_TRUE(result.ok()) << result.error().message;
    EXPECT_EQ(result->settings.storage.durability, DurabilityMode::kDisk);
    EXPECT_TRUE(result->notes.empty()) << result->notes.front().text;
}

}  // namespace
}  // namespace qdrantd
