// SPDX-License-Identifier: Apache-2.0
// Lends things that are dear to make, and keeps those that come back for the next borrower. Thread
// safety: all methods; what is lent belongs to its borrower. Ownership: the pool outlives its
// leases.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace qdrantd::index::hnsw {

template <typename T>
class ObjectPool {
  public:
    class Lease {
      public:
        Lease(ObjectPool& pool, std::unique_ptr<T> lent) : pool_(pool), object_(std::move(lent)) {}
        ~Lease() { pool_.give_back(std::move(object_)); }
        Lease(const Lease&) = delete;
        Lease& operator=(const Lease&) = delete;
        T& operator*() const { return *object_; }
        T* operator->() const { return object_.get(); }

      private:
        ObjectPool& pool_;
        std::unique_ptr<T> object_;
    };

    [[nodiscard]] Lease borrow() {
        const std::lock_guard lock(mutex_);
        idle_.reserve(kMaxIdle);  // so that nothing can fail when it comes back
        if (idle_.empty()) return {*this, std::make_unique<T>()};
        auto lent = std::move(idle_.back());
        idle_.pop_back();
        return {*this, std::move(lent)};
    }

    /// Gives back the memory of all that is not lent.
    void clear() {
        const std::lock_guard lock(mutex_);
        idle_.clear();
    }

  private:
    static constexpr std::size_t kMaxIdle = 16;

    void give_back(std::unique_ptr<T> lent) {
        const std::lock_guard lock(mutex_);
        if (idle_.size() < kMaxIdle) idle_.push_back(std::move(lent));
    }

    std::mutex mutex_;
    std::vector<std::unique_ptr<T>> idle_;
};

}  // namespace qdrantd::index::hnsw
