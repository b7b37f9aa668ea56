// SPDX-License-Identifier: Apache-2.0
// Makes the metadata name the process that runs: promotions are made for a start, and any other
// start ignores them. How to use: make(), begin() once the consensus runs, stop() after it ended.
// Thread safety: all methods. Ownership: borrows the log until stop(). Errors: none; it tries again
// until the metadata says so, and when an older process's word came later.
#pragma once

#include <memory>

#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/consensus/meta_log.hpp>

namespace qdrantd::cluster {

class ProcessStartRegistrar : public std::enable_shared_from_this<ProcessStartRegistrar> {
  public:
    static std::shared_ptr<ProcessStartRegistrar> make(PeerId self, replication::ProcessStart start,
                                             consensus::MetaLog& log, Duration interval) {
        return std::make_shared<ProcessStartRegistrar>(self, start, log, interval);
    }
    ProcessStartRegistrar(PeerId self, replication::ProcessStart start, consensus::MetaLog& log,
                Duration interval)
        : self_(self), start_(start), log_(log), interval_(interval) {}

    void begin() { reconcile(); }
    void stop() { gate_.close(); }

  private:
    void reconcile();
    void schedule_reconcile();

    const PeerId self_;
    const replication::ProcessStart start_;
    consensus::MetaLog& log_;
    const Duration interval_;
    Gate gate_;
};

}  // namespace qdrantd::cluster
