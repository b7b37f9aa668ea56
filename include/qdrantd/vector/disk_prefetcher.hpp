// SPDX-License-Identifier: Apache-2.0
// Rows in files that memory has no room for. Who scores rows here and there would wait for the disk
// at each of them, and the system reads a hundred KiB around each, which drive out others that are
// needed. Asked for together, they are read side by side and alone. How to use: one DiskPrefetcher for
// each turn of scoring; read_ahead() the rows, then read them. Costs next to nothing where memory has
// all of them: rows are asked for only after a start, and once some turn, of late and anywhere in
// the process, has waited for the disk. Thread safety: an object belongs to the thread that made
// it.
#pragma once

#include <cstddef>
#include <span>

namespace qdrantd::vec {

class DiskPrefetcher {
  public:
    DiskPrefetcher();
    ~DiskPrefetcher();
    DiskPrefetcher(const DiskPrefetcher&) = delete;
    DiskPrefetcher& operator=(const DiskPrefetcher&) = delete;

    /// Whether it is worth asking.
    [[nodiscard]] bool from_disk() const { return from_disk_; }
    /// Has the pages of a row read, and does not wait for them.
    void read_ahead(std::span<const std::byte> row) const noexcept;

  private:
    const bool from_disk_;
    const long major_faults_;  // of this thread, before the turn
};

}  // namespace qdrantd::vec
