// SPDX-License-Identifier: Apache-2.0
// Sorts the changes that an index has buffered, without blocking its writers.
// How to use: call FieldIndex::take_bulk_loads() under the index lock, sort() without the lock, and
// apply_sorted() under the lock again.
// Ownership: borrows the index.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "index/postings/sorted_postings.hpp"

namespace qdrantd::index {

class BulkLoad {
  public:
    virtual ~BulkLoad() = default;
    virtual void sort() = 0;
    virtual void apply_sorted() = 0;
};
using BulkLoads = std::vector<std::unique_ptr<BulkLoad>>;

template <typename Value>
class PostingsBulkLoad final : public BulkLoad {
  public:
    explicit PostingsBulkLoad(SortedPostings<Value>& list)
        : list_(list), changes_(list.take_buffered()) {}
    void sort() override { sorted_ = SortedPostings<Value>::from_changes(std::move(changes_)); }
    void apply_sorted() override { list_.apply_sorted(std::move(sorted_)); }

  private:
    SortedPostings<Value>& list_;
    typename SortedPostings<Value>::Changes changes_;
    SortedPostings<Value> sorted_;
};

template <typename... Values>
BulkLoads bulk_loads_of(SortedPostings<Values>&... lists) {
    BulkLoads loads;
    (loads.push_back(std::make_unique<PostingsBulkLoad<Values>>(lists)), ...);
    return loads;
}

}  // namespace qdrantd::index
