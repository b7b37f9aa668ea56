// SPDX-License-Identifier: Apache-2.0
// Stores the files of a shard in a backup (docs/formats/backup.md). Files are split into
// content-addressed parts, so data that two backups share is stored once. In the ContentStore,
// put() of an existing part costs only a hash and a lookup.
// How to use: call load_index() once. store_shard() uploads hard-linked files, and fetch_shard()
// downloads them into a new directory, which is then a shard snapshot.
// Thread safety: all methods of ContentStore, after load_index(). The free functions block.
// Ownership: borrows the store.
// Errors: kChecksum for a missing or corrupt part; those of the store, the disk and
// `check_cancelled`.
// Limits: only a few parts are in memory at a time.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <qdrantd/cluster/transfer/object_store.hpp>

namespace qdrantd::cluster {

inline const std::string kObjectPrefix = "objects/";
/// Markers of corrupt parts. The next backup that has the same bytes uploads them again.
inline const std::string kCorruptMarkPrefix = "damaged/";
inline constexpr std::uint64_t kPartBytes = 16U << 20;
inline constexpr std::size_t kPartsInFlight = 4;

struct StoredShard {
    struct File {
        shard::SnapshotFile file;
        std::vector<std::string> parts;  // the SHA-256 of each kPartBytes, in hex
        bool operator==(const File&) const = default;
    };
    Epoch epoch;
    OpSeq applied;
    std::vector<File> files;

    [[nodiscard]] shard::SnapshotFileList list() const;
    /// The digest and size of every part, as the name and size of a file.
    [[nodiscard]] FileSet all_parts() const;
    bool operator==(const StoredShard&) const = default;
};
std::string encode(const StoredShard& shard);
Result<StoredShard> decode_stored_shard(std::string_view bytes);
/// Whether `text` is a SHA-256 in lower-case hex.
bool is_sha256_hex(std::string_view text);

class ContentStore {
  public:
    explicit ContentStore(ObjectStore& store) : store_(store) {}

    /// Lists the parts and the corruption markers in the store.
    Status load_index();
    /// Stores the part unless it exists, and returns its SHA-256.
    Result<std::string> put(std::string_view bytes);
    /// Reads a part and verifies its SHA-256.
    Result<std::string> get(const std::string& digest);
    Result<StoredShard> get_shard(const std::string& digest);
    /// The number of bytes that put() has uploaded.
    [[nodiscard]] std::uint64_t new_bytes() const { return new_bytes_.load(); }
    [[nodiscard]] bool has(const std::string& digest, std::uint64_t bytes) const;
    /// Nothing if the part is absent or archived. Marks of corruption are not considered.
    [[nodiscard]] std::optional<std::uint64_t> listed_size(const std::string& digest) const;
    static std::string key_of(const std::string& digest);
    /// The inverse of key_of(). Nothing for a key of any other form, which is not ours.
    static std::optional<std::string> digest_of_key(std::string_view key);

  private:
    ObjectStore& store_;
    mutable std::mutex mutex_;
    std::unordered_map<std::string, std::uint64_t> sizes_;  // by digest
    std::unordered_map<std::string, std::uint64_t> corrupt_marks_;
    std::atomic<std::uint64_t> new_bytes_{0};
};

/// An in-memory cache of the digests of SST files. They are immutable, so the next backup need not
/// read them again.
/// Thread safety: none.
class TableDigestCache {
  public:
    struct Id {
        std::uint64_t inode = 0, bytes = 0;
        std::int64_t changed = 0;  // the modification time, in nanoseconds
        auto operator<=>(const Id&) const = default;
    };
    /// Returns null on a cache miss.
    [[nodiscard]] const StoredShard::File* find(const Id& id) const;
    void note(const Id& id, const StoredShard::File& file) { current_.insert_or_assign(id, file); }
    /// Replaces the cached entries with those that were noted since the last call.
    void advance_generation();

  private:
    std::map<Id, StoredShard::File> previous_, current_;
};

/// `list` comes from list_snapshot() and has no checksums. Returns the digest of the StoredShard.
Result<std::string> store_shard(const std::string& directory, const shard::SnapshotFileList& list,
                                ContentStore& objects, TableDigestCache& cache,
                                const TransferContext& transfer);
/// Downloads the shard into a new directory, as stage_snapshot() describes.
Status fetch_shard(const StoredShard& shard, const std::string& directory, ContentStore& objects,
                   const TransferContext& transfer);

}  // namespace qdrantd::cluster
