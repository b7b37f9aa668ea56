// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/repository/stored_shard.hpp"

#include <fcntl.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include <fmt/core.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/storage/archive.hpp>
#include <qdrantd/storage/file.hpp>

#include "cluster/backups/repository/open_file.hpp"
#include "cluster/backups/repository/task_window.hpp"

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

std::size_t parts_of(std::uint64_t file_bytes) {
    return static_cast<std::size_t>((file_bytes + kPartBytes - 1) / kPartBytes);
}

}  // namespace

bool is_sha256_hex(std::string_view text) {
    return text.size() == 64 &&
           text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::uint64_t part_bytes(std::uint64_t file_bytes, std::size_t index) {
    return std::min(kPartBytes, file_bytes - index * kPartBytes);
}

shard::SnapshotFileList StoredShard::list() const {
    shard::SnapshotFileList list{epoch, applied, {}};
    for (const auto& entry : files)
        list.files.push_back(entry.file);
    return list;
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

}  // namespace

Result<std::string> store_shard(const std::string& directory, const shard::SnapshotFileList& list,
                                ContentStore& objects, TableDigestCache& cache,
                                const TransferContext& transfer) {
    StoredShard stored{list.epoch, list.applied, {}};
    for (const auto& file : list.files)
        stored.files.push_back({file, std::vector<std::string>(parts_of(file.bytes))});
    std::vector<std::pair<TableDigestCache::Id, const StoredShard::File*>> tables;
    TaskWindow window(*transfer.pool);
    for (auto& entry : stored.files) {
        auto& [file, parts] = entry;
        QD_ASSIGN(const auto input, OpenFile::open(directory + "/" + file.name, O_RDONLY));
        if (file.name.ends_with(".sst")) {
            QD_ASSIGN(const auto file_stat, input.stat());
            const TableDigestCache::Id id{
                file_stat.st_ino, static_cast<std::uint64_t>(file_stat.st_size),
                file_stat.st_mtim.tv_sec * 1'000'000'000 + file_stat.st_mtim.tv_nsec};
            tables.emplace_back(id, &entry);
            if (reuse_cached_parts(entry, cache.find(id), objects)) {
                *transfer.done += file.bytes;
                continue;
            }
        }
        file.checksum = 0;
        for (std::size_t i = 0; i < parts.size(); ++i) {
            QD_TRY(transfer.check_cancelled());
            QD_ASSIGN(auto bytes, input.read(part_bytes(file.bytes, i)));
            file.checksum = extend_checksum(bytes, file.checksum);
            const auto started = window.run(
                [&objects, &transfer, &digest = parts[i],
                 part = std::make_shared<const std::string>(std::move(bytes))]() -> Status {
                    QD_ASSIGN(digest, objects.put(*part));
                    *transfer.done += part->size();
                    return {};
                });
            QD_TRY(started);
        }
    }
    QD_TRY(window.finish());
    for (const auto& [id, file] : tables)
        cache.note(id, *file);
    return objects.put(encode(stored));
}

Status fetch_shard(const StoredShard& shard, const std::string& directory, ContentStore& objects,
                   const TransferContext& transfer) {
    QD_TRY(storage::create_directories_durably(directory));
    std::set<std::string> directories{directory};
    TaskWindow window(*transfer.pool);
    for (const auto& [file, parts] : shard.files) {
        const auto path = directory + "/" + file.name;
        auto parent = std::filesystem::path(path).parent_path().string();
        if (directories.insert(parent).second) QD_TRY(storage::create_directories_durably(parent));
        QD_ASSIGN(auto opened, OpenFile::open(path, O_WRONLY | O_CREAT | O_EXCL));
        const auto output = std::make_shared<const OpenFile>(std::move(opened));
        const auto parts_left = std::make_shared<std::atomic<std::size_t>>(parts.size());
        if (parts.empty()) QD_TRY(output->sync());
        for (std::size_t i = 0; i < parts.size(); ++i) {
            QD_TRY(transfer.check_cancelled());
            const auto started = window.run(
                [&objects, &transfer, output, parts_left, i, &digest = parts[i]]() -> Status {
                    QD_ASSIGN(const auto bytes, objects.get(digest));
                    QD_TRY(output->write(bytes, i * kPartBytes));
                    *transfer.done += bytes.size();
                    return parts_left->fetch_sub(1) == 1 ? output->sync() : Status();
                });
            QD_TRY(started);
        }
    }
    QD_TRY(window.finish());
    QD_TRY(storage::write_file_durably(fmt::format("{}/{}", directory, shard::kSnapshotListFile),
                                       shard.list().encode()));
    for (const auto& entry : directories)
        QD_TRY(storage::sync_directory(entry));
    return {};
}

}  // namespace qdrantd::cluster
