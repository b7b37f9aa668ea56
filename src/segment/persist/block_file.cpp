// SPDX-License-Identifier: Apache-2.0
#include "segment/persist/block_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::segment {
namespace {

class Descriptor {
  public:
    explicit Descriptor(int fd) : fd_(fd) {}
    Descriptor(const Descriptor&) = delete;
    Descriptor& operator=(const Descriptor&) = delete;
    ~Descriptor() {
        if (fd_ >= 0) ::close(fd_);
    }
    [[nodiscard]] int get() const { return fd_; }

  private:
    int fd_;
};

Error corrupt(const std::string& name, const std::string& problem) {
    return {ErrorCode::kChecksum, "file " + name + " is corrupt: " + problem};
}

Status missing(const std::string& name) { return corrupt(name, "it is missing"); }
Status truncated(const std::string& name) { return corrupt(name, "it is truncated"); }

/// Reads up to `target.size()` bytes; fewer only at the end of the file.
Result<std::size_t> read_at(int fd, const std::string& path, std::uint64_t offset,
                            std::span<std::byte> target) {
    std::size_t done = 0;
    while (done < target.size()) {
        const auto n = ::pread(fd, target.data() + done, target.size() - done,
                               static_cast<off_t>(offset + done));
        if (n < 0 && errno == EINTR) continue;
        if (n < 0) return storage::file_error(errno, "cannot read", path);
        if (n == 0) break;
        done += static_cast<std::size_t>(n);
    }
    return done;
}

std::size_t block_count(std::uint64_t bytes) {
    return static_cast<std::size_t>((bytes + kBlockBytes - 1) / kBlockBytes);
}

Status with_open(const std::string& path, const SegmentManifest::File& file,
                 const std::function<Status(int)>& work) {
    if (file.checksums.size() != block_count(file.bytes)) {
        return corrupt(file.name, "the manifest has the wrong number of checksums for it");
    }
    const Descriptor fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (fd.get() >= 0) return work(fd.get());
    if (errno == ENOENT) return missing(file.name);
    return storage::file_error(errno, "cannot open", path);
}

Status for_each_block(const std::string& path, const SegmentManifest::File& file,
                      const std::function<Status(std::size_t, int)>& visit) {
    return with_open(path, file, [&](int fd) -> Status {
        for (std::size_t block = 0; block < file.checksums.size(); ++block)
            QD_TRY(visit(block, fd));
        return {};
    });
}

Status read_block(const std::string& path, const SegmentManifest::File& file, std::size_t block,
                  int fd, std::span<std::byte> target) {
    QD_ASSIGN(const auto bytes_read, read_at(fd, path, block * kBlockBytes, target));
    if (bytes_read != target.size()) return truncated(file.name);
    if (checksum64(target) != file.checksums[block]) {
        return corrupt(file.name, "block " + std::to_string(block) + " fails its checksum");
    }
    return {};
}

std::size_t block_bytes(const SegmentManifest::File& file, std::size_t block) {
    return std::min<std::size_t>(kBlockBytes, file.bytes - block * kBlockBytes);
}

}  // namespace

Status write_at(int file, const std::string& path, std::uint64_t offset,
                std::span<const std::byte> bytes) {
    while (!bytes.empty()) {
        const auto n = ::pwrite(file, bytes.data(), bytes.size(), static_cast<off_t>(offset));
        if (n < 0 && errno == EINTR) continue;
        if (n < 0) return storage::file_error(errno, "cannot write", path);
        bytes = bytes.subspan(static_cast<std::size_t>(n));
        offset += static_cast<std::uint64_t>(n);
    }
    return {};
}

Status write_durably(const std::string& path, std::uint64_t offset,
                     std::span<const std::byte> bytes) {
    QD_TRY(storage::observe_before(storage::FileStep::kWrite, path));
    const Descriptor fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
    if (fd.get() < 0) return storage::file_error(errno, "cannot open", path);
    QD_TRY(write_at(fd.get(), path, offset, bytes));
    return storage::sync_file(fd.get(), path);
}

void extend_checksums(SegmentManifest::File& file, std::span<const std::byte> content) {
    QD_ASSERT(content.size() >= file.bytes);
    // The last covered block may have been partial, so recompute its checksum.
    const auto first = static_cast<std::size_t>(file.bytes / kBlockBytes);
    file.bytes = content.size();
    file.checksums.resize(block_count(file.bytes));
    for (auto block = first; block < file.checksums.size(); ++block) {
        file.checksums[block] =
            checksum64(content.subspan(block * kBlockBytes, block_bytes(file, block)));
    }
}

Status check_length(const std::string& directory, const SegmentManifest::File& file) {
    std::error_code error;
    const auto bytes = std::filesystem::file_size(directory + "/" + file.name, error);
    if (error == std::errc::no_such_file_or_directory) return missing(file.name);
    if (error) return Error{ErrorCode::kIo, "cannot stat " + file.name + ": " + error.message()};
    return bytes < file.bytes ? truncated(file.name) : Status();
}

Status read_verified(const std::string& path, const SegmentManifest::File& file,
                     std::span<std::byte> target) {
    QD_ASSERT(target.size() == file.bytes);
    return for_each_block(path, file, [&](std::size_t block, int fd) {
        return read_block(path, file, block, fd,
                          target.subspan(block * kBlockBytes, block_bytes(file, block)));
    });
}

Status read_verified_block(const std::string& path, const SegmentManifest::File& file,
                           std::size_t block, std::span<std::byte> target) {
    QD_ASSERT(block < block_count(file.bytes) && target.size() == block_bytes(file, block));
    return with_open(path, file, [&](int fd) { return read_block(path, file, block, fd, target); });
}

Result<SegmentManifest::File> checksum_file(const std::string& directory, const std::string& name) {
    const auto path = directory + "/" + name;
    const Descriptor fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (fd.get() < 0) return storage::file_error(errno, "cannot open", path);
    SegmentManifest::File file;
    file.name = name;
    std::vector<std::byte> block(kBlockBytes);
    for (;;) {
        QD_ASSIGN(const auto bytes_read, read_at(fd.get(), path, file.bytes, block));
        if (bytes_read == 0) break;
        file.checksums.push_back(checksum64(std::span(block).first(bytes_read)));
        file.bytes += bytes_read;
        if (bytes_read < block.size()) break;
    }
    return file;
}

Status verify_file(const std::string& directory, const SegmentManifest::File& file,
                   const std::function<Status()>& check_cancelled) {
    const auto path = directory + "/" + file.name;
    std::vector<std::byte> block(kBlockBytes);
    return for_each_block(path, file, [&](std::size_t block_index, int fd) -> Status {
        if (check_cancelled) QD_TRY(check_cancelled());
        return read_block(path, file, block_index, fd,
                          std::span(block).first(block_bytes(file, block_index)));
    });
}

}  // namespace qdrantd::segment
