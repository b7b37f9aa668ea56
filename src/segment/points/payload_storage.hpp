// SPDX-License-Identifier: Apache-2.0
// Payloads by slot, in the store; a slot without an entry has the payload `{}`.
// Thread safety: reads from any thread; a PayloadCursor belongs to one thread. Ownership: borrows
// the store. Errors: those of the store.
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

/// Reads payloads of ascending slots faster than one by one.
class PayloadCursor {
  public:
    PayloadCursor(std::unique_ptr<storage::Iterator> iterator, std::uint32_t number)
        : iterator_(std::move(iterator)), number_(number) {}

    /// The payload of `slot`; the view lives until the next call. Quick while slots ascend.
    Result<std::string_view> at(Slot slot);

  private:
    std::unique_ptr<storage::Iterator> iterator_;
    std::uint32_t number_;
    std::optional<Slot> last_;
};

class PayloadStorage {
  public:
    PayloadStorage(storage::KvStore& store, std::uint32_t number) : store_(store), number_(number) {}

    [[nodiscard]] Result<std::string> get(Slot slot) const;
    /// In the order of `slots`.
    [[nodiscard]] Result<std::vector<std::string>> get_many(std::span<const Slot> slots) const;
    /// Calls `visit(i, payload of slots[i])` in their order, reading a few at a time, and fewer
    /// where payloads are large; ends with its first error.
    Status each(std::span<const Slot> slots,
                const std::function<Status(std::size_t, std::string)>& visit) const;
    /// Sees the state of the store as of now. `from`: the first slot that is read; what was removed
    /// in front of it costs nothing then.
    [[nodiscard]] PayloadCursor cursor(Slot from = 0) const;
    /// The same for one who reads them all and once.
    [[nodiscard]] PayloadCursor scan(Slot from) const;
    void put(Slot slot, std::string_view json, storage::WriteBatch& batch) const;
    void erase(Slot slot, storage::WriteBatch& batch) const;

  private:
    void note(std::size_t bytes) const;

    storage::KvStore& store_;
    const std::uint32_t number_;
    /// Of the payloads that were written or read since the start.
    mutable std::atomic<std::size_t> largest_{1};
};

}  // namespace qdrantd::segment
