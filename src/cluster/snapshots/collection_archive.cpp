// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/snapshots/collection_archive.hpp>

#include <charconv>
#include <filesystem>
#include <system_error>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <qdrantd/model/config/collection_config_json.hpp>
#include <qdrantd/model/json/json_depth.hpp>
#include <qdrantd/model/json/json_path.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::string_view kVersion = "qdrantd 1";
constexpr const char* kVersionFile = "version.info";
constexpr const char* kConfigFile = "config.json";
constexpr const char* kSchemaFile = "payload_index.json";
constexpr const char* kKeysFile = "shard_key_mapping.json";
constexpr const char* kShardsFile = "shards.json";
/// Header files are read into memory in full.
constexpr std::uintmax_t kHeaderFileBytesMax = 64U << 20;
/// Leaves ids for later shard keys, whose shard ids continue after the highest one.
constexpr std::uint32_t kShardIdMax = 1U << 30;
/// The most shards that a collection can be created with.
constexpr std::uint32_t kShardsMax = 1024;

Error invalid_archive(std::string_view problem) {
    return {ErrorCode::kBadInput,
            fmt::format("the archive is not a valid snapshot of this kind: {}", problem)};
}

/// Returns a discarded value if the text is malformed.
nlohmann::json parse_stored(std::string_view text) {
    if (!model::is_depth_within(text)) return nlohmann::json::value_t::discarded;
    return nlohmann::json::parse(text, nullptr, false);
}

Result<std::string> read_header_file(const std::string& path, const char* name) {
    std::error_code error;
    const auto size = std::filesystem::file_size(path, error);
    if (error) return invalid_archive(fmt::format("{} is missing", name));
    if (size > kHeaderFileBytesMax) return invalid_archive(fmt::format("{} is too large", name));
    return storage::read_file(path);
}

std::string encode_schema(const std::map<model::JsonPath, model::FieldSchema>& schema) {
    auto fields = nlohmann::json::object();
    for (const auto& [path, field] : schema)
        fields[path.to_string()] = nlohmann::json::parse(model::encode_field_schema(field));
    return nlohmann::json{{"indexed_schema", std::move(fields)}}.dump();
}

Result<std::map<model::JsonPath, model::FieldSchema>> decode_schema(const std::string& text) {
    const auto json = parse_stored(text);
    const auto fields = json.is_object() ? json.find("indexed_schema") : json.end();
    if (!json.is_object() || fields == json.end() || !fields->is_object())
        return invalid_archive(fmt::format("{} is malformed", kSchemaFile));
    std::map<model::JsonPath, model::FieldSchema> schema;
    for (const auto& [name, field] : fields->items()) {
        auto path = model::JsonPath::parse(name);
        if (!path.ok()) return invalid_archive(path.error().message);
        auto decoded = model::decode_field_schema(field.dump());
        if (!decoded.ok()) return invalid_archive(decoded.error().message);
        schema.emplace(*std::move(path), *std::move(decoded));
    }
    return schema;
}

Result<std::set<ShardId>> decode_shards(const std::string& text,
                                        const char* field_name = "shards") {
    const auto json = parse_stored(text);
    const auto list = json.is_object() ? json.find(field_name) : json.end();
    if (!json.is_object() || list == json.end() || !list->is_array())
        return invalid_archive(fmt::format("{} is malformed", kShardsFile));
    std::set<ShardId> ids;
    for (const auto& id : *list) {
        if (!id.is_number_unsigned() || id.get<std::uint64_t>() > UINT32_MAX)
            return invalid_archive(fmt::format("{} is malformed", kShardsFile));
        ids.insert(ShardId(id.get<std::uint32_t>()));
    }
    return ids;
}

std::optional<ShardId> shard_of_name(const std::string& name) {
    std::uint32_t number = 0;
    const auto [end, failed] = std::from_chars(name.data(), name.data() + name.size(), number);
    if (failed != std::errc() || std::to_string(number) != name) return std::nullopt;
    return ShardId(number);
}

std::string encode_keys(const model::ShardKeys& keys) {
    auto by_shard = nlohmann::json::object();
    for (const auto& [shard, key] : keys) {
        auto& entry = by_shard[std::to_string(shard.value)];
        std::visit([&entry](const auto& name) { entry = name; }, key);
    }
    return by_shard.dump();
}

