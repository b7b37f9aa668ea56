// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/cluster/snapshots/snapshot_store.hpp>

#include <sys/stat.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <system_error>

#include <fmt/core.h>

#include <qdrantd/base/checksum.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::cluster {

namespace {

namespace fs = std::filesystem;

constexpr const char* kChecksumExtension = ".checksum";
/// The suffix of a checksum file while it is being written.
constexpr std::string_view kLongestSuffix = ".checksum.new";
constexpr std::size_t kFileNameMax = 255;
/// A larger file cannot be a checksum.
constexpr std::uintmax_t kChecksumBytesMax = 256;
constexpr int kNameAttempts = 3600;

std::string formatted(std::int64_t seconds, const char* format) {
    const auto time = static_cast<std::time_t>(seconds);
    std::tm parts{};
    ::gmtime_r(&time, &parts);
    char text[32];
    return {text, std::strftime(text, sizeof text, format, &parts)};
}

bool is_plain_name(const std::string& name) {
    return !name.empty() && name != "." && name != ".." && name.find('/') == std::string::npos &&
           name.find('\\') == std::string::npos && name.find('\0') == std::string::npos;
}

/// Stands in for a collection name that does not fit into a file name: its beginning, cut at a
/// character boundary, and a hash of the whole name.
std::string shortened_name(std::string_view name) {
    constexpr std::size_t kKeptBytes = 128;
    auto kept = name.substr(0, kKeptBytes);
    while (!kept.empty() && kept.size() < name.size() &&
           (static_cast<unsigned char>(name[kept.size()]) & 0xC0U) == 0x80U)
        kept.remove_suffix(1);
    return fmt::format("{}-{:016x}", kept, checksum64(name));
}

Error snapshot_not_found(const std::string& name) {
    return {ErrorCode::kNotFound, fmt::format("Snapshot {} not found", name)};
}

/// Returns the stored SHA-256 of a snapshot, or nothing if its file is missing or malformed.
std::optional<std::string> checksum_beside(const std::string& path) {
    std::error_code error;
    const auto size = fs::file_size(path + kChecksumExtension, error);
    if (error || size > kChecksumBytesMax) return std::nullopt;
    auto text = storage::read_file(path + kChecksumExtension);
    if (!text.ok()) return std::nullopt;
    while (!text->empty() && (text->back() == '\n' || text->back() == ' '))
        text->pop_back();
    if (text->size() != 64) return std::nullopt;
    return *std::move(text);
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
    if (!readable || last.starts_with('.') || !last.ends_with(SnapshotStore::kExtension) ||
        last.size() + kLongestSuffix.size() > kFileNameMax) {
        return std::nullopt;
    }
    return last;
}

bool is_file_name(const std::string& name) { return is_plain_name(name); }

std::string format_utc_time(std::int64_t seconds) {
    return formatted(seconds, "%Y-%m-%dT%H:%M:%S");
}

Result<std::string> SnapshotStore::directory_of(const SnapshotScope& scope) const {
    if (scope.collection.empty()) return root_;
    if (!is_plain_name(scope.collection)) {
        return Error{
            ErrorCode::kBadInput,
            fmt::format("a collection called `{}` cannot have snapshots", scope.collection)};
    }
    // No collection name contains a colon, so the shortened name is not that of another collection.
    const auto& name = scope.collection;
    auto directory =
        root_ + "/" + (name.size() <= kFileNameMax ? name : "long:" + shortened_name(name));
    if (scope.shard) directory += fmt::format("/shards/{}", scope.shard->value);
    return directory;
}

Result<std::string> SnapshotStore::new_name(const SnapshotScope& scope, PeerId self,
                                            std::int64_t now_sec) const {
    QD_ASSIGN(const auto directory, directory_of(scope));
    std::string stem = scope.collection.empty() ? "full" : scope.collection;
    // Listings omit hidden files.
    if (stem.starts_with('.')) stem = "_" + shortened_name(stem);
    const auto infix = scope.shard                ? fmt::format("shard-{}", scope.shard->value)
                       : scope.collection.empty() ? std::string("snapshot")
                                                  : std::to_string(self.value);
    for (int i = 0; i < kNameAttempts; ++i) {
        const auto suffix =
            fmt::format("-{}-{}{}", infix, formatted(now_sec + i, "%Y-%m-%d-%H-%M-%S"), kExtension);
        const bool fits = stem.size() + suffix.size() + kLongestSuffix.size() <= kFileNameMax;
        auto name = (fits ? stem : shortened_name(stem)) + suffix;
        if (!storage::file_exists(fmt::format("{}/{}", directory, name))) return name;
    }
    return Error{ErrorCode::kUnavailable, "too many snapshots were made in the last hour"};
}

Result<std::vector<SnapshotDescription>> SnapshotStore::list(const SnapshotScope& scope) const {
    QD_ASSIGN(const auto directory, directory_of(scope));
    std::vector<SnapshotDescription> snapshots;
    std::error_code error;
    fs::directory_iterator entries(directory, error);
    for (; !error && entries != fs::directory_iterator(); entries.increment(error)) {
        const auto name = entries->path().filename().string();
        if (!name.ends_with(kExtension) || name.starts_with('.')) continue;
        const auto snapshot = find(scope, name);
        if (!snapshot.ok()) continue;  // just removed, or not a regular file
        snapshots.push_back({name, format_utc_time(snapshot->modified_sec), snapshot->size,
                             checksum_beside(snapshot->path)});
    }
    if (error && error != std::errc::no_such_file_or_directory)
        return Error{ErrorCode::kIo, fmt::format("cannot read {}: {}", directory, error.message())};
    std::sort(snapshots.begin(), snapshots.end(),
              [](const auto& a, const auto& b) { return a.name < b.name; });
    return snapshots;
}

Result<StoredSnapshot> SnapshotStore::find(const SnapshotScope& scope,
                                           const std::string& name) const {
    if (!is_plain_name(name) || name.ends_with(kChecksumExtension)) return snapshot_not_found(name);
    QD_ASSIGN(const auto directory, directory_of(scope));
    std::error_code error;
    const auto path = fs::canonical(directory + "/" + name, error);
    if (error) return snapshot_not_found(name);
    // Do not follow a symbolic link out of the snapshot directory.
    const auto root = fs::canonical(root_, error);
    const auto inside = error ? fs::path("..") : path.lexically_relative(root);
    if (inside.empty() || *inside.begin() == "..") return snapshot_not_found(name);
    struct stat file_stat {};
    if (::stat(path.c_str(), &file_stat) != 0 || !S_ISREG(file_stat.st_mode))
        return snapshot_not_found(name);
    StoredSnapshot snapshot;
    snapshot.path = path.string();
    snapshot.name = name;
    snapshot.size = static_cast<std::uint64_t>(file_stat.st_size);
    snapshot.modified_sec = file_stat.st_mtim.tv_sec;
    snapshot.tag = fmt::format("{:x}-{:x}-{:x}-{:x}", file_stat.st_ino, file_stat.st_size,
                               file_stat.st_mtim.tv_sec, file_stat.st_mtim.tv_nsec);
    return snapshot;
}

Status SnapshotStore::remove(const SnapshotScope& scope, const std::string& name) const {
    QD_ASSIGN(const auto directory, directory_of(scope));
    QD_TRY(find(scope, name));
    const auto path = directory + "/" + name;
    QD_TRY(storage::remove_file(path));
    QD_TRY(storage::remove_file(path + kChecksumExtension));
    return storage::sync_directory(directory);
}

Result<SnapshotDescription> SnapshotStore::add(const SnapshotScope& scope, const std::string& name,
                                               const std::string& temporary,
                                               const storage::ArchiveSummary& summary) const {
    QD_ASSIGN(const auto directory, directory_of(scope));
    const auto path = directory + "/" + name;
    if (!summary.sha256.empty())
        QD_TRY(storage::write_file_durably(path + kChecksumExtension, summary.sha256));
    QD_TRY(storage::rename_durably(temporary, path));
    QD_ASSIGN(const auto stored, find(scope, name));
    SnapshotDescription description{name, format_utc_time(stored.modified_sec), stored.size, {}};
    if (!summary.sha256.empty()) description.checksum = summary.sha256;
    return description;
}

Result<std::string> SnapshotStore::path_of_file_url(const std::string& url) const {
    constexpr std::string_view kScheme = "file://";
    auto rest = std::string_view(url).substr(kScheme.size());
    if (rest.starts_with("localhost/")) rest.remove_prefix(std::string_view("localhost").size());
    const auto path = percent_decoded(rest);
    if (!rest.starts_with('/') || !path || path->find('\0') != std::string::npos) {
        return Error{ErrorCode::kBadInput,
                     "Invalid snapshot URI, file path must be absolute or on localhost"};
    }
    std::error_code error;
    const auto root = fs::weakly_canonical(root_, error);
    const auto file = error ? fs::path() : fs::weakly_canonical(*path, error);
    const auto inside = error ? fs::path("..") : file.lexically_relative(root);
    if (inside.empty() || *inside.begin() == "..") {
        return Error{
            ErrorCode::kForbidden,
            fmt::format("Snapshot file path must be inside the snapshots directory {}", root_)};
    }
    if (!fs::is_regular_file(file, error)) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("Snapshot file \"{}\" does not exist", *path)};
    }
    return file.string();
}

}  // namespace qdrantd::cluster
