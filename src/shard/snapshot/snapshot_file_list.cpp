// SPDX-License-Identifier: Apache-2.0
// The encoding of a snapshot's file list, which is untrusted because it may be uploaded.
#include <filesystem>
#include <set>
#include <utility>

#include <fmt/format.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/shard/snapshot.hpp>

#include "shard/shard_data.hpp"

namespace qdrantd::shard {

namespace {

constexpr std::uint8_t kListVersion = 1;

Error corrupt_list(const std::string& detail) {
    return {ErrorCode::kBadInput, "the snapshot is corrupt: " + detail};
}

/// Accepts only the paths that a shard writes: store/<name> and segments/<number>/<name>.
bool is_expected_name(const std::string& name) {
    const std::filesystem::path path(name);
    if (path.is_absolute()) return false;
    std::vector<std::string> parts;
    for (const auto& part : path)
        parts.push_back(part.string());
    for (const auto& part : parts) {
        if (part.empty() || part == "." || part == "..") return false;
    }
    if (parts.size() == 2) return parts[0] == kStoreDirectory;
    return parts.size() == 3 && parts[0] == kSegmentsDirectory;
}

}  // namespace

std::uint64_t SnapshotFileList::bytes() const {
    std::uint64_t sum = 0;
    for (const auto& file : files)
        sum += file.bytes;
    return sum;
}

std::string SnapshotFileList::encode() const {
    std::string body;
    ByteWriter writer(body);
    writer.u64(epoch.value);
    writer.u64(applied.value);
    writer.varint(files.size());
    for (const auto& file : files) {
        writer.str(file.name);
        writer.u64(file.bytes);
        writer.u64(file.checksum);
    }
    std::string out;
    ByteWriter head(out);
    head.u8(kListVersion);
    head.u64(checksum64(body, kListVersion));
    return out + body;
}

Result<SnapshotFileList> SnapshotFileList::decode(std::string_view bytes) {
    ByteReader reader(bytes);
    const auto version = reader.u8();
    const auto checksum = reader.u64();
    if (!reader.ok()) return corrupt_list("its file list is truncated");
    if (version != kListVersion) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("the snapshot has format version {}, this build reads {}", version,
                                 kListVersion)};
    }
    const auto body = reader.take(reader.left());
    if (checksum64(body, kListVersion) != checksum)
        return corrupt_list("its file list fails its checksum");
    ByteReader in(body);
    SnapshotFileList list;
    list.epoch = Epoch(in.u64());
    list.applied = OpSeq(in.u64());
    const auto count = in.varint();
    std::set<std::string> names;
    for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
        SnapshotFile file;
        file.name = std::string(in.str());
        file.bytes = in.u64();
        file.checksum = in.u64();
        if (!in.ok()) break;
        if (!is_expected_name(file.name) || !names.insert(file.name).second ||
            names.size() > kSnapshotFilesMax) {
            return corrupt_list("its file list names an unexpected file");
        }
        list.files.push_back(std::move(file));
    }
    if (!in.ok() || !in.at_end()) return corrupt_list("its file list is malformed");
    return list;
}

}  // namespace qdrantd::shard
