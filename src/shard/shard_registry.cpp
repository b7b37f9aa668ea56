// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/shard/shard_registry.hpp>

#include <filesystem>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/storage/file.hpp>

namespace qdrantd::shard {

namespace {

constexpr std::uint32_t kVersion = 1;
constexpr std::size_t kChecksumBytes = 8;

std::string encode_registry(const std::string& name, const std::set<ShardId>& ids) {
    std::string out;
    ByteWriter writer(out);
    writer.u32(kVersion);
    writer.str(name);
    writer.varint(ids.size());
    for (const auto id : ids)
        writer.u32(id.value);
    writer.u64(checksum64(out));
    return out;
}

Result<std::set<ShardId>> decode_registry(std::string_view bytes, const std::string& name,
                                          const std::string& path) {
    ByteReader reader(bytes);
    const auto version = reader.u32();
    if (reader.ok() && version != kVersion) {
        return Error{ErrorCode::kFormat, fmt::format("{}: has version {}, this build reads {}",
                                                     path, version, kVersion)};
    }
    const Error corrupt{ErrorCode::kChecksum, fmt::format("{}: the file is corrupt", path)};
    if (bytes.size() < kChecksumBytes) return corrupt;
    ByteReader checksum(bytes.substr(bytes.size() - kChecksumBytes));
    if (checksum64(bytes.substr(0, bytes.size() - kChecksumBytes)) != checksum.u64()) {
        return corrupt;
    }
    const auto found = reader.str();
    std::set<ShardId> ids;
    const auto count = reader.varint();
    for (std::uint64_t i = 0; i < count && reader.ok(); ++i)
        ids.insert(ShardId(reader.u32()));
    if (!reader.ok() || reader.left() != kChecksumBytes) return corrupt;
    if (found != name) {
        return Error{ErrorCode::kChecksum,
                     fmt::format("{}: belongs to the directory `{}`", path, found)};
    }
    return ids;
}

std::string strip_trailing_slashes(std::string directory) {
    while (directory.size() > 1 && directory.back() == '/')
        directory.pop_back();
    return directory;
}

}  // namespace

ShardRegistry::ShardRegistry(const std::string& collection_directory)
    : path_(path_of(collection_directory)),
      name_(
          std::filesystem::path(strip_trailing_slashes(collection_directory)).filename().string()) {
}

std::string ShardRegistry::path_of(const std::string& collection_directory) {
    return strip_trailing_slashes(collection_directory) + kExtension;
}

std::string ShardRegistry::place_of(ShardId id) const {
    return fmt::format("{}/{}", name_, id.value);
}

Status ShardRegistry::load() {
    if (ids_) return {};
    const auto bytes = storage::read_file(path_);
    if (!bytes.ok() && bytes.error().code == ErrorCode::kNotFound) {
        ids_.emplace();
        return {};
    }
    if (!bytes.ok()) return bytes.error();
    auto ids = decode_registry(*bytes, name_, path_);
    if (!ids.ok() && ids.error().code == ErrorCode::kChecksum && !assumed_.empty()) {
        log_warn("shard", "shard_list_rebuilt", "file={} error={:?}", path_, describe(ids.error()));
        return save(assumed_);
    }
    QD_ASSIGN(ids_, std::move(ids));
    return {};
}

void ShardRegistry::assume(std::set<ShardId> ids) {
    const std::lock_guard lock(mutex_);
    assumed_ = std::move(ids);
}

Status ShardRegistry::save(std::set<ShardId> ids) {
    // After an error the file is in an unknown state, so it must be read again.
    ids_.reset();
    QD_TRY(storage::write_file_durably(path_, encode_registry(name_, ids)));
    ids_ = std::move(ids);
    return {};
}

void ShardRegistry::block_opening(ShardId id) {
    const std::lock_guard lock(mutex_);
    closed_.insert(id);
}

Status ShardRegistry::may_open(ShardId id) const {
    if (!closed_.contains(id)) return {};
    return Error{ErrorCode::kIo,
                 fmt::format("shard {} stays closed until the next start: the disk failed while "
                             "its directory was being replaced",
                             id.value)};
}

Result<bool> ShardRegistry::contains(ShardId id) {
    const std::lock_guard lock(mutex_);
    QD_TRY(may_open(id));
    QD_TRY(load());
    return ids_->contains(id);
}

Status ShardRegistry::add(ShardId id) {
    const std::lock_guard lock(mutex_);
    QD_TRY(may_open(id));
    QD_TRY(load());
    auto ids = *ids_;
    if (!ids.insert(id).second) return {};
    return save(std::move(ids));
}

Status ShardRegistry::remove(ShardId id) {
    const std::lock_guard lock(mutex_);
    QD_TRY(load());
    auto ids = *ids_;
    if (ids.erase(id) == 0) return {};
    return save(std::move(ids));
}

Status ShardRegistry::clear() {
    const std::lock_guard lock(mutex_);
    ids_.reset();
    QD_TRY(storage::remove_file(path_));
    return storage::sync_directory(std::filesystem::path(path_).parent_path().string());
}

}  // namespace qdrantd::shard
