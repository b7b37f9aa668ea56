// SPDX-License-Identifier: Apache-2.0
#include "cluster/backups/stored_shard.hpp"

#include <fcntl.h>

#include <algorithm>
#include <filesystem>
#include <set>
#include <utility>

#include <fmt/core.h>

#include <qdrantd/common/bytes.hpp>
#include <qdrantd/common/checksum.hpp>
#include <qdrantd/store/archive.hpp>
#include <qdrantd/store/file.hpp>

#include "cluster/backups/open_file.hpp"
#include "cluster/backups/window.hpp"

namespace qdrantd::cluster {

namespace {

constexpr std::uint8_t kStoredVersion = 1;
/// SnapshotFile::checksum goes by these.
constexpr std::size_t kSumBlock = std::size_t{1} << 20;
static_assert(kPartBytes % kSumBlock == 0);

std::uint64_t checksum_on(std::string_view bytes, std::uint64_t sum) {
    for (; !bytes.empty(); bytes.remove_prefix(std::min(kSumBlock, bytes.size())))
        sum = checksum64(bytes.substr(0, kSumBlock), sum);
    return sum;
}

std::size_t parts_of(std::uint64_t file_bytes) {
    return static_cast<std::size_t>((file_bytes + kPartBytes - 1) / kPartBytes);
}

}  // namespace

bool is_sum(std::string_view text) {
    return text.size() == 64 &&
           text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::uint64_t part_bytes(std::uint64_t file_bytes, std::size_t index) {
    return std::min(kPartBytes, file_bytes - index * kPartBytes);
}

shard::SnapshotList StoredShard::list() const {
    shard::SnapshotList list{epoch, applied, {}};
    for (const auto& one : files)
        list.files.push_back(one.file);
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
    const Error damaged{ErrorCode::kChecksum, "a shard's list of files does not read"};
    ByteReader reader(bytes);
    if (reader.u8() != kStoredVersion) return damaged;
    // Names that lead out of a folder are refused there.
    QD_ASSIGN(const auto list, shard::SnapshotList::decode(reader.str()));
    StoredShard shard{list.epoch, list.applied, {}};
    for (const auto& file : list.files) {
        StoredShard::File stored{file, {}};
        for (std::size_t i = 0; i < parts_of(file.bytes); ++i) {
            const auto sum = reader.str();
            if (!reader.ok() || !is_sum(sum)) return damaged;
            stored.parts.emplace_back(sum);
        }
        shard.files.push_back(std::move(stored));
    }
    if (!reader.ok() || !reader.at_end()) return damaged;
    return shard;
}

// --- parts by their content ---

std::string Objects::key_of(const std::string& sum) {
    return fmt::format("{}{}/{}", kObjects, sum.substr(0, 2), sum.substr(2));
}

std::optional<std::string> Objects::sum_of_key(std::string_view key) {
    if (!key.starts_with(kObjects)) return std::nullopt;
    std::string sum(key.substr(kObjects.size()));
    if (sum.find('/') != 2) return std::nullopt;
    sum.erase(2, 1);
    if (!is_sum(sum)) return std::nullopt;
    return sum;
}

Status Objects::learn() {
    QD_ASSIGN(const auto objects, store_.list(kObjects));
    QD_ASSIGN(const auto damaged, store_.list(kDamaged));
    const std::lock_guard lock(mutex_);
    there_.clear();
    damaged_.clear();
    for (const auto& [key, bytes] : objects) {
        if (auto sum = sum_of_key(key)) there_.emplace(*std::move(sum), bytes);
    }
    for (const auto& [key, bytes] : damaged)
        damaged_.emplace(key.substr(kDamaged.size()), bytes);
    return {};
}

bool Objects::has(const std::string& sum, std::uint64_t bytes) const {
    const std::lock_guard lock(mutex_);
    const auto found = there_.find(sum);
    return found != there_.end() && found->second == bytes && !damaged_.contains(sum);
}

std::optional<std::uint64_t> Objects::listed_size(const std::string& sum) const {
    const std::lock_guard lock(mutex_);
    const auto found = there_.find(sum);
    if (found == there_.end()) return std::nullopt;
    return found->second;
}

Result<std::string> Objects::put(std::string_view bytes) {
    auto sum = store::sha256_of(bytes);
    if (has(sum, bytes.size())) return sum;
    QD_TRY(store_.put(key_of(sum), bytes));
    bool was_damaged = false;
    {
        const std::lock_guard lock(mutex_);
        there_[sum] = bytes.size();
        was_damaged = damaged_.erase(sum) > 0;
    }
    if (was_damaged) QD_TRY(store_.remove(kDamaged + sum));
    new_bytes_ += bytes.size();
    return sum;
}

Result<std::string> Objects::get(const std::string& sum) {
    auto bytes = store_.get(key_of(sum));
    if (!bytes.ok() && bytes.error().code == ErrorCode::kNotFound)
        return Error{ErrorCode::kChecksum, fmt::format("part {} of the backup is missing", sum)};
    if (bytes.ok() && store::sha256_of(*bytes) != sum)
        return Error{ErrorCode::kChecksum, fmt::format("part {} of the backup is damaged", sum)};
    return bytes;
}

// --- whole shards ---

const StoredShard::File* TableMemory::find(const Id& id) const {
    const auto found = known_.find(id);
    return found == known_.end() ? nullptr : &found->second;
}

void TableMemory::turn() {
    known_ = std::move(now_);
    now_.clear();
}

namespace {

/// Takes over what is known of the file, where all of it is still there.
bool take_known(StoredShard::File& file, const StoredShard::File* known, const Objects& objects) {
    if (known == nullptr || known->file.bytes != file.file.bytes) return false;
    for (std::size_t i = 0; i < known->parts.size(); ++i) {
        if (!objects.has(known->parts[i], part_bytes(file.file.bytes, i))) return false;
    }
    file.file.checksum = known->file.checksum;
    file.parts = known->parts;
    return true;
}

}  // namespace

Result<std::string> store_shard(const std::string& folder, const shard::SnapshotList& list,
                                Objects& objects, TableMemory& memory, const Moving& moving) {
    StoredShard stored{list.epoch, list.applied, {}};
    for (const auto& file : list.files)
        stored.files.push_back({file, std::vector<std::string>(parts_of(file.bytes))});
    std::vector<std::pair<TableMemory::Id, const StoredShard::File*>> tables;
    Window window(*moving.pool);
    for (auto& one : stored.files) {
        auto& [file, parts] = one;
        QD_ASSIGN(const auto input, OpenFile::open(folder + "/" + file.name, O_RDONLY));
        if (file.name.ends_with(".sst")) {
            QD_ASSIGN(const auto found, input.stat());
            const TableMemory::Id id{found.st_ino, static_cast<std::uint64_t>(found.st_size),
                                     found.st_mtim.tv_sec * 1'000'000'000 + found.st_mtim.tv_nsec};
            tables.emplace_back(id, &one);
            if (take_known(one, memory.find(id), objects)) {
                *moving.done += file.bytes;
                continue;
            }
        }
        file.checksum = 0;
        for (std::size_t i = 0; i < parts.size(); ++i) {
            QD_TRY(moving.keep_going());
            QD_ASSIGN(auto bytes, input.read(part_bytes(file.bytes, i)));
            file.checksum = checksum_on(bytes, file.checksum);
            const auto begun = window.run(
                [&objects, &moving, &sum = parts[i],
                 part = std::make_shared<const std::string>(std::move(bytes))]() -> Status {
                    QD_ASSIGN(sum, objects.put(*part));
                    *moving.done += part->size();
                    return {};
                });
            QD_TRY(begun);
        }
    }
    QD_TRY(window.finish());
    for (const auto& [id, file] : tables)
        memory.note(id, *file);
    return objects.put(encode(stored));
}

Status fetch_shard(const StoredShard& shard, const std::string& folder, Objects& objects,
                   const Moving& moving) {
    QD_TRY(store::make_folder(folder));
    std::set<std::string> folders{folder};
    Window window(*moving.pool);
    for (const auto& [file, parts] : shard.files) {
        const auto path = folder + "/" + file.name;
        auto parent = std::filesystem::path(path).parent_path().string();
        if (folders.insert(parent).second) QD_TRY(store::make_folder(parent));
        QD_ASSIGN(auto made, OpenFile::open(path, O_WRONLY | O_CREAT | O_EXCL));
        const auto output = std::make_shared<const OpenFile>(std::move(made));
        const auto left = std::make_shared<std::atomic<std::size_t>>(parts.size());
        if (parts.empty()) QD_TRY(output->sync());
        for (std::size_t i = 0; i < parts.size(); ++i) {
            QD_TRY(moving.keep_going());
            const auto begun =
                window.run([&objects, &moving, output, left, i, &sum = parts[i]]() -> Status {
                    QD_ASSIGN(const auto bytes, objects.get(sum));
                    QD_TRY(output->write(bytes, i * kPartBytes));
                    *moving.done += bytes.size();
                    return left->fetch_sub(1) == 1 ? output->sync() : Status();
                });
            QD_TRY(begun);
        }
    }
    QD_TRY(window.finish());
    QD_TRY(store::write_file_durably(fmt::format("{}/{}", folder, shard::kSnapshotListFile),
                                     shard.list().encode()));
    for (const auto& one : folders)
        QD_TRY(store::sync_folder(one));
    return {};
}

}  // namespace qdrantd::cluster
