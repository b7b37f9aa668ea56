// SPDX-License-Identifier: Apache-2.0
#include "cluster/snapshots/snapshot_store.hpp"

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <system_error>

#include <fmt/core.h>

#include <qdrantd/base/checksum.hpp>

namespace qdrantd::cluster {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view kSnapshotSuffix = ".snapshot";
/// The suffix of a checksum file while it is being written.
constexpr std::string_view kLongestSuffix = ".checksum.new";
constexpr std::size_t kFileNameMax = 255;
constexpr int kNameAttempts = 3600;

std::string format_utc(std::int64_t seconds, const char* format) {
    const auto time = static_cast<std::time_t>(seconds);
    std::tm parts{};
    ::gmtime_r(&time, &parts);
    char text[32];
    return {text, std::strftime(text, sizeof text, format, &parts)};
}

/// Replaces a collection name that does not fit into a file name: its beginning, cut at a
/// character boundary, and a hash of the whole name.
std::string shortened_name(std::string_view name) {
    constexpr std::size_t kKeptBytes = 128;
    auto kept = name.substr(0, kKeptBytes);
    while (!kept.empty() && kept.size() < name.size() &&
           (static_cast<unsigned char>(name[kept.size()]) & 0xC0U) == 0x80U)
        kept.remove_suffix(1);
    return fmt::format("{}-{:016x}", kept, checksum64(name));
}

std::optional<std::string> percent_decoded(std::string_view text) {
    const auto digit = [](char c) {
        if (c >= '0' && c <= '9') return c - '0';
        const char lower = static_cast<char>(c | 0x20);
        return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
    };
    std::string out;
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] != '%') {
            out.push_back(text[i]);
            continue;
        }
        if (i + 2 >= text.size()) return std::nullopt;
        const int high = digit(text[i + 1]);
        const int low = digit(text[i + 2]);
        if (high < 0 || low < 0) return std::nullopt;
        out.push_back(static_cast<char>(high * 16 + low));
        i += 2;
    }
    return out;
}

}  // namespace

std::optional<std::string> snapshot_file_name(const std::string& name) {
    const auto cut = name.find_last_of("/\\");
    auto last = cut == std::string::npos ? name : name.substr(cut + 1);
    const bool readable = std::none_of(last.begin(), last.end(), [](char c) {
        return static_cast<unsigned char>(c) < 0x20 || c == 0x7F || c == '"';
    });
    if (!readable || !is_listed_snapshot_name(last) ||
        last.size() + kLongestSuffix.size() > kFileNameMax) {
        return std::nullopt;
    }
    return last;
}

bool is_file_name(const std::string& name) {
    return !name.empty() && name != "." && name != ".." && name.find('/') == std::string::npos &&
           name.find('\\') == std::string::npos && name.find('\0') == std::string::npos;
}

bool is_listed_snapshot_name(const std::string& name) {
    return name.ends_with(kSnapshotSuffix) && !name.starts_with('.') &&
           name.find('/') == std::string::npos;
}

Error snapshot_not_found(const std::string& name) {
    return {ErrorCode::kNotFound, fmt::format("Snapshot {} not found", name)};
}

SnapshotDescription describe_snapshot(const StoredSnapshot& snapshot,
                                      Result<std::string> checksum) {
    auto sum = checksum.ok() ? *std::move(checksum) : std::string();
    sum.erase(sum.find_last_not_of("\n ") + 1);
    return {snapshot.name, format_utc(snapshot.modified_sec, "%Y-%m-%dT%H:%M:%S"), snapshot.size,
            sum.size() == 64 ? std::optional(sum) : std::nullopt};
}

Result<std::string> snapshot_directory_of(const SnapshotScope& scope) {
    const auto& name = scope.collection;
    if (name.empty()) return std::string();
    if (!is_file_name(name))
        return Error{ErrorCode::kBadInput,
                     fmt::format("a collection called `{}` cannot have snapshots", name)};
    // No collection name contains a colon, so the shortened name is not that of another collection.
    const auto directory = name.size() <= kFileNameMax ? name : "long:" + shortened_name(name);
    return scope.shard ? fmt::format("{}/shards/{}/", directory, scope.shard->value)
                       : directory + "/";
}

Result<std::string> snapshot_name_at(const SnapshotScope& scope, PeerId self,
                                     std::int64_t time_sec) {
    QD_TRY(snapshot_directory_of(scope));
    std::string stem = scope.collection.empty() ? "full" : scope.collection;
    // Listings omit hidden files.
    if (stem.starts_with('.')) stem = "_" + shortened_name(stem);
    const auto infix = scope.shard                ? fmt::format("shard-{}", scope.shard->value)
                       : scope.collection.empty() ? std::string("snapshot")
                                                  : std::to_string(self.value);
    const auto suffix =
        fmt::format("-{}-{}{}", infix, format_utc(time_sec, "%Y-%m-%d-%H-%M-%S"), kSnapshotSuffix);
    const bool fits = stem.size() + suffix.size() + kLongestSuffix.size() <= kFileNameMax;
    return (fits ? stem : shortened_name(stem)) + suffix;
}

Result<SnapshotDescription> SnapshotStore::add(const SnapshotScope& scope, std::int64_t time_sec,
                                               const PackedArchive& archive,
                                               const SnapshotJob& job) {
    for (int i = 0; i < kNameAttempts; ++i) {
        QD_ASSIGN(const auto name, snapshot_name_at(scope, job.deps.self, time_sec + i));
        QD_ASSIGN(const bool added, try_add(scope, name, archive, job));
        if (!added) continue;
        // The snapshot exists, even if its exact time cannot be read back.
        const auto stored = find(scope, name);
        return describe_snapshot(
            {{}, name, archive.summary.bytes, stored.ok() ? stored->modified_sec : time_sec},
            archive.summary.sha256);
    }
    return Error{ErrorCode::kUnavailable, "too many snapshots were made in the last hour"};
}

Result<std::string> path_of_file_url(const std::string& url, const std::string& root) {
    constexpr std::string_view kScheme = "file://";
    auto rest = std::string_view(url).substr(kScheme.size());
    if (rest.starts_with("localhost/")) rest.remove_prefix(std::string_view("localhost").size());
    const auto path = percent_decoded(rest);
    if (!rest.starts_with('/') || !path || path->find('\0') != std::string::npos) {
        return Error{ErrorCode::kBadInput,
                     "Invalid snapshot URI, file path must be absolute or on localhost"};
    }
    std::error_code error;
    const auto canonical_root = fs::weakly_canonical(root, error);
    const auto file = error ? fs::path() : fs::weakly_canonical(*path, error);
    const auto inside = error ? fs::path("..") : file.lexically_relative(canonical_root);
    if (inside.empty() || *inside.begin() == "..") {
        return Error{
            ErrorCode::kForbidden,
            fmt::format("Snapshot file path must be inside the snapshots directory {}", root)};
    }
    if (!fs::is_regular_file(file, error)) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("Snapshot file \"{}\" does not exist", *path)};
    }
    return file.string();
}

}  // namespace qdrantd::cluster
