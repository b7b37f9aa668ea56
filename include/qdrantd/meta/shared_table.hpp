// SPDX-License-Identifier: Apache-2.0
// A table whose copies share their rows until one of them is changed, so that publishing a state
// costs a few counters. How to use: read through * and ->, change through edit().
// Thread safety: copies may be read by any thread; one copy is changed by one thread.
// Ownership: shared, immutable once copied. Moving copies: a table is never null.
#pragma once

#include <atomic>
#include <memory>
#include <utility>

namespace qdrantd::meta {

template <typename Table>
class SharedTable {
  public:
    SharedTable() : table_(std::make_shared<Table>()) {}
    explicit SharedTable(Table table) : table_(std::make_shared<Table>(std::move(table))) {}
    SharedTable(const SharedTable& other) : table_(other.table_) { other.exclusive_ = exclusive_ = false; }
    SharedTable& operator=(const SharedTable& other) {
        if (this == &other) return *this;
        table_ = other.table_;
        other.exclusive_ = false;
        exclusive_ = false;
        return *this;
    }
    ~SharedTable() = default;

    const Table& operator*() const { return *table_; }
    const Table* operator->() const { return table_.get(); }

    /// The rows, for a change; copied before if another copy may share them. (The use count would
    /// not tell safely: a reader on another thread may have let go of them just now.)
    Table& edit() {
        if (!exclusive_) table_ = std::make_shared<Table>(*table_);
        exclusive_ = true;
        return *table_;
    }

    /// True when nothing was changed since one was copied from the other.
    [[nodiscard]] bool same(const SharedTable& other) const { return table_ == other.table_; }
    bool operator==(const SharedTable& other) const {
        return table_ == other.table_ || *table_ == *other.table_;
    }

  private:
    std::shared_ptr<Table> table_;
    mutable std::atomic<bool> exclusive_ = true;
};

}  // namespace qdrantd::meta
