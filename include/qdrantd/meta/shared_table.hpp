// SPDX-License-Identifier: Apache-2.0
// A copy-on-write table, which makes publishing a state cost only a few reference counts. Read
// through * and ->, and modify through edit().
// Thread safety: any thread may read a copy; only one thread may modify a given copy.
// Ownership: the rows are shared and immutable once copied. A move copies, so a table is never
// null.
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
    SharedTable(const SharedTable& other) : table_(other.table_) {
        other.exclusive_ = exclusive_ = false;
    }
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

    /// Returns the rows for modification, after cloning them if they may be shared. The use count
    /// is not a safe test, because a reader on another thread may only just have released them.
    Table& edit() {
        if (!exclusive_) table_ = std::make_shared<Table>(*table_);
        exclusive_ = true;
        return *table_;
    }

    /// Returns true if neither table was modified since one was copied from the other.
    [[nodiscard]] bool same(const SharedTable& other) const { return table_ == other.table_; }
    bool operator==(const SharedTable& other) const {
        return table_ == other.table_ || *table_ == *other.table_;
    }

  private:
    std::shared_ptr<Table> table_;
    mutable std::atomic<bool> exclusive_ = true;
};

}  // namespace qdrantd::meta
