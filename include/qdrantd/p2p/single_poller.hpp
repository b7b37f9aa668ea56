// SPDX-License-Identifier: Apache-2.0
// Parks one of gRPC's two polling threads on small machines, where one is enough. Two threads hand
// the polling back and forth on every event, which causes a third of all context switches during
// ingest at replication factor 2 (decision 0018). It does nothing if gRPC has more than two
// threads.
// How to use: create one per process, before all connections, and destroy it after them.
// Thread safety: none.
#pragma once

#include <memory>

namespace qdrantd::p2p {

class SinglePoller {
  public:
    SinglePoller();
    ~SinglePoller();
    SinglePoller(const SinglePoller&) = delete;
    SinglePoller& operator=(const SinglePoller&) = delete;

  private:
    struct Parked;
    std::unique_ptr<Parked> parked_;  // null if no thread is parked
};

}  // namespace qdrantd::p2p
