// SPDX-License-Identifier: Apache-2.0
// Registers the current process start in the metadata. A promotion names one process start, and any
// other start ignores it.
// How to use: call make(), then begin() once consensus runs, and stop() after consensus has
// stopped.
// Thread safety: all methods.
// Ownership: borrows the log until stop().
// Errors: none; it retries until the start is registered, and again if a delayed proposal of an
// older process overwrites it.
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
