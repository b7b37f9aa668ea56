// SPDX-License-Identifier: Apache-2.0
#include "storage/rocksdb/write_batch.hpp"

#include <rocksdb/comparator.h>
#include <rocksdb/db.h>

#include <qdrantd/base/assert.hpp>

namespace qdrantd::storage {

namespace {

/// A stand-alone handle with all that a batch needs: the id and the comparator.
class NumberedFamily final : public rocksdb::ColumnFamilyHandle {
  public:
    explicit NumberedFamily(std::uint32_t id) : id_(id) {}
    const std::string& GetName() const override { return name_; }
    std::uint32_t GetID() const override { return id_; }
    rocksdb::Status GetDescriptor(rocksdb::ColumnFamilyDescriptor* /*out*/) override {
        return rocksdb::Status::NotSupported("this handle has only an id");
    }
    const rocksdb::Comparator* GetComparator() const override {
        return rocksdb::BytewiseComparator();
    }

  private:
    const std::uint32_t id_;
    const std::string name_;
};

rocksdb::ColumnFamilyHandle* handle_of(ColumnFamily family) {
    static std::array<std::unique_ptr<NumberedFamily>, kColumnFamiliesMax> handles = [] {
        std::array<std::unique_ptr<NumberedFamily>, kColumnFamiliesMax> created;
        for (ColumnFamily i = 0; i < kColumnFamiliesMax; ++i) {
            created[i] = std::make_unique<NumberedFamily>(i + kFirstFamilyId);
        }
        return created;
    }();
    QD_ASSERT(family < kColumnFamiliesMax);
    return handles[family].get();
}

rocksdb::Slice to_slice(std::string_view bytes) { return {bytes.data(), bytes.size()}; }

/// A RocksDB batch fails only on misuse, which would be our own bug.
void check(const rocksdb::Status& status) { QD_ASSERT(status.ok()); }

}  // namespace

WriteBatch::WriteBatch() : rep_(std::make_unique<Rep>()) {}
WriteBatch::~WriteBatch() = default;
WriteBatch::WriteBatch(WriteBatch&&) noexcept = default;
WriteBatch& WriteBatch::operator=(WriteBatch&&) noexcept = default;

void WriteBatch::put(ColumnFamily family, std::string_view key, std::string_view value) {
    check(rep_->batch.Put(handle_of(family), to_slice(key), to_slice(value)));
}

void WriteBatch::erase(ColumnFamily family, std::string_view key) {
    check(rep_->batch.Delete(handle_of(family), to_slice(key)));
}

void WriteBatch::erase_range(ColumnFamily family, std::string_view begin, std::string_view end) {
    check(rep_->batch.DeleteRange(handle_of(family), to_slice(begin), to_slice(end)));
}

std::size_t WriteBatch::bytes() const { return rep_->batch.GetDataSize(); }
std::size_t WriteBatch::count() const { return rep_->batch.Count(); }
void WriteBatch::clear() { rep_->batch.Clear(); }

}  // namespace qdrantd::storage
