// SPDX-License-Identifier: Apache-2.0
// The two containers of list entries. A Run is an immutable file with the entries of a range of
// slots, ordered by list. The EntryBuffer holds the entries of the newest slots in RAM.
#pragma once

#include <atomic>

#include "index/ivf/centroids.hpp"

namespace qdrantd::index::ivf {

/// Thread safety: immutable.
class Run {
  public:
    static Result<std::shared_ptr<const Run>> load(const Centroids& centroids,
                                                   std::shared_ptr<ExtentFile> file,
                                                   std::string_view metadata);

    [[nodiscard]] Slot begin() const { return begin_; }
    [[nodiscard]] Slot end() const { return end_; }
    [[nodiscard]] ExtentFile& file() const { return *file_; }
    [[nodiscard]] std::uint64_t bytes() const { return offsets_.back(); }
    [[nodiscard]] std::size_t ram_bytes() const { return bytes_of(offsets_).size(); }
    [[nodiscard]] std::uint64_t list_bytes(std::size_t list) const {
        return offsets_[list + 1] - offsets_[list];
    }
    /// Starts to read the lists [first, last).
    void prefetch(std::size_t first, std::size_t last) const {
        file_->prefetch(offsets_[first], offsets_[last] - offsets_[first]);
    }
    /// Returns the entries of the extent that lies `position` bytes into a list, and advances
    /// `position`. A long list has several extents. REQUIRES: position < list_bytes(list).
    Result<std::string_view> read(std::size_t list, std::uint64_t& position,
                                  std::string& buffer) const;

  private:
    friend class RunWriter;
    std::shared_ptr<ExtentFile> file_;
    std::size_t extent_bytes_ = 0;
    Slot begin_ = 0;
    Slot end_ = 0;
    std::vector<std::uint64_t> offsets_;  // Where each list starts, then where the last one ends.
};

/// How to use: for each list in order, add() its entries and call finish_list(). Then finish().
class RunWriter {
  public:
    static Result<RunWriter> create(FileNames& names, const Centroids& centroids);
    [[nodiscard]] const std::string& name() const { return writer_.name(); }
    Status add(const char* entry);
    Status finish_list();
    Result<std::shared_ptr<const Run>> finish(Slot begin, Slot end);

  private:
    RunWriter(ExtentWriter writer, const Centroids& centroids);
    Status write_extent();

    ExtentWriter writer_;
    const Centroids& centroids_;
    Run run_;
    std::string extent_;
};

/// An append-only array of entries, in which those of one list are chained from new to old.
/// Thread safety: one writer, and any number of readers without a lock.
class EntryBuffer {
  public:
    /// `capacity` counts entries. The buffer starts with the slot `begin`.
    EntryBuffer(const Centroids& centroids, std::size_t capacity, Slot begin);

    [[nodiscard]] Slot begin() const { return begin_; }
    /// The entries of all slots below the result are visible to the calling thread.
    [[nodiscard]] Slot end() const { return end_.load(std::memory_order_acquire); }
    void set_end(Slot end) { end_.store(end, std::memory_order_release); }
    [[nodiscard]] std::size_t ram_bytes() const;
    /// The methods below, except for_each(), are for the writer.
    [[nodiscard]] bool has_space(std::size_t entries) const { return size_ + entries <= capacity_; }
    void add(std::uint32_t list, const char* entry);

    template <typename Visit>
    void for_each(std::size_t list, const Visit& visit) const {
        for (auto number = heads_[list].load(std::memory_order_acquire); number != 0;
             number = previous_[number - 1]) {
            visit(entries_.get() + (number - 1) * entry_bytes_);
        }
    }

  private:
    const std::size_t entry_bytes_;
    const std::size_t capacity_;
    const Slot begin_;
    std::atomic<Slot> end_;
    std::uint32_t size_ = 0;
    // Entries are numbered from 1, and 0 ends a chain.
    std::vector<std::atomic<std::uint32_t>> heads_;
    std::unique_ptr<std::uint32_t[]> previous_;
    std::unique_ptr<char[]> entries_;
};

}  // namespace qdrantd::index::ivf
