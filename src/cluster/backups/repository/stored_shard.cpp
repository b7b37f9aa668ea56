// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/repository/stored_shard.hpp"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/cluster/transfer/local_files.hpp>
#include <qdrantd/storage/open_file.hpp>

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kStoredVersion = 1;
/// SnapshotFile::checksum is chained over blocks of this size.
constexpr std::size_t kChecksumBlockBytes = std::size_t{1} << 20;
static_assert(kPartBytes % kChecksumBlockBytes == 0);

std::uint64_t extend_checksum(std::string_view bytes, std::uint64_t checksum) {
    for (; !bytes.empty(); bytes.remove_prefix(std::min(kChecksumBlockBytes, bytes.size())))
        checksum = checksum64(bytes.substr(0, kChecksumBlockBytes), checksum);
    return checksum;
}

std::uint64_t part_bytes(std::uint64_t file_bytes, std::size_t index) {
    return std::min(kPartBytes, file_bytes - index * kPartBytes);
}

std::size_t parts_of(std::uint64_t file_bytes) {
    return static_cast<std::size_t>((file_bytes + kPartBytes - 1) / kPartBytes);
}

}  // namespace

bool is_sha256_hex(std::string_view text) {
    return text.size() == 64 &&
           text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

shard::SnapshotFileList StoredShard::list() const {
    shard::SnapshotFileList list{epoch, applied, {}};
    for (const auto& entry : files)
        list.files.push_back(entry.file);
    return list;
}

FileSet StoredShard::all_parts() const {
    FileSet all;
    for (const auto& [file, parts] : files) {
        for (std::size_t i = 0; i < parts.size(); ++i)
            all.push_back({parts[i], part_bytes(file.bytes, i)});
    }
    return all;
}

std::string encode(const StoredShard& shard) {
    std::string out;
    ByteWriter writer(out);
    writer.u8(kStoredVersion);
    writer.str(shard.list().encode());
    for (const auto& file : shard.files) {
        for (const auto& part : file.parts)
            writer.str(part);
    }
    return out;
}

Result<StoredShard> decode_stored_shard(std::string_view bytes) {
    const Error corrupt{ErrorCode::kChecksum,
                        "the file list of a shard in the backup is malformed"};
    ByteReader reader(bytes);
    if (reader.u8() != kStoredVersion) return corrupt;
    // Decoding rejects names that would escape the directory.
    QD_ASSIGN(const auto list, shard::SnapshotFileList::decode(reader.str()));
    StoredShard shard{list.epoch, list.applied, {}};
    for (const auto& file : list.files) {
        StoredShard::File stored{file, {}};
        for (std::size_t i = 0; i < parts_of(file.bytes); ++i) {
            const auto digest = reader.str();
            if (!reader.ok() || !is_sha256_hex(digest)) return corrupt;
            stored.parts.emplace_back(digest);
        }
        shard.files.push_back(std::move(stored));
    }
    if (!reader.ok() || !reader.at_end()) return corrupt;
    return shard;
}

// --- content-addressed parts ---

std::string ContentStore::key_of(const std::string& digest) {
    return fmt::format("{}{}/{}", kObjectPrefix, digest.substr(0, 2), digest.substr(2));
}

std::optional<std::string> ContentStore::digest_of_key(std::string_view key) {
    if (!key.starts_with(kObjectPrefix)) return std::nullopt;
    std::string digest(key.substr(kObjectPrefix.size()));
    if (digest.find('/') != 2) return std::nullopt;
    digest.erase(2, 1);
    if (!is_sha256_hex(digest)) return std::nullopt;
    return digest;
}

Status ContentStore::load_index() {
    QD_ASSIGN(const auto objects, store_.list(kObjectPrefix));
    QD_ASSIGN(const auto corrupt, store_.list(kCorruptMarkPrefix));
    const std::lock_guard lock(mutex_);
    sizes_.clear();
    corrupt_marks_.clear();
    for (const auto& [key, bytes] : objects) {
        if (auto digest = digest_of_key(key)) sizes_.emplace(*std::move(digest), bytes);
    }
    for (const auto& [key, bytes] : corrupt)
        corrupt_marks_.emplace(key.substr(kCorruptMarkPrefix.size()), bytes);
    return {};
}

bool ContentStore::has(const std::string& digest, std::uint64_t bytes) const {
    const std::lock_guard lock(mutex_);
    const auto found = sizes_.find(digest);
    return found != sizes_.end() && found->second == bytes && !corrupt_marks_.contains(digest);
}

std::optional<std::uint64_t> ContentStore::listed_size(const std::string& digest) const {
    const std::lock_guard lock(mutex_);
    const auto found = sizes_.find(digest);
    if (found == sizes_.end()) return std::nullopt;
    return found->second;
}

Result<std::string> ContentStore::put(std::string_view bytes) {
    auto digest = storage::sha256_of(bytes);
    if (has(digest, bytes.size())) return digest;
    QD_TRY(store_.put(key_of(digest), bytes));
    bool was_corrupt = false;
    {
        const std::lock_guard lock(mutex_);
        sizes_[digest] = bytes.size();
        was_corrupt = corrupt_marks_.erase(digest) > 0;
    }
    if (was_corrupt) QD_TRY(store_.remove(kCorruptMarkPrefix + digest));
    new_bytes_ += bytes.size();
    return digest;
}

Result<std::string> ContentStore::get(const std::string& digest) {
    auto bytes = store_.get(key_of(digest));
    if (!bytes.ok() && bytes.error().code == ErrorCode::kNotFound)
        return Error{ErrorCode::kChecksum, fmt::format("part {} of the backup is missing", digest)};
    if (bytes.ok() && storage::sha256_of(*bytes) != digest)
        return Error{ErrorCode::kChecksum, fmt::format("part {} of the backup is corrupt", digest)};
    return bytes;
}

Result<StoredShard> ContentStore::get_shard(const std::string& digest) {
    QD_ASSIGN(const auto bytes, get(digest));
    return decode_stored_shard(bytes);
}

// --- whole shards ---

const StoredShard::File* TableDigestCache::find(const Id& id) const {
    const auto found = previous_.find(id);
    return found == previous_.end() ? nullptr : &found->second;
}

void TableDigestCache::advance_generation() {
    previous_ = std::move(current_);
    current_.clear();
}

namespace {

/// Reuses the cached digests of a file if all of its parts are still in the store.
bool reuse_cached_parts(StoredShard::File& file, const StoredShard::File* cached,
                        const ContentStore& objects) {
    if (cached == nullptr || cached->file.bytes != file.file.bytes) return false;
    for (std::size_t i = 0; i < cached->parts.size(); ++i) {
        if (!objects.has(cached->parts[i], part_bytes(file.file.bytes, i))) return false;
    }
    file.file.checksum = cached->file.checksum;
    file.parts = cached->parts;
    return true;
}

/// Fills in the checksums of files while they are read, and the digests while they are stored.
class PartUpload final : public FileSource, public FileSink {
  public:
    PartUpload(const std::string& directory, const FileSet& files,
               std::vector<StoredShard::File*> entries, ContentStore& objects)
        : disk_(directory, files), entries_(std::move(entries)), objects_(objects) {}

    [[nodiscard]] bool is_local() const override { return true; }
    Result<std::string> read(const FileChunk& chunk) override {
        QD_ASSIGN(auto bytes, disk_.read(chunk));
        auto& checksum = entries_[chunk.file]->file.checksum;
        checksum = extend_checksum(bytes, chunk.offset == 0 ? 0 : checksum);
        return bytes;
    }
    Status write(const FileChunk& chunk, std::string_view bytes) override {
        if (bytes.empty()) return {};
        QD_ASSIGN(entries_[chunk.file]->parts[chunk.offset / kPartBytes], objects_.put(bytes));
        return {};
    }

  private:
    LocalFileSource disk_;
    const std::vector<StoredShard::File*> entries_;
    ContentStore& objects_;
};

class PartDownload final : public FileSource {
  public:
    PartDownload(const StoredShard& shard, ContentStore& objects)
        : shard_(shard), objects_(objects) {}

    Result<std::string> read(const FileChunk& chunk) override {
        if (chunk.bytes == 0) return std::string();
        const auto& digest = shard_.files[chunk.file].parts[chunk.offset / kPartBytes];
        auto bytes = objects_.get(digest);
        if (!bytes.ok() || bytes->size() == chunk.bytes) return bytes;
        return Error{ErrorCode::kChecksum,
                     fmt::format("part {} of the backup has the wrong size", digest)};
    }

  private:
    const StoredShard& shard_;
    ContentStore& objects_;
};

Result<TableDigestCache::Id> table_id_of(const std::string& path) {
    QD_ASSIGN(const auto file, storage::OpenFile::open(path, O_RDONLY));
    QD_ASSIGN(const auto info, file.stat());
    return TableDigestCache::Id{info.st_ino, static_cast<std::uint64_t>(info.st_size),
                                info.st_mtim.tv_sec * 1'000'000'000 + info.st_mtim.tv_nsec};
}

}  // namespace

Result<std::string> store_shard(const std::string& directory, const shard::SnapshotFileList& list,
                                ContentStore& objects, TableDigestCache& cache,
                                const TransferContext& transfer) {
    StoredShard stored{list.epoch, list.applied, {}};
    for (const auto& file : list.files)
        stored.files.push_back({file, std::vector<std::string>(parts_of(file.bytes))});
    std::vector<std::pair<TableDigestCache::Id, const StoredShard::File*>> tables;
    FileSet unknown;
    std::vector<StoredShard::File*> entries;
    for (auto& entry : stored.files) {
        if (entry.file.name.ends_with(".sst")) {
            QD_ASSIGN(const auto id, table_id_of(directory + "/" + entry.file.name));
            tables.emplace_back(id, &entry);
            if (reuse_cached_parts(entry, cache.find(id), objects)) {
                transfer.add_done(entry.file.bytes);
                continue;
            }
        }
        unknown.push_back(entry.file);
        entries.push_back(&entry);
    }
    PartUpload upload(directory, unknown, std::move(entries), objects);
    QD_TRY(copy_files(unknown, upload, upload, transfer, {kPartBytes, kPartsInFlight}));
    for (const auto& [id, file] : tables)
        cache.note(id, *file);
    return objects.put(encode(stored));
}

Status fetch_shard(const StoredShard& shard, const std::string& directory, ContentStore& objects,
                   const TransferContext& transfer) {
    PartDownload download(shard, objects);
    return stage_snapshot(shard.list(), download, directory, transfer,
                          {kPartBytes, kPartsInFlight});
}

}  // namespace qdrantd::cluster
