// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/snapshots/snapshot_manifest.hpp>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <qdrantd/model/json/json_depth.hpp>

namespace qdrantd::cluster {

namespace {

/// A pseudo-directory beside the real ones, which are `store` and `segments/<number>`.
constexpr const char* kPoints = "points";
constexpr const char* kSum = "sum";
constexpr const char* kOrigin = "origin";

std::string text_of(const std::optional<shard::StateDigest>& state) {
    if (!state) return {};
    return fmt::format("{}-{:016x}{:016x}", state->points, state->sum[0], state->sum[1]);
}

}  // namespace

std::string content_key_of(const shard::SnapshotFile& file) {
    return fmt::format("{}-{:016x}", file.bytes, file.checksum);
}

SnapshotManifest::SnapshotManifest(const shard::SnapshotFileList& list,
                                   const std::optional<shard::StateDigest>& state,
                                   std::string origin)
    : applied_(list.applied.value), state_(text_of(state)), origin_(std::move(origin)) {
    for (const auto& file : list.files) {
        const auto end = file.name.rfind('/');
        auto content = content_key_of(file);
        contents_.insert(content);
        directories_[file.name.substr(0, end)].emplace(file.name.substr(end + 1),
                                                       std::move(content));
    }
    if (!state_.empty()) directories_[kPoints].emplace(kSum, state_);
    directories_[kPoints].emplace(kOrigin, origin_);
}

std::string SnapshotManifest::encode() const {
    auto json = nlohmann::json::object();
    for (const auto& [name, files] : directories_) {
        json[name] = {
            {"segment_id", name}, {"segment_version", applied_}, {"file_versions", files}};
    }
    return json.dump();
}

Result<SnapshotManifest> SnapshotManifest::decode(std::string_view text) {
    const auto malformed = [](std::string_view problem) {
        return Error{ErrorCode::kFormat, fmt::format("Json deserialize error: {}", problem)};
    };
    if (!model::is_depth_within(text)) return malformed("recursion limit exceeded");
    const auto json = nlohmann::json::parse(text, nullptr, false);
    if (!json.is_object()) return malformed("expected a map of segments");
    SnapshotManifest manifest;
    for (const auto& [name, segment] : json.items()) {
        const auto files = segment.is_object() ? segment.find("file_versions") : segment.end();
        if (!segment.is_object() || files == segment.end() || !files->is_object())
            return malformed(fmt::format("segment `{}` has no `file_versions`", name));
        for (const auto& [file, version] : files->items()) {
            // Other programs send version numbers, which identify no content here.
            if (!version.is_string()) continue;
            if (name == kPoints && file == kSum) manifest.state_ = version.get<std::string>();
            if (name == kPoints && file == kOrigin) manifest.origin_ = version.get<std::string>();
            manifest.contents_.insert(version.get<std::string>());
        }
    }
    return manifest;
}

bool SnapshotManifest::has_state(const std::optional<shard::StateDigest>& state) const {
    return state && !state_.empty() && text_of(state) == state_;
}

}  // namespace qdrantd::cluster
