// SPDX-License-Identifier: Apache-2.0
// A simulated disk for tests, which can lose power, fill up and fail. It observes all operations of
// RocksDB and file.hpp below one directory. After a power loss, unsynced data may be missing, torn
// or garbled.
// Usage: create the disk, pass env() to SharedResources, and run the workload. power_off() makes
// every later step fail. Once everything is closed, write_image() builds the directory that a
// restarted machine would find. Only one disk may exist at a time, because it installs the
// process-wide FileObserver.
//
// Model: the content of a file is durable up to its last sync. A directory entry is durable once
// the directory or the new file itself is synced, as on ext4, XFS and Btrfs. Any part of the rest
// may survive: a prefix with a torn end for an appended file, any 512-byte sectors for a file that
// is written in place, and either state of each directory entry.
//
// Thread safety: thread-safe, except that nothing may run concurrently with write_image().
// Ownership: owns the Env.
#pragma once

#include <memory>
#include <string>

#include <qdrantd/base/random.hpp>
#include <qdrantd/base/result.hpp>

namespace rocksdb {
class Env;
}

namespace qdrantd::storage {

class FaultInjectionDisk {
  public:
    enum class Content { kNone, kKeep };

    /// Empties `directory`, or with kKeep treats its existing content as durable. The sibling
    /// directory `<directory>.kept` holds hard links that preserve removed files.
    explicit FaultInjectionDisk(const std::string& directory, Content content = Content::kNone);
    ~FaultInjectionDisk();
    FaultInjectionDisk(const FaultInjectionDisk&) = delete;
    FaultInjectionDisk& operator=(const FaultInjectionDisk&) = delete;

    [[nodiscard]] rocksdb::Env* env() const;

    void power_off();
    /// Cuts the power at the n-th step from now, where 0 is the next step.
    void power_off_at(std::uint64_t n);
    [[nodiscard]] bool is_off() const;
    /// Writes the state after the power loss. REQUIRES: the power is off and all files are closed.
    void write_image(const std::string& target, Random& random) const;

    /// Returns the number of fallible steps so far: writes, syncs, renames, removals and creations.
    [[nodiscard]] std::uint64_t steps() const;
    /// Fails the n-th step from now (0 is the next one) and the `more` steps after it.
    void fail_step(std::uint64_t n, int error_number, std::uint64_t more = 0);
    /// While the disk is full, writes fail with ENOSPC, but syncs and removals succeed.
    void set_full(bool full);

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace qdrantd::storage
