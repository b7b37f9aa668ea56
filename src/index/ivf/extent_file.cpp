// SPDX-License-Identifier: Apache-2.0
#include "index/ivf/extent_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::index::ivf {
namespace {

constexpr std::string_view kFileMagic = "QDIVF\r\n\x1a";
constexpr std::uint32_t kFileVersion = 1;
constexpr std::size_t kTrailerBytes = 24;
/// Syncing a large file in parts keeps each slice of a merge short.
constexpr std::uint64_t kSyncIntervalBytes = 16 * IvfFile::kChecksumBytes;

}  // namespace

ExtentFile::ExtentFile(const std::string& directory, IvfFile listed)
    : path_(directory + "/" + listed.name), listed_(std::move(listed)) {}

ExtentFile::~ExtentFile() {
    if (descriptor_ >= 0) ::close(descriptor_);
    if (is_temporary_) ignore_result(storage::remove_file(path_), "a checkpoint removes it later");
}

Status ExtentFile::open_descriptor(int flags) {
    descriptor_ = ::open(path_.c_str(), flags | O_CLOEXEC, 0644);
    if (descriptor_ < 0) return storage::file_error(errno, "open", path_);
    // The kernel's read-ahead would fill the page cache with lists that nobody probes.
    ::posix_fadvise(descriptor_, 0, 0, POSIX_FADV_RANDOM);
    return {};
}

Result<std::shared_ptr<ExtentFile>> ExtentFile::open(const std::string& directory, IvfFile listed,
                                                     std::string& metadata) {
    auto file = std::make_shared<ExtentFile>(directory, std::move(listed));
    if (!storage::file_exists(file->path_)) return file->error(ErrorCode::kChecksum, "is missing");
    QD_TRY(file->open_descriptor(O_RDONLY));
    constexpr std::size_t kFixedBytes = kTrailerBytes + 2 * kExtentOverhead;
    if (file->listed_.bytes < kFixedBytes) return file->error(ErrorCode::kChecksum, "is truncated");
    const std::uint64_t metadata_end = file->listed_.bytes - kFixedBytes;
    QD_ASSIGN(const auto bytes,
              file->read(metadata_end + kExtentOverhead, kTrailerBytes, metadata));
    ByteReader trailer(bytes);
    if (trailer.take(kFileMagic.size()) != kFileMagic || trailer.u32() != kFileVersion)
        return file->error(ErrorCode::kFormat, "has an unknown format version");
    file->kind_ = static_cast<FileKind>(trailer.u32());
    const std::uint64_t size = trailer.u64();
    if (size > metadata_end) return file->error(ErrorCode::kFormat, "has a malformed trailer");
    QD_TRY(file->read(metadata_end - size, size, metadata));
    metadata.resize(size);
    return file;
}

const IvfFile& ExtentFile::keep() {
    is_temporary_ = false;
    return listed_;
}

Result<std::string_view> ExtentFile::read(std::uint64_t offset, std::size_t size,
                                          std::string& buffer) const {
    const std::size_t total = size + kExtentOverhead;
    if (buffer.size() < total) buffer.resize(total);
    for (std::size_t done = 0; done < total;) {
        const auto count = ::pread(descriptor_, buffer.data() + done, total - done,
                                   static_cast<off_t>(offset + done));
        if (count < 0 && errno == EINTR) continue;
        if (count < 0) return storage::file_error(errno, "read", path_);
        if (count == 0) return error(ErrorCode::kChecksum, "is truncated");
        done += static_cast<std::size_t>(count);
    }
    const std::string_view extent(buffer.data(), size);
    if (ByteReader({buffer.data() + size, kExtentOverhead}).u64() != checksum64(extent, offset))
        return error(ErrorCode::kChecksum, "is corrupt at offset " + std::to_string(offset));
    return extent;
}

void ExtentFile::prefetch(std::uint64_t offset, std::uint64_t size) const {
    if (size == 0) return;  // A length of 0 would mean the rest of the file.
    ::posix_fadvise(descriptor_, static_cast<off_t>(offset), static_cast<off_t>(size),
                    POSIX_FADV_WILLNEED);
}

Error ExtentFile::error(ErrorCode code, std::string_view reason) const {
    return Error{code, "IVF index file " + path_ + " " + std::string(reason)};
}

std::string FileNames::next() {
    std::string name;
    do {
        name = options_.file_prefix + std::to_string(++last_);
    } while (storage::file_exists(options_.directory + "/" + name));
    return name;
}

void FileNames::skip(std::string_view name) {
    name.remove_prefix(std::min(name.size(), options_.file_prefix.size()));
    std::uint64_t number = 0;
    std::from_chars(name.data(), name.data() + name.size(), number);
    last_ = std::max(last_, number);
}

Result<ExtentWriter> ExtentWriter::create(FileNames& names, FileKind kind) {
    ExtentWriter writer;
    writer.file_ = std::make_shared<ExtentFile>(names.directory(), IvfFile{names.next()});
    writer.file_->kind_ = kind;
    QD_TRY(storage::observe_before(storage::FileStep::kWrite, writer.file_->path_));
    QD_TRY(writer.file_->open_descriptor(O_RDWR | O_CREAT | O_EXCL));
    writer.file_->is_temporary_ = true;
    writer.pending_.reserve(IvfFile::kChecksumBytes);
    return writer;
}

Status ExtentWriter::append(std::string_view extent) {
    std::string checksum;
    ByteWriter(checksum).u64(checksum64(extent, offset()));
    QD_TRY(buffer(extent));
    return buffer(checksum);
}

Status ExtentWriter::buffer(std::string_view bytes) {
    while (!bytes.empty()) {
        const auto part = bytes.substr(0, IvfFile::kChecksumBytes - pending_.size());
        pending_.append(part);
        bytes.remove_prefix(part.size());
        if (pending_.size() == IvfFile::kChecksumBytes) QD_TRY(write_pending());
    }
    return {};
}

Status ExtentWriter::write_pending() {
    QD_TRY(storage::observe_before(storage::FileStep::kWrite, file_->path_));
    for (std::string_view rest = pending_; !rest.empty();) {
        const auto count = ::write(file_->descriptor_, rest.data(), rest.size());
        if (count < 0 && errno == EINTR) continue;
        if (count < 0) return storage::file_error(errno, "write", file_->path_);
        rest.remove_prefix(static_cast<std::size_t>(count));
    }
    IvfFile& listed = file_->listed_;
    listed.checksums.push_back(checksum64(pending_));
    listed.bytes += pending_.size();
    pending_.clear();
    if (listed.bytes % kSyncIntervalBytes != 0) return {};
    return storage::sync_file(file_->descriptor_, file_->path_);
}

Result<std::shared_ptr<ExtentFile>> ExtentWriter::finish(std::string_view metadata) {
    QD_TRY(append(metadata));
    std::string trailer(kFileMagic);
    ByteWriter out(trailer);
    out.u32(kFileVersion);
    out.u32(static_cast<std::uint32_t>(file_->kind_));
    out.u64(metadata.size());
    QD_TRY(append(trailer));
    if (!pending_.empty()) QD_TRY(write_pending());
    QD_TRY(storage::sync_file(file_->descriptor_, file_->path_));
    return std::move(file_);
}

}  // namespace qdrantd::index::ivf
