// SPDX-License-Identifier: Apache-2.0
#include "storage/rocksdb/manifest_watermark.hpp"

#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include <rocksdb/db.h>

#include <qdrantd/base/checksum.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/wire_codec.hpp>
#include <qdrantd/storage/file.hpp>

#include "storage/rocksdb/rocksdb_crc.hpp"

namespace qdrantd::storage {

namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

/// It is not stored in a WatermarkFile, because a fallback to an older value would allow dropping
/// records that RocksDB has acted on. A torn write is harmless: the MANIFEST is synced by then.
struct ManifestWatermark {
    std::string manifest;  // the file name
    std::uint64_t bytes = 0;
    std::uint32_t crc = 0;  // of those bytes
};

void serialize(WireCodec& codec, ManifestWatermark& watermark) {
    codec.constant(1);
    codec.str(watermark.manifest);
    codec.u64(watermark.bytes);
    codec.u32(watermark.crc);
}

std::string with_checksum(const ManifestWatermark& watermark) {
    auto bytes = to_wire(watermark);
    ByteWriter(bytes).u64(checksum64(bytes));
    return bytes;
}

class ManifestFile final : public rocksdb::FSWritableFileOwnerWrapper {
  public:
    ManifestFile(std::unique_ptr<FSWritableFile> file, const std::filesystem::path& path)
        : FSWritableFileOwnerWrapper(std::move(file)),
          directory_(path.parent_path().string()),
          written_{.manifest = path.filename().string()} {}

    IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                    IODebugContext* debug) override {
        if (phase_ == Phase::kSyncedOnce) {
            if (auto status = write_watermark(); !status.ok()) return status;
            phase_ = Phase::kCurrent;
        }
        auto status = target()->Append(data, options, debug);
        if (!status.ok()) return status;
        written_.bytes += data.size();
        written_.crc = rocksdb::crc32c::Extend(written_.crc, data.data(), data.size());
        return status;
    }
    IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                    const rocksdb::DataVerificationInfo& /*info*/, IODebugContext* debug) override {
        return Append(data, options, debug);
    }
    IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
        return after_sync(target()->Sync(options, debug));
    }
    IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
        return after_sync(target()->Fsync(options, debug));
    }

  private:
    /// RocksDB syncs a new MANIFEST once, names it in CURRENT, and only then appends to it. Until
    /// that append, the previous MANIFEST may still need the watermark. The copy in a checkpoint is
    /// never appended to, so snapshots contain no watermark.
    enum class Phase : std::uint8_t { kNew, kSyncedOnce, kCurrent };

    IOStatus after_sync(IOStatus status) {
        if (!status.ok()) return status;
        if (phase_ == Phase::kCurrent) return write_watermark();
        phase_ = Phase::kSyncedOnce;
        return status;
    }

    [[nodiscard]] IOStatus write_watermark() const {
        const auto path = fmt::format("{}/{}", directory_, kManifestWatermarkFile);
        auto status = overwrite_file(path, with_checksum(written_));
        if (status.ok()) return IOStatus::OK();
        log_warn("store", "manifest_watermark_not_written", "error={:?}", describe(status.error()));
        // An outdated watermark is unsafe, but the store can work without one, as on a full disk.
        status = remove_file(path);
        if (status.ok()) status = sync_directory(directory_);
        if (status.ok()) return IOStatus::OK();
        if (status.error().code != ErrorCode::kInsufficientStorage)
            return IOStatus::IOError(status.error().message);
        auto full = IOStatus::NoSpace(status.error().message);
        full.SetRetryable(true);  // as RocksDB's own file system does
        return full;
    }

    const std::string directory_;
    ManifestWatermark written_;
    Phase phase_ = Phase::kNew;
};

class ManifestFileSystem final : public rocksdb::FileSystemWrapper {
  public:
    using FileSystemWrapper::FileSystemWrapper;

    [[nodiscard]] const char* Name() const override { return "ManifestFileSystem"; }
    IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                             std::unique_ptr<rocksdb::FSWritableFile>* file,
                             IODebugContext* debug) override {
        auto status = target()->NewWritableFile(path, options, file, debug);
        if (status.ok() && std::filesystem::path(path).filename().string().starts_with("MANIFEST-"))
            *file = std::make_unique<ManifestFile>(std::move(*file), path);
        return status;
    }
};

/// Returns the watermark if it describes the current MANIFEST.
Result<std::optional<ManifestWatermark>> read_manifest_watermark(const std::string& directory) {
    const std::optional<ManifestWatermark> none;
    const auto path = fmt::format("{}/{}", directory, kManifestWatermarkFile);
    if (!file_exists(path)) return none;
    QD_ASSIGN(const auto bytes, read_file(path));
    const auto watermark = from_wire<ManifestWatermark>(bytes);
    if (!watermark.ok() || with_checksum(*watermark) != bytes ||
        !file_exists(fmt::format("{}/{}", directory, watermark->manifest))) {
        // If the store was replaced by an older copy, a later MANIFEST may get the same name.
        QD_TRY(remove_file(path));
        return none;
    }
    QD_ASSIGN(const auto current, read_file(directory + "/CURRENT"));
    return current == watermark->manifest + "\n" ? std::optional(*watermark) : none;
}

}  // namespace

std::shared_ptr<rocksdb::FileSystem> with_manifest_watermark(
    const std::shared_ptr<rocksdb::FileSystem>& wrapped) {
    return std::make_shared<ManifestFileSystem>(wrapped);
}

Status recover_manifest(const rocksdb::DBOptions& options, const std::string& directory) {
    QD_ASSIGN(const auto synced, read_manifest_watermark(directory));
    if (!synced) return {};
    const auto path = fmt::format("{}/{}", directory, synced->manifest);
    QD_ASSIGN(const auto content, read_file(path));
    // RocksDB would take a missing end or a corrupt record length for a torn append.
    if (content.size() < synced->bytes ||
        rocksdb::crc32c::Extend(0, content.data(), synced->bytes) != synced->crc) {
        return Error{
            ErrorCode::kChecksum,
            fmt::format("{}: the first {} bytes, which were synced, are corrupt or missing", path,
                        synced->bytes)};
    }
    std::vector<std::string> families;
    if (content.size() == synced->bytes ||
        !rocksdb::DB::ListColumnFamilies(options, directory, &families).IsCorruption())
        return {};
    // No sync is needed: if a power loss undoes the truncation, the next open repeats it.
    if (::truncate(path.c_str(), static_cast<off_t>(synced->bytes)) != 0)
        return file_error(errno, "truncate", path);
    log_warn("store", "manifest_tail_dropped", "path={} bytes={}", path,
             content.size() - synced->bytes);
    return {};
}

}  // namespace qdrantd::storage
