// SPDX-License-Identifier: Apache-2.0
// Fuzzes the metadata of snapshots, which is untrusted input.
#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>
#include <qdrantd/cluster/snapshots/collection_archive.hpp>
#include <qdrantd/cluster/snapshots/snapshot_manifest.hpp>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::cluster {
namespace {

/// Wraps a file list in a valid checksum, as a crafted archive would.
std::string sealed_list(std::string_view body) {
    constexpr std::uint8_t kVersion = 1;
    std::string bytes;
    ByteWriter writer(bytes);
    writer.u8(kVersion);
    writer.u64(checksum64(body, kVersion));
    return bytes.append(body);
}

}  // namespace

QD_FUZZ_TARGET(snapshot_fuzz) {
    static_cast<void>(SnapshotManifest::decode(input));
    static_cast<void>(shard::SnapshotFileList::decode(input));
    if (const auto list = shard::SnapshotFileList::decode(sealed_list(input)); list.ok()) {
        const auto round_trip = shard::SnapshotFileList::decode(list->encode());
        QD_HOLDS(round_trip.ok() && *round_trip == *list);
    }
    const std::string text(input);
    if (const auto head = decode_archive_header(text); head.ok()) {
        const auto bytes = encode_archive_header(*head);
        const auto round_trip = decode_archive_header(bytes);
        QD_HOLDS(round_trip.ok() && encode_archive_header(*round_trip) == bytes);
    }
    if (const auto full = decode_storage_contents(text); full.ok()) {
        const auto round_trip = decode_storage_contents(encode_storage_contents(*full));
        QD_HOLDS(round_trip.ok() && round_trip->collections == full->collections &&
                 round_trip->aliases == full->aliases);
    }
}

}  // namespace qdrantd::cluster