Result<model::ShardKeys> decode_keys(const std::string& text) {
    const auto json = parse_stored(text);
    if (!json.is_object()) return invalid_archive(fmt::format("{} is malformed", kKeysFile));
    model::ShardKeys keys;
    for (const auto& [name, key] : json.items()) {
        const auto shard = shard_of_name(name);
        if (!shard || shard->value > kShardIdMax)
            return invalid_archive(fmt::format("{} is malformed", kKeysFile));
        if (key.is_string()) {
            keys.emplace(*shard, key.get<std::string>());
        } else if (key.is_number_unsigned()) {
            keys.emplace(*shard, key.get<std::uint64_t>());
        } else {
            return invalid_archive(fmt::format("{} is malformed", kKeysFile));
        }
    }
    return keys;
}

/// The shards of one key share a hash ring.
std::set<ShardId> shards_of(const model::ShardKeys& keys, const model::ShardKey& key) {
    std::set<ShardId> shards;
    for (const auto& [shard, name] : keys) {
        if (name == key) shards.insert(shard);
    }
    return shards;
}

Error not_compatible(const std::string& problem) {
    return {ErrorCode::kBadInput,
            fmt::format("Snapshot is not compatible with existing collection: {}", problem)};
}

}  // namespace

std::set<ShardId> ArchiveHeader::all_shards() const {
    std::set<ShardId> ids;
    for (const auto& [shard, key] : keys)
        ids.insert(shard);
    ids.insert(numbers.begin(), numbers.end());
    if (!ids.empty()) return ids;
    for (std::uint32_t i = 0; !config.params.custom_sharding && i < config.params.shard_number; ++i)
        ids.insert(ShardId(i));
    return ids;
}

std::set<ShardId> UnpackedArchive::shard_ids() const {
    std::set<ShardId> ids;
    for (const auto& [id, directory] : shards)
        ids.insert(id);
    return ids;
}

std::set<ShardId> UnpackedArchive::absent_shards() const {
    auto absent = head.all_shards();
    std::erase_if(absent, [this](ShardId id) { return shards.contains(id); });
    return absent;
}

ArchiveHeader archive_header_of(const meta::CollectionRecord& record) {
    ArchiveHeader head{record.config, record.schema, record.keys()};
    bool is_consecutive = true;
    for (const auto& placement : record.shards) {
        if (placement.key) continue;
        is_consecutive = is_consecutive && placement.shard.value == head.numbers.size();
        head.numbers.push_back(placement.shard);
    }
    if (is_consecutive) head.numbers.clear();
    return head;
}

std::string encode_archive_header(const ArchiveHeader& head) {
    const auto parsed = [](const std::string& text) { return nlohmann::json::parse(text); };
    auto numbers = nlohmann::json::array();
    for (const auto number : head.numbers)
        numbers.push_back(number.value);
    return nlohmann::json{{"config", parsed(model::encode_collection_config(head.config))},
                          {"payload_index", parsed(encode_schema(head.schema))},
                          {"shard_keys", parsed(encode_keys(head.keys))},
                          {"shards", std::move(numbers)}}
        .dump();
}

Result<ArchiveHeader> decode_archive_header(const std::string& json) {
    const auto parsed = parse_stored(json);
    const auto part = [&](const char* name) {
        const auto found = parsed.is_object() ? parsed.find(name) : parsed.end();
        return found == parsed.end() ? std::string() : found->dump();
    };
    ArchiveHeader head;
    auto config = model::decode_collection_config(part("config"));
    if (!config.ok()) return invalid_archive(config.error().message);
    head.config = *std::move(config);
    QD_ASSIGN(head.schema, decode_schema(part("payload_index")));
    QD_ASSIGN(head.keys, decode_keys(part("shard_keys")));
    QD_ASSIGN(const auto numbers, decode_shards(json));
    head.numbers.assign(numbers.begin(), numbers.end());
    return head;
}

Status add_archive_header(storage::ArchiveWriter& archive, const ArchiveHeader& head,
                          const std::set<ShardId>& shards) {
    auto ids = nlohmann::json::array();
    for (const auto id : shards)
        ids.push_back(id.value);
    nlohmann::json listed{{"shards", std::move(ids)}};
    for (const auto number : head.numbers)
        listed["all"].push_back(number.value);
    QD_TRY(archive.add_bytes(kShardsFile, listed.dump()));
    QD_TRY(archive.add_bytes(kVersionFile, kVersion));
    QD_TRY(archive.add_bytes(kConfigFile, model::encode_collection_config(head.config)));
    QD_TRY(archive.add_bytes(kKeysFile, encode_keys(head.keys)));
    return archive.add_bytes(kSchemaFile, encode_schema(head.schema));
}

