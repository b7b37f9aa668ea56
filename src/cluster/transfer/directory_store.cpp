// SPDX-License-Identifier: Apache-2.0
// An object store in a directory that several peers may share. A value is written to a temporary
// file and then renamed.
#include <filesystem>
#include <system_error>

#include <fmt/core.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/cluster/transfer/object_store.hpp>
#include <qdrantd/storage/open_file.hpp>

namespace qdrantd::cluster {

namespace {

/// Marks the names of temporary files. Keys never contain it.
constexpr std::string_view kUnfinished = ".unfinished-";

Status write_new(const std::string& path, std::string_view bytes) {
    QD_ASSIGN(const auto file, storage::OpenFile::create(path));
    QD_TRY(file.write(bytes, 0));
    return file.sync();
}

class DirectoryStore final : public ObjectStore {
  public:
    explicit DirectoryStore(std::string directory) : directory_(std::move(directory)) {}

    Status put(const std::string& key, std::string_view bytes) override {
        const auto path = path_of(key);
        QD_TRY(storage::create_directories_durably(
            std::filesystem::path(path).parent_path().string()));
        // Other peers may write the same value at the same time.
        const auto temporary = fmt::format("{}{}{:016x}", path, kUnfinished, Random::entropy());
        auto written = write_new(temporary, bytes);
        if (written.ok()) written = storage::rename_durably(temporary, path);
        if (!written.ok())
            ignore_result(storage::remove_file(temporary), "the first error is reported");
        return written;
    }

    Result<std::string> get(const std::string& key) override {
        return storage::read_file(path_of(key));
    }

    Status remove(const std::string& key) override { return storage::remove_file(path_of(key)); }

    Result<std::map<std::string, std::uint64_t>> list(const std::string& prefix) override {
        std::map<std::string, std::uint64_t> sizes;
        const auto root = path_of(prefix);
        std::error_code error;
        if (!std::filesystem::exists(root, error) && !error) return sizes;
        std::filesystem::recursive_directory_iterator entries(root, error);
        for (; !error && entries != std::filesystem::recursive_directory_iterator();
             entries.increment(error)) {
            std::error_code entry_error;  // another process may remove or rename the file
            if (!entries->is_regular_file(entry_error) || entry_error) continue;
            const auto bytes = entries->file_size(entry_error);
            const auto name = entries->path().lexically_relative(directory_).string();
            if (!entry_error && name.find(kUnfinished) == std::string::npos)
                sizes.emplace(name, bytes);
        }
        if (error)
            return Error{ErrorCode::kIo, fmt::format("cannot read {}: {}", root, error.message())};
        return sizes;
    }

    std::string name() const override { return directory_; }

  private:
    [[nodiscard]] std::string path_of(const std::string& key) const {
        return directory_ + "/" + key;
    }

    const std::string directory_;
};

}  // namespace

std::unique_ptr<ObjectStore> make_directory_store(std::string directory) {
    while (directory.size() > 1 && directory.back() == '/')
        directory.pop_back();
    return std::make_unique<DirectoryStore>(std::move(directory));
}

}  // namespace qdrantd::cluster
