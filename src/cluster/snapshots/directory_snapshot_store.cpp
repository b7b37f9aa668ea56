// SPDX-License-Identifier: Apache-2.0
// Stores snapshots in a directory on the local disk.
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

#include <fmt/core.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/storage/file.hpp>

#include "cluster/snapshots/snapshot_store.hpp"

namespace qdrantd::cluster {

namespace {

namespace fs = std::filesystem;

class DirectorySnapshotStore final : public SnapshotStore {
  public:
    explicit DirectorySnapshotStore(const SnapshotWorkspace& workspace) : workspace_(workspace) {}

    Result<std::vector<SnapshotDescription>> list(const SnapshotScope& scope) override {
        QD_ASSIGN(const auto directory, directory_of(scope));
        std::vector<SnapshotDescription> snapshots;
        std::error_code error;
        fs::directory_iterator entries(directory, error);
        for (; !error && entries != fs::directory_iterator(); entries.increment(error)) {
            const auto name = entries->path().filename().string();
            if (!is_listed_snapshot_name(name)) continue;
            const auto snapshot = find(scope, name);
            if (!snapshot.ok()) continue;  // just removed, or not a regular file
            const auto sum = snapshot->path + kSnapshotChecksumSuffix;
            std::error_code absent;
            const bool has_sum = fs::file_size(sum, absent) <= kSnapshotChecksumBytesMax && !absent;
            snapshots.push_back(
                describe_snapshot(*snapshot, has_sum ? storage::read_file(sum) : std::string()));
        }
        if (error && error != std::errc::no_such_file_or_directory)
            return Error{ErrorCode::kIo,
                         fmt::format("cannot read {}: {}", directory, error.message())};
        std::sort(snapshots.begin(), snapshots.end(),
                  [](const auto& a, const auto& b) { return a.name < b.name; });
        return snapshots;
    }

    Result<StoredSnapshot> find(const SnapshotScope& scope, const std::string& name) override {
        if (!is_file_name(name) || name.ends_with(kSnapshotChecksumSuffix))
            return snapshot_not_found(name);
        QD_ASSIGN(const auto directory, directory_of(scope));
        std::error_code error;
        const auto path = fs::canonical(directory + "/" + name, error);
        if (error) return snapshot_not_found(name);
        // Do not follow a symbolic link out of the snapshot directory.
        const auto root = fs::canonical(workspace_.root(), error);
        const auto inside = error ? fs::path("..") : path.lexically_relative(root);
        if (inside.empty() || *inside.begin() == "..") return snapshot_not_found(name);
        struct stat info {};
        if (::stat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode))
            return snapshot_not_found(name);
        return StoredSnapshot{path.string(), name, static_cast<std::uint64_t>(info.st_size),
                              info.st_mtim.tv_sec,
                              fmt::format("{:x}-{:x}-{:x}-{:x}", info.st_ino, info.st_size,
                                          info.st_mtim.tv_sec, info.st_mtim.tv_nsec)};
    }

    Status remove(const SnapshotScope& scope, const std::string& name) override {
        QD_ASSIGN(const auto directory, directory_of(scope));
        QD_TRY(find(scope, name));
        const auto path = directory + "/" + name;
        QD_TRY(storage::remove_file(path));
        QD_TRY(storage::remove_file(path + kSnapshotChecksumSuffix));
        return storage::sync_directory(directory);
    }

    Result<std::string> local_file(const SnapshotScope& scope, const std::string& name,
                                   const TempPath&, const SnapshotJob&) override {
        QD_ASSIGN(const auto snapshot, find(scope, name));
        return snapshot.path;
    }

    Status keep_upload(const SnapshotScope& scope, const UploadedSnapshot& file,
                       const SnapshotJob& job) override {
        const auto name = snapshot_file_name(file.name).value_or(
            fmt::format("{:016x}.snapshot", Random::entropy()));
        QD_ASSIGN(const auto target, unused_path(scope, name));
        if (target.empty() || storage::rename_durably(file.path, target).ok()) return {};
        // The upload directory may be on another file system.
        QD_ASSIGN(const auto temporary, TempPath::in(workspace_.archives_temp()));
        QD_TRY(storage::copy_file_durably(file.path, temporary.path(), job.check_cancelled));
        return storage::rename_durably(temporary.path(), target);
    }

  private:
    Result<bool> try_add(const SnapshotScope& scope, const std::string& name,
                         const PackedArchive& archive, const SnapshotJob&) override {
        QD_ASSIGN(const auto target, unused_path(scope, name));
        if (target.empty()) return false;
        QD_TRY(
            storage::write_file_durably(target + kSnapshotChecksumSuffix, archive.summary.sha256));
        QD_TRY(storage::rename_durably(archive.file.path(), target));
        return true;
    }

    /// Creates the directory of the scope. The result is empty if the name is taken.
    [[nodiscard]] Result<std::string> unused_path(const SnapshotScope& scope,
                                                  const std::string& name) const {
        QD_ASSIGN(const auto directory, directory_of(scope));
        QD_TRY(storage::create_directories_durably(directory));
        const auto path = directory + "/" + name;
        return storage::file_exists(path) ? std::string() : path;
    }

    [[nodiscard]] Result<std::string> directory_of(const SnapshotScope& scope) const {
        QD_ASSIGN(const auto relative, snapshot_directory_of(scope));
        auto directory = workspace_.root() + "/" + relative;
        directory.pop_back();
        return directory;
    }

    const SnapshotWorkspace& workspace_;
};

}  // namespace

std::unique_ptr<SnapshotStore> make_directory_snapshot_store(const SnapshotWorkspace& workspace) {
    return std::make_unique<DirectorySnapshotStore>(workspace);
}

}  // namespace qdrantd::cluster
