// SPDX-License-Identifier: Apache-2.0
// The files of a shard as a backup has them: cut into parts, which are kept by their content, so
// that what two backups have alike is stored once. Objects is that store of parts: put() of what is
// there costs a look into a table. How to use: load_index() once, then store_shard() from the files that
// were linked, fetch_shard() into a new folder, whose files are then those of a snapshot
// (shard/snapshot.hpp). Thread safety: Objects: all methods; load_index() first. The functions block,
// and work with some threads of `pool`. Ownership: borrows the store. Errors: kChecksum for a part
// that is missing or changed; those of the store, the disk and `check_cancelled`. Limits: some parts in
// memory at once. Format: docs/formats/backup.md.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/shard/snapshot.hpp>

#include "cluster/backups/store/backup_store.hpp"

namespace qdrantd::cluster {

inline const std::string kObjectPrefix = "objects/";
/// Marks of parts that did not read back: who has their bytes stores them anew.
inline const std::string kCorruptMarkPrefix = "damaged/";
inline constexpr std::uint64_t kPartBytes = 16U << 20;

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
    bool operator==(const StoredShard&) const = default;
};
std::string encode(const StoredShard& shard);
Result<StoredShard> decode_stored_shard(std::string_view bytes);
/// Whether `text` is a SHA-256 in lower-case hex.
bool is_sha256_hex(std::string_view text);
/// Bytes of part `index` of a file.
std::uint64_t part_bytes(std::uint64_t file_bytes, std::size_t index);

class ContentStore {
  public:
    explicit ContentStore(BackupStore& store) : store_(store) {}

    /// What is there.
    Status load_index();
    /// Its SHA-256, by which get() finds it.
    Result<std::string> put(std::string_view bytes);
    /// Verified.
    Result<std::string> get(const std::string& digest);
    /// Bytes that were not there before.
    [[nodiscard]] std::uint64_t new_bytes() const { return new_bytes_.load(); }
    [[nodiscard]] bool has(const std::string& digest, std::uint64_t bytes) const;
    /// Nothing if the part is absent or archived. Marks of corruption are not considered.
    [[nodiscard]] std::optional<std::uint64_t> listed_size(const std::string& digest) const;
    static std::string key_of(const std::string& digest);
    /// The inverse of key_of(). Nothing for a key of any other form, which is not ours.
    static std::optional<std::string> digest_of_key(std::string_view key);

  private:
    BackupStore& store_;
    mutable std::mutex mutex_;
    std::unordered_map<std::string, std::uint64_t> sizes_;  // sizes by sum
    std::unordered_map<std::string, std::uint64_t> corrupt_marks_;
    std::atomic<std::uint64_t> new_bytes_{0};
};

/// What tables had when they were stored last: they never change, and need not be read again. Of
/// one thread; forgotten with the process.
class TableDigestCache {
  public:
    struct Id {
        std::uint64_t inode = 0, bytes = 0;
        std::int64_t changed = 0;  // in nanoseconds
        auto operator<=>(const Id&) const = default;
    };
    /// Null where it is not known.
    [[nodiscard]] const StoredShard::File* find(const Id& id) const;
    void note(const Id& id, const StoredShard::File& file) { current_.insert_or_assign(id, file); }
    /// From now on, what was noted since the last call is what is known.
    void advance_generation();

  private:
    std::map<Id, StoredShard::File> previous_, current_;
};

struct TransferContext {
    ThreadPool* pool = nullptr;
    std::function<Status()> check_cancelled;
    std::atomic<std::uint64_t>* done = nullptr;  // bytes, for who looks at it
};

/// `list` without checksums, as list_snapshot() gives it. The answer names the StoredShard.
Result<std::string> store_shard(const std::string& directory, const shard::SnapshotFileList& list,
                                ContentStore& objects, TableDigestCache& memory, const TransferContext& moving);
/// Into the new folder, durably.
Status fetch_shard(const StoredShard& shard, const std::string& directory, ContentStore& objects,
                   const TransferContext& moving);

}  // namespace qdrantd::cluster
