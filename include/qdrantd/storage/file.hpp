// SPDX-License-Identifier: Apache-2.0
// Durable operations on plain files: write, sync, rename and remove. All data outside RocksDB that
// must survive a power loss goes through sync_file() and sync_directory(), so that tests can
// discard unsynced data and fail any step.
// Usage: replace small files with write_file_durably(). Open other files yourself, and sync them
// with sync_file().
// Thread safety: thread-safe. Call install_file_observer() before other threads start.
// Ownership: the observer is borrowed.
// Errors: kInsufficientStorage (disk full), kUnavailable (out of file descriptors), kNotFound
// (read_file() of a missing file), and otherwise kIo. Messages name the path.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::storage {

/// Returns the error of a failed system call, as "<operation> <path>: <reason>".
Error file_error(int error_number, std::string_view operation, const std::string& path);

/// Replaces `path` atomically and durably, by syncing a temporary file and renaming it.
Status write_file_durably(const std::string& path, std::string_view bytes);
/// Overwrites the start of `path` in place, creating the file if necessary, and syncs it. A power
/// loss may tear the write.
Status overwrite_file(const std::string& path, std::string_view bytes);
Result<std::string> read_file(const std::string& path);
[[nodiscard]] bool file_exists(const std::string& path);
/// Creates the directory and its parents. Succeeds if the directory exists.
Status create_directories_durably(const std::string& path);
/// Renames, then syncs both directories. If a sync fails, the rename has happened but a power loss
/// may undo it, so the caller must be prepared for either state.
Status rename_durably(const std::string& from, const std::string& to);
/// Renames, but fails if `to` exists. For durability, call sync_directory() on both sides.
Status rename_no_replace(const std::string& from, const std::string& to);
/// Atomically swaps two existing paths. For durability, call sync_directory() on both sides.
/// Returns kUnsupported if the file system has no atomic exchange.
Status exchange_paths(const std::string& first, const std::string& second);
/// Creates a hard link. For durability, call sync_directory().
Status link_file(const std::string& from, const std::string& to);
/// Copies a file, and syncs both the copy and its directory. `check_cancelled` is called between
/// blocks. On error, the partial copy is removed. REQUIRES: `to` does not exist.
Status copy_file_durably(const std::string& from, const std::string& to,
                         const std::function<Status()>& check_cancelled = {});
/// Removes a file, if it exists. For durability, call sync_directory().
Status remove_file(const std::string& path);
/// Removes a directory recursively, if it exists.
Status remove_tree(const std::string& path);
/// Calls fdatasync, which also covers writes through mappings. After a failure, treat the unsynced
/// data as lost and never retry.
Status sync_file(int descriptor, const std::string& path);
/// Makes the creation, renaming and removal of the directory's entries durable.
Status sync_directory(const std::string& path);
/// Returns the total size of all files below the directory, or 0 if it does not exist.
[[nodiscard]] std::uint64_t directory_bytes(const std::string& path);
/// Returns how much of a file is in the page cache, or 0 if it does not exist.
[[nodiscard]] std::uint64_t cached_file_bytes(const std::string& path);
/// Returns the free space of the file system that contains `path`, or UINT64_MAX if it is unknown.
[[nodiscard]] std::uint64_t free_bytes(const std::string& path);

enum class FileStep : std::uint8_t { kWrite, kSyncFile, kSyncDirectory, kRename, kRemove };

/// A test hook. before() runs ahead of each step, and fails it by returning a non-zero errno.
/// after() runs once the step has succeeded.
class FileObserver {
  public:
    virtual ~FileObserver() = default;
    virtual int before(FileStep step, const std::string& path) = 0;
    virtual void after(FileStep step, const std::string& path) = 0;
};
void install_file_observer(FileObserver* observer);

/// Consults the observer, for code that makes its own system calls.
Status observe_before(FileStep step, const std::string& path);

}  // namespace qdrantd::storage