Result<UnpackedArchive> read_unpacked_archive(const std::string& directory,
                                              std::optional<ShardId> shard) {
    const auto in = [&](const char* name) { return directory + "/" + name; };
    QD_ASSIGN(const auto version, read_header_file(in(kVersionFile), kVersionFile));
    if (version != kVersion) {
        return invalid_archive(
            "it was made by another program or version; only snapshots of qdrantd "
            "can be restored");
    }
    UnpackedArchive unpacked;
    QD_ASSIGN(const auto config, read_header_file(in(kConfigFile), kConfigFile));
    auto decoded = model::decode_collection_config(config);
    if (!decoded.ok()) return invalid_archive(decoded.error().message);
    unpacked.head.config = *std::move(decoded);
    unpacked.source_generations = unpacked.head.config.params.vector_generations;
    if (unpacked.head.config.params.shard_number > kShardsMax)
        return invalid_archive(fmt::format("it has more than {} shards", kShardsMax));
    QD_ASSIGN(const auto schema, read_header_file(in(kSchemaFile), kSchemaFile));
    QD_ASSIGN(unpacked.head.schema, decode_schema(schema));
    QD_ASSIGN(const auto keys, read_header_file(in(kKeysFile), kKeysFile));
    QD_ASSIGN(unpacked.head.keys, decode_keys(keys));
    QD_ASSIGN(const auto listed, read_header_file(in(kShardsFile), kShardsFile));
    QD_ASSIGN(const auto expected, decode_shards(listed));
    if (listed.find(R"("all")") != std::string::npos) {
        QD_ASSIGN(const auto all, decode_shards(listed, "all"));
        unpacked.head.numbers.assign(all.begin(), all.end());
    }
    if (shard && expected != std::set<ShardId>{*shard}) {
        std::string names;
        for (const auto id : expected)
            names += fmt::format("{}{}", names.empty() ? "" : ", ", id.value);
        return Error{
            ErrorCode::kBadRequest,
            fmt::format("the archive is of shard {}, not of shard {}", names, shard->value)};
    }
    for (const auto id : expected) {
        if (unpacked.head.config.params.custom_sharding != unpacked.head.keys.contains(id))
            return invalid_archive(fmt::format(
                "the shard key of shard {} does not match the sharding method", id.value));
    }
    for (const auto* name : {kVersionFile, kConfigFile, kSchemaFile, kKeysFile, kShardsFile})
        QD_TRY(storage::remove_file(in(name)));
    if (shard) {
        unpacked.shards.emplace(*shard, directory);
        return unpacked;
    }
    std::error_code error;
    std::filesystem::directory_iterator entries(directory, error);
    for (; !error && entries != std::filesystem::directory_iterator(); entries.increment(error)) {
        const auto id = shard_of_name(entries->path().filename().string());
        if (!id) return invalid_archive("it holds an entry that is not a shard");
        unpacked.shards.emplace(*id, entries->path().string());
    }
    if (error)
        return Error{ErrorCode::kIo, fmt::format("cannot read {}: {}", directory, error.message())};
    for (const auto id : expected) {
        if (!unpacked.shards.contains(id))
            return invalid_archive(fmt::format("it ends before shard {}", id.value));
    }
    if (unpacked.shards.size() != expected.size())
        return invalid_archive("it holds more shards than it lists");
    return unpacked;
}

std::string encode_storage_contents(const StorageSnapshotContents& contents) {
    return nlohmann::json{{"collections_mapping", contents.collections},
                          {"collections_aliases", contents.aliases}}
        .dump();
}

Result<StorageSnapshotContents> decode_storage_contents(const std::string& json) {
    const auto parsed = parse_stored(json);
    StorageSnapshotContents contents;
    const auto read_map = [&](const char* key, std::map<std::string, std::string>& into) {
        const auto found = parsed.find(key);
        if (found == parsed.end() || !found->is_object()) return false;
        for (const auto& [name, value] : found->items()) {
            if (!value.is_string()) return false;
            into.emplace(name, value.get<std::string>());
        }
        return true;
    };
    if (!parsed.is_object() || !read_map("collections_mapping", contents.collections) ||
        !read_map("collections_aliases", contents.aliases)) {
        return invalid_archive("its config.json is malformed");
    }
    return contents;
}

