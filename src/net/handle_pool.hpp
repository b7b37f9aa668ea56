// SPDX-License-Identifier: Apache-2.0
// Idle libcurl handles, each of which keeps its connections open. The most recently used handle is
// leased first, so sequential requests share one connection whichever thread sends them.
// Thread safety: all methods. Bounds: as many handles as there were concurrent leases.
#pragma once

#include <utility>
#include <vector>

#include <qdrantd/base/concurrency/guarded.hpp>

#include "net/curl_easy.hpp"

namespace qdrantd::net {

class HandlePool {
  public:
    /// Must not outlive the pool.
    class Lease {
      public:
        explicit Lease(HandlePool& pool) : pool_(pool), handle_(pool.take()) {}
        ~Lease() {
            if (!handle_) return;
            curl_easy_reset(handle_.get());  // clears the options, but keeps the connections
            pool_.idle_.lock()->push_back(std::move(handle_));
        }
        Lease(const Lease&) = delete;
        Lease& operator=(const Lease&) = delete;

        /// Null if memory ran out.
        [[nodiscard]] CURL* get() const { return handle_.get(); }

      private:
        HandlePool& pool_;
        EasyHandle handle_;
    };

  private:
    EasyHandle take() {
        const auto idle = idle_.lock();
        if (idle->empty()) return make_easy();
        auto handle = std::move(idle->back());
        idle->pop_back();
        return handle;
    }

    Guarded<std::vector<EasyHandle>> idle_;
};

}  // namespace qdrantd::net
