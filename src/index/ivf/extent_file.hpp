// SPDX-License-Identifier: Apache-2.0
// Immutable files of checksummed extents, followed by metadata and a trailer
// (docs/formats/ivf-index.md).
// Thread safety: the const methods of ExtentFile are thread-safe; ExtentWriter is not.
// Errors: those of storage/file.hpp. A corrupt or truncated file is kChecksum.
#pragma once

#include <atomic>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include <qdrantd/index/ivf_index.hpp>

namespace qdrantd::index::ivf {

enum class FileKind : std::uint32_t { kCentroids = 1, kRun = 2, kState = 3 };  // Stored on disk.

/// The size of the checksum that follows each extent.
inline constexpr std::size_t kExtentOverhead = sizeof(std::uint64_t);

template <typename T>
std::string_view bytes_of(const std::vector<T>& values) {
    return {reinterpret_cast<const char*>(values.data()), values.size() * sizeof(T)};
}

class ExtentFile {
  public:
    /// Opens a saved file and reads its metadata.
    static Result<std::shared_ptr<ExtentFile>> open(const std::string& directory, IvfFile listed,
                                                    std::string& metadata);
    ExtentFile(const std::string& directory, IvfFile listed);
    ExtentFile(const ExtentFile&) = delete;
    ExtentFile& operator=(const ExtentFile&) = delete;
    /// Deletes a file that was created by this process, unless keep() was called.
    ~ExtentFile();

    [[nodiscard]] FileKind kind() const { return kind_; }
    [[nodiscard]] const IvfFile& listed() const { return listed_; }
    /// Passes the responsibility for deleting the file to the checkpoint that lists it.
    const IvfFile& keep();
    /// Reads and verifies an extent of `size` bytes. The result points into `buffer`.
    Result<std::string_view> read(std::uint64_t offset, std::size_t size,
                                  std::string& buffer) const;
    /// Starts to read a range into the page cache, without waiting for it.
    void prefetch(std::uint64_t offset, std::uint64_t size) const;
    [[nodiscard]] Error error(ErrorCode code, std::string_view reason) const;

  private:
    friend class ExtentWriter;
    Status open_descriptor(int flags);

    const std::string path_;
    IvfFile listed_;
    FileKind kind_ = FileKind::kState;
    int descriptor_ = -1;
    std::atomic<bool> is_temporary_{false};
};

/// Hands out file names. A name is never reused, because a manifest may still list it.
class FileNames {
  public:
    explicit FileNames(const IvfOptions& options) : options_(options) {}
    [[nodiscard]] const std::string& directory() const { return options_.directory; }
    std::string next();
    /// Ensures that later names have higher numbers than `name`.
    void skip(std::string_view name);

  private:
    const IvfOptions& options_;
    std::uint64_t last_ = 0;
};

class ExtentWriter {
  public:
    static Result<ExtentWriter> create(FileNames& names, FileKind kind);

    [[nodiscard]] const std::string& name() const { return file_->listed_.name; }
    /// The offset of the next extent.
    [[nodiscard]] std::uint64_t offset() const { return file_->listed_.bytes + pending_.size(); }
    Status append(std::string_view extent);
    /// Completes and syncs the file.
    Result<std::shared_ptr<ExtentFile>> finish(std::string_view metadata);

  private:
    Status buffer(std::string_view bytes);
    Status write_pending();

    std::shared_ptr<ExtentFile> file_;
    std::string pending_;
};

}  // namespace qdrantd::index::ivf