model::CreateCollection create_request_of(const ArchiveHeader& head) {
    model::CreateCollection request;
    const auto& config = head.config;
    const auto& params = config.params;
    request.vectors = params.vectors;
    request.sparse_vectors = params.sparse_vectors;
    request.quantization = config.quantization;
    request.id_tracker_memory = params.id_tracker_memory;
    request.custom_sharding = params.custom_sharding;
    request.keys = head.keys;
    request.numbers = head.numbers;
    request.shard_number = params.shard_number;
    request.replication_factor = params.replication_factor;
    request.write_consistency_factor = params.write_consistency_factor;
    request.on_disk_payload = params.on_disk_payload;
    request.payload_memory = params.payload_memory;
    const auto& hnsw = config.hnsw;
    request.hnsw.m = hnsw.m;
    request.hnsw.ef_construct = hnsw.ef_construct;
    request.hnsw.full_scan_threshold = hnsw.full_scan_threshold;
    request.hnsw.max_indexing_threads = hnsw.max_indexing_threads;
    request.hnsw.on_disk = hnsw.on_disk;
    request.hnsw.memory = hnsw.memory;
    request.hnsw.payload_m = hnsw.payload_m;
    request.hnsw.inline_storage = hnsw.inline_storage;
    const auto& optimizers = config.optimizers;
    request.optimizers.deleted_threshold = optimizers.deleted_threshold;
    request.optimizers.vacuum_min_vector_number = optimizers.vacuum_min_vector_number;
    request.optimizers.default_segment_number = optimizers.default_segment_number;
    request.optimizers.max_segment_size = optimizers.max_segment_size;
    request.optimizers.memmap_threshold = optimizers.memmap_threshold;
    request.optimizers.indexing_threshold = optimizers.indexing_threshold;
    request.optimizers.flush_interval_sec = optimizers.flush_interval_sec;
    request.optimizers.max_optimization_threads = optimizers.max_optimization_threads;
    request.optimizers.prevent_unoptimized = optimizers.prevent_unoptimized;
    request.wal_capacity_mb = config.wal.wal_capacity_mb;
    request.wal_segments_ahead = config.wal.wal_segments_ahead;
    request.wal_retain_closed = config.wal.wal_retain_closed;
    request.strict_mode_json = config.strict_mode_json;
    request.metadata_json = config.metadata_json;
    return request;
}

Status check_compatible(const model::CollectionConfig& snapshot,
                        const model::CollectionConfig& existing) {
    const auto& theirs = snapshot.params;
    const auto& ours = existing.params;
    if (theirs.custom_sharding != ours.custom_sharding)
        return not_compatible("one has custom sharding, the other does not");
    // With custom sharding, each shard key has its own number of shards.
    if (theirs.shard_number != ours.shard_number && !ours.custom_sharding) {
        return not_compatible(fmt::format("Collection shard number: {} Snapshot shard number: {}",
                                          ours.shard_number, theirs.shard_number));
    }
    for (const auto& [name, vector] : ours.vectors.by_name) {
        const auto found = theirs.vectors.by_name.find(name);
        if (found == theirs.vectors.by_name.end())
            return not_compatible(fmt::format("the snapshot has no vector `{}`", name));
        if (found->second.size != vector.size || found->second.distance != vector.distance) {
            return not_compatible(
                fmt::format("vector `{}`: Collection: {} {} Snapshot: {} {}", name, vector.size,
                            model::distance_name(vector.distance), found->second.size,
                            model::distance_name(found->second.distance)));
        }
        const auto datatype = [](const model::VectorParams& params) {
            return params.datatype.value_or(model::Datatype::kFloat32);
        };
        if (found->second.multivector != vector.multivector ||
            datatype(found->second) != datatype(vector)) {
            return not_compatible(fmt::format(
                "vector `{}` has a different datatype or multivector configuration", name));
        }
    }
    const bool same_sparse =
        std::equal(ours.sparse_vectors.begin(), ours.sparse_vectors.end(),
                   theirs.sparse_vectors.begin(), theirs.sparse_vectors.end(),
                   [](const auto& a, const auto& b) { return a.first == b.first; });
    if (theirs.vectors.by_name.size() != ours.vectors.by_name.size() || !same_sparse)
        return not_compatible("the snapshot has other vectors");
    return {};
}

Status check_no_vector_removed(const std::string& collection,
                               const model::CollectionParams& recorded,
                               const model::CollectionParams& now) {
    const auto check = [&](const auto& vectors) -> Status {
        for (const auto& [name, params] : vectors) {
            if (vector_state(now, stored_name(recorded, name)) != model::VectorState::kRemoved)
                continue;
            return Error{ErrorCode::kUnavailable,
                         fmt::format("vector `{}` of collection `{}` was deleted while the shards "
                                     "were read; try again",
                                     name, collection)};
        }
        return {};
    };
    QD_TRY(check(recorded.vectors.by_name));
    return check(recorded.sparse_vectors);
}

Status check_keys(const UnpackedArchive& archive, const model::ShardKeys& existing) {
    for (const auto& [shard, directory] : archive.shards) {
        const auto key = archive.head.keys.find(shard);
        if (key == archive.head.keys.end()) continue;  // no custom sharding
        if (shards_of(existing, key->second) != shards_of(archive.head.keys, key->second)) {
            return not_compatible(
                fmt::format("the shards of key {} have different ids in the collection",
                            model::to_string(key->second)));
        }
    }
    return {};
}

}  // namespace qdrantd::cluster
