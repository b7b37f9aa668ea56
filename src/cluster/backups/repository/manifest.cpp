// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/repository/manifest.hpp"

#include <algorithm>
#include <ctime>

#include <fmt/core.h>

#include <qdrantd/base/clock.hpp>
#include <qdrantd/storage/archive.hpp>

#include "cluster/backups/repository/json_reader.hpp"

namespace qdrantd::cluster {

namespace {

constexpr std::uint64_t kManifestVersion = 1;
constexpr std::size_t kDigestHexDigits = 64;

Result<BackupManifest::Collection> read_collection(const nlohmann::json& json, JsonReader& in) {
    BackupManifest::Collection collection;
    collection.name = in.text(json, "name");
    for (const auto& shard : in.list(json, "shards")) {
        const auto id = static_cast<std::uint32_t>(in.number(shard, "id"));
        const auto bytes = in.number(shard, "bytes");
        collection.shards.push_back({ShardId(id), bytes, in.text(shard, "files")});
    }
    const auto head = json.is_object() ? json.find("head") : json.end();
    if (!json.is_object() || head == json.end()) {
        in.fail();
        return collection;
    }
    QD_ASSIGN(collection.head, decode_archive_header(head->dump()));
    return collection;
}

}  // namespace

std::uint64_t BackupManifest::bytes() const {
    std::uint64_t total = 0;
    for (const auto& collection : collections) {
        for (const auto& shard : collection.shards)
            total += shard.bytes;
    }
    return total;
}

std::string encode(const BackupManifest& manifest) {
    auto collections = nlohmann::json::array();
    for (const auto& collection : manifest.collections) {
        auto shards = nlohmann::json::array();
        for (const auto& shard : collection.shards)
            shards.push_back(
                {{"id", shard.id.value}, {"bytes", shard.bytes}, {"files", shard.digest}});
        collections.push_back(
            {{"name", collection.name},
             {"head", parse_json_or_discard(encode_archive_header(collection.head))},
             {"shards", std::move(shards)}});
    }
    const auto body = nlohmann::json{{"version", kManifestVersion},
                                     {"name", manifest.name},
                                     {"time", static_cast<std::uint64_t>(manifest.time_sec)},
                                     {"cluster", manifest.cluster},
                                     {"sequence", manifest.sequence},
                                     {"partial", manifest.partial},
                                     {"without_quorum", manifest.without_quorum},
                                     {"pause_ms", manifest.pause_ms},
                                     {"new_bytes", manifest.new_bytes},
                                     {"collections", std::move(collections)},
                                     {"aliases", manifest.aliases}}
                          .dump(1);
    return fmt::format("{}\n{}\n", storage::sha256_of(body), body);
}

Result<BackupManifest> decode_manifest(std::string_view bytes) {
    const Error corrupt{ErrorCode::kChecksum, "the manifest of the backup is corrupt"};
    if (bytes.size() < kDigestHexDigits + 2 || bytes[kDigestHexDigits] != '\n' ||
        bytes.back() != '\n')
        return corrupt;
    const auto body = bytes.substr(kDigestHexDigits + 1, bytes.size() - kDigestHexDigits - 2);
    if (storage::sha256_of(body) != bytes.substr(0, kDigestHexDigits)) return corrupt;
    const auto json = parse_json_or_discard(body);
    JsonReader in;
    const auto version = in.number(json, "version");
    if (in.ok() && version != kManifestVersion) {
        return Error{ErrorCode::kFormat,
                     fmt::format("the backup has format version {}, this build reads {}", version,
                                 kManifestVersion)};
    }
    BackupManifest manifest;
    manifest.name = in.text(json, "name");
    manifest.time_sec = static_cast<std::int64_t>(in.number(json, "time"));
    manifest.cluster = in.optional_number(json, "cluster");
    manifest.sequence = in.optional_number(json, "sequence");
    manifest.partial = in.flag(json, "partial");
    manifest.without_quorum = in.flag(json, "without_quorum");
    manifest.pause_ms = in.number(json, "pause_ms");
    manifest.new_bytes = in.number(json, "new_bytes");
    for (const auto& entry : in.list(json, "collections")) {
        QD_ASSIGN(auto collection, read_collection(entry, in));
        manifest.collections.push_back(std::move(collection));
    }
    const auto aliases = json.is_object() ? json.find("aliases") : json.end();
    if (!in.ok() || aliases == json.end() || !aliases->is_object()) return corrupt;
    for (const auto& [alias, collection] : aliases->items()) {
        if (!collection.is_string()) return corrupt;
        manifest.aliases.emplace(alias, collection.get<std::string>());
    }
    return manifest;
}

BackupDescription describe(const BackupManifest& manifest, bool contents) {
    BackupDescription backup;
    backup.name = manifest.name;
    backup.time_sec = manifest.time_sec;
    backup.bytes = manifest.bytes();
    backup.new_bytes = manifest.new_bytes;
    backup.pause_ms = manifest.pause_ms;
    backup.complete = true;
    backup.collection_count = manifest.collections.size();
    backup.partial = manifest.partial;
    backup.without_quorum = manifest.without_quorum;
    if (!contents) return backup;
    backup.aliases = manifest.aliases;
    for (const auto& collection : manifest.collections) {
        BackupDescription::Collection summary{collection.name, collection.shards.size(), 0};
        for (const auto& shard : collection.shards)
            summary.bytes += shard.bytes;
        backup.collections.push_back(std::move(summary));
    }
    return backup;
}

std::string encode(const BackupDescription::Verified& verification) {
    return nlohmann::json{{"time", static_cast<std::uint64_t>(verification.time_sec)},
                          {"damaged", verification.corrupt}}
        .dump();
}

std::optional<BackupDescription::Verified> decode_verification(std::string_view bytes) {
    const auto json = parse_json_or_discard(bytes);
    JsonReader in;
    const auto time = static_cast<std::int64_t>(in.number(json, "time"));
    const auto corrupt_parts = in.number(json, "damaged");
    if (!in.ok()) return std::nullopt;
    return BackupDescription::Verified{time, corrupt_parts};
}

std::string encode(const BackupRun& run) {
    return nlohmann::json{{"number", run.number},
                          {"peer", run.peer.value},
                          {"cluster", run.cluster},
                          {"reads_only", run.read_only},
                          {"name", run.name},
                          {"begun", static_cast<std::uint64_t>(run.started_sec)},
                          {"renewed", static_cast<std::uint64_t>(run.renewed_sec)},
                          {"done", run.done},
                          {"all", run.total}}
        .dump();
}

std::optional<BackupRun> decode_run(std::string_view bytes) {
    const auto json = parse_json_or_discard(bytes);
    JsonReader in;
    BackupRun run;
    run.number = in.number(json, "number");
    run.peer = PeerId(in.number(json, "peer"));
    run.cluster = in.optional_number(json, "cluster");
    run.read_only = in.flag(json, "reads_only");
    run.name = in.text(json, "name");
    run.started_sec = static_cast<std::int64_t>(in.number(json, "begun"));
    run.renewed_sec = static_cast<std::int64_t>(in.number(json, "renewed"));
    run.done = in.number(json, "done");
    run.total = in.number(json, "all");
    if (!in.ok()) return std::nullopt;
    return run;
}

std::string key_of_run(std::uint64_t number) {
    return fmt::format("{}{:016x}", kRunPrefix, number);
}

std::string backup_name_at(std::int64_t milliseconds) {
    const auto time = static_cast<std::time_t>(milliseconds / 1000);
    std::tm parts{};
    ::gmtime_r(&time, &parts);
    char text[64];
    const auto size = std::strftime(text, sizeof text, "%Y-%m-%d-%H-%M-%S", &parts);
    return fmt::format("{}-{:03}", std::string_view(text, size), milliseconds % 1000);
}

bool is_backup_name(std::string_view name) {
    constexpr std::string_view kPattern = "0000-00-00-00-00-00-000";
    return std::equal(name.begin(), name.end(), kPattern.begin(), kPattern.end(),
                      [](char given, char expected) {
                          return expected == '-' ? given == '-' : given >= '0' && given <= '9';
                      });
}

std::int64_t wall_clock_sec() { return SystemClock::instance().wall_micros() / 1'000'000; }

}  // namespace qdrantd::cluster
