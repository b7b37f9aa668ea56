// SPDX-License-Identifier: Apache-2.0
// Stores payloads by slot in the shard's store. A slot without an entry has the payload `{}`.
// Thread safety: any thread may read; a PayloadCursor belongs to one thread.
// Ownership: borrows the store.
// Errors: those of the store.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/ids.hpp>
#include <qdrantd/base/result.hpp>
#include <qdrantd/storage/kv_store.hpp>

namespace qdrantd::segment {

/// Reads the payloads of ascending slots faster than individual lookups.
class PayloadCursor {
  public:
    PayloadCursor(std::unique_ptr<storage::Iterator> iterator, std::uint32_t number)
        : iterator_(std::move(iterator)), number_(number) {}

    /// Returns the payload of `slot`, which is valid until the next call.
    Result<std::string_view> at(Slot slot);

  private:
    std::unique_ptr<storage::Iterator> iterator_;
    std::uint32_t number_;
    std::optional<Slot> last_;
};

class PayloadStorage {
  public:
    PayloadStorage(storage::KvStore& store, std::uint32_t number)
        : store_(store), number_(number) {}

    [[nodiscard]] Result<std::string> get(Slot slot) const;
    /// Returns the payloads in the order of `slots`.
    [[nodiscard]] Result<std::vector<std::string>> get_many(std::span<const Slot> slots) const;
    /// Calls `visit(i, payload of slots[i])` in order and stops at its first error. Reads in
    /// batches, which shrink if payloads are large.
    Status each(std::span<const Slot> slots,
                const std::function<Status(std::size_t, std::string)>& visit) const;
    /// Returns a cursor over a snapshot of the store. `from` is the first slot to be read, which
    /// avoids stepping over deleted keys before it.
    [[nodiscard]] PayloadCursor cursor(Slot from = 0) const;
    /// Like cursor(), for a single pass over all payloads.
    [[nodiscard]] PayloadCursor scan(Slot from) const;
    void put(Slot slot, std::string_view json, storage::WriteBatch& batch) const;
    void erase(Slot slot, storage::WriteBatch& batch) const;

  private:
    void record_size(std::size_t bytes) const;

    storage::KvStore& store_;
    const std::uint32_t number_;
    /// The size of the largest payload written or read since start-up.
    mutable std::atomic<std::size_t> largest_{1};
};

}  // namespace qdrantd::segment
