// SPDX-License-Identifier: Apache-2.0
// An object pool for objects that are expensive to construct.
// Thread safety: all methods are thread-safe. A borrowed object belongs to its borrower.
// Ownership: the pool must outlive its leases.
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
        Lease(ObjectPool& pool, std::unique_ptr<T> object)
            : pool_(pool), object_(std::move(object)) {}
        ~Lease() { pool_.release(std::move(object_)); }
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
        idle_.reserve(kMaxIdle);  // Returning an object must not allocate.
        if (idle_.empty()) return {*this, std::make_unique<T>()};
        auto object = std::move(idle_.back());
        idle_.pop_back();
        return {*this, std::move(object)};
    }

    /// Frees all idle objects.
    void clear() {
        const std::lock_guard lock(mutex_);
        idle_.clear();
    }

  private:
    static constexpr std::size_t kMaxIdle = 16;

    void release(std::unique_ptr<T> object) {
        const std::lock_guard lock(mutex_);
        if (idle_.size() < kMaxIdle) idle_.push_back(std::move(object));
    }

    std::mutex mutex_;
    std::vector<std::unique_ptr<T>> idle_;
};

}  // namespace qdrantd::index::hnsw
