// SPDX-License-Identifier: Apache-2.0
// Keeps the best `capacity` entries of a stream (top-k selection). `Better(a, b)` is a strict
// ordering that is true if `a` ranks before `b`.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

namespace qdrantd::index {

template <typename T, typename Better = std::less<>>
class BoundedHeap {
  public:
    BoundedHeap() = default;
    explicit BoundedHeap(std::size_t capacity, Better better = Better())
        : capacity_(capacity), better_(better) {}

    /// Empties the heap and keeps its memory.
    void reset(std::size_t capacity) {
        capacity_ = capacity;
        entries_.clear();
    }
    [[nodiscard]] std::size_t size() const { return entries_.size(); }
    [[nodiscard]] std::size_t capacity() const { return capacity_; }
    [[nodiscard]] bool full() const { return entries_.size() >= capacity_; }
    [[nodiscard]] const Better& better() const { return better_; }
    /// REQUIRES: size() > 0.
    [[nodiscard]] const T& worst() const { return entries_.front(); }
    [[nodiscard]] bool would_accept(const T& entry) const {
        return !full() || (capacity_ > 0 && better_(entry, worst()));
    }
    /// Returns whether the entry is among the best so far.
    bool insert(T entry) {
        if (!would_accept(entry)) return false;
        if (full()) {
            std::pop_heap(entries_.begin(), entries_.end(), better_);
            entries_.pop_back();
        }
        entries_.push_back(std::move(entry));
        std::push_heap(entries_.begin(), entries_.end(), better_);
        return true;
    }
    /// Sorts the entries, best first. Call reset() before using the heap again.
    std::vector<T>& sorted() {
        std::sort_heap(entries_.begin(), entries_.end(), better_);
        return entries_;
    }
    /// Like sorted(), but moves the entries out.
    std::vector<T> release() { return std::exchange(sorted(), {}); }

  private:
    std::vector<T> entries_;  // The worst entry is first.
    std::size_t capacity_ = 0;
    Better better_;
};

}  // namespace qdrantd::index
