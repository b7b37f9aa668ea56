// SPDX-License-Identifier: Apache-2.0
#include "segment/persist/block_file.hpp"

#include <fcntl.h>

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <vector>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/index/file_handle.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::segment {
namespace {

using index::FileHandle;

Error corrupt(const std::string& name, const std::string& problem) {
    return {ErrorCode::kChecksum, "file " + name + " is corrupt: " + problem};
}

Status truncated(const std::string& name) { return corrupt(name, "it is truncated"); }

std::size_t block_count(std::uint64_t bytes) {
    return static_cast<std::size_t>((bytes + kBlockBytes - 1) / kBlockBytes);
}

std::size_t block_bytes(const SegmentManifest::File& file, std::size_t block) {
    return std::min<std::size_t>(kBlockBytes, file.bytes - block * kBlockBytes);
}

/// REQUIRES: the file ends at a block boundary.
void add_checksums(SegmentManifest::File& file, std::span<const std::byte> bytes) {
    QD_ASSERT(file.bytes % kBlockBytes == 0);
    for (std::size_t at = 0; at < bytes.size(); at += kBlockBytes)
        file.checksums.push_back(
            checksum64(bytes.subspan(at, std::min(kBlockBytes, bytes.size() - at))));
    file.bytes += bytes.size();
}

Result<FileHandle> open_listed(const std::string& directory, const SegmentManifest::File& file) {
    if (file.checksums.size() != block_count(file.bytes))
        return corrupt(file.name, "the manifest has the wrong number of checksums for it");
    auto handle = FileHandle::open(directory + "/" + file.name, O_RDONLY);
    // A missing file is corruption, whereas other failures to open it may be transient.
    if (!handle.ok()) QD_TRY(check_length(directory, file));
    return handle;
}

Status read_block(const FileHandle& handle, const SegmentManifest::File& file, std::size_t block,
                  std::span<std::byte> buffer) {
    QD_ASSERT(block < file.checksums.size() && buffer.size() >= block_bytes(file, block));
    const auto target = buffer.first(block_bytes(file, block));
    QD_ASSIGN(const auto bytes_read, handle.read_at(block * kBlockBytes, target));
    if (bytes_read != target.size()) return truncated(file.name);
    if (checksum64(target) == file.checksums[block]) return {};
    return corrupt(file.name, "block " + std::to_string(block) + " fails its checksum");
}

}  // namespace

Status write_durably(const std::string& path, std::uint64_t offset,
                     std::span<const std::byte> bytes) {
    QD_TRY(storage::observe_before(storage::FileStep::kWrite, path));
    QD_ASSIGN(const auto handle, FileHandle::open(path, O_WRONLY | O_CREAT));
    QD_TRY(handle.write_at(offset, bytes));
    return storage::sync_file(handle.descriptor(), path);
}

void extend_checksums(SegmentManifest::File& file, std::span<const std::byte> content) {
    QD_ASSERT(content.size() >= file.bytes);
    // The last covered block may have been partial, so recompute its checksum.
    file.checksums.resize(file.bytes / kBlockBytes);
    file.bytes = file.checksums.size() * kBlockBytes;
    add_checksums(file, content.subspan(file.bytes));
}

Status append_blocks(const std::string& directory, SegmentManifest::File& file,
                     std::span<const std::byte> bytes) {
    const auto path = directory + "/" + file.name;
    auto written = write_durably(path, file.bytes, bytes);
    if (written.ok()) {
        add_checksums(file, bytes);
    } else {
        ignore_result(storage::remove_file(path), "the write error is reported instead");
    }
    return written;
}

std::string unused_file_name(const std::string& directory, const std::string& prefix,
                             std::uint64_t& last_number) {
    for (;;) {
        auto name = prefix + std::to_string(++last_number);
        if (!storage::file_exists(fmt::format("{}/{}", directory, name))) return name;
    }
}

Result<SegmentManifest::File> checksum_file(const std::string& directory, const std::string& name) {
    QD_ASSIGN(const auto handle, FileHandle::open(directory + "/" + name, O_RDONLY));
    SegmentManifest::File file{name, 0, {}};
    std::vector<std::byte> buffer(kBlockBytes);
    for (auto bytes_read = kBlockBytes; bytes_read == kBlockBytes;) {
        QD_ASSIGN(bytes_read, handle.read_at(file.bytes, buffer));
        add_checksums(file, std::span(buffer).first(bytes_read));
    }
    return file;
}

Status check_length(const std::string& directory, const SegmentManifest::File& file) {
    std::error_code error;
    const auto bytes = std::filesystem::file_size(directory + "/" + file.name, error);
    if (error == std::errc::no_such_file_or_directory) return corrupt(file.name, "it is missing");
    if (error) return Error{ErrorCode::kIo, "cannot stat " + file.name + ": " + error.message()};
    return bytes < file.bytes ? truncated(file.name) : Status();
}

Status read_verified(const std::string& directory, const SegmentManifest::File& file,
                     std::span<std::byte> target, std::size_t first_block) {
    QD_ASSIGN(const auto handle, open_listed(directory, file));
    for (std::size_t at = 0; at < target.size(); at += kBlockBytes)
        QD_TRY(read_block(handle, file, first_block + at / kBlockBytes, target.subspan(at)));
    return {};
}

Status verify_file(const std::string& directory, const SegmentManifest::File& file,
                   const std::function<Status()>& check_cancelled) {
    QD_ASSIGN(const auto handle, open_listed(directory, file));
    std::vector<std::byte> buffer(kBlockBytes);
    for (std::size_t block = 0; block < file.checksums.size(); ++block) {
        if (check_cancelled) QD_TRY(check_cancelled());
        QD_TRY(read_block(handle, file, block, buffer));
    }
    return {};
}

}  // namespace qdrantd::segment
