// SPDX-License-Identifier: Apache-2.0
// What snapshots say of themselves, which anybody may have made.
#include <qdrantd/cluster/snapshots/collection_archive.hpp>
#include <qdrantd/cluster/snapshots/snapshot_manifest.hpp>
#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/checksum.hpp>

#include "tests/support/fuzzing.hpp"

namespace qdrantd::cluster {
namespace {

/// A list of files whose checksum is right, as whoever damages it on purpose would put it.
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
        const auto again = shard::SnapshotFileList::decode(list->encode());
        QD_HOLDS(again.ok() && *again == *list);
    }
    const std::string text(input);
    if (const auto head = decode_archive_header(text); head.ok()) {
        const auto bytes = encode_archive_header(*head);
        const auto again = decode_archive_header(bytes);
        QD_HOLDS(again.ok() && encode_archive_header(*again) == bytes);
    }
    if (const auto full = decode_storage_contents(text); full.ok()) {
        const auto again = decode_storage_contents(encode_storage_contents(*full));
        QD_HOLDS(again.ok() && again->collections == full->collections &&
                 again->aliases == full->aliases);
    }
}

}  // namespace qdrantd::cluster
