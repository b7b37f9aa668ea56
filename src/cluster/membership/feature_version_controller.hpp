// SPDX-License-Identifier: Apache-2.0
// Raises the cluster feature version once every member supports it. During a rolling upgrade it
// polls the other members periodically.
// How to use: call make(), then begin() once consensus runs, and stop() after consensus has
// stopped.
// Thread safety: all methods.
// Ownership: borrows the log and the transport until stop().
// Errors: none; it retries until the cluster has the feature version of this build.
#pragma once

#include <memory>

#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/consensus/meta_log.hpp>
#include <qdrantd/consensus/transport.hpp>

namespace qdrantd::cluster {

class FeatureVersionController : public std::enable_shared_from_this<FeatureVersionController> {
  public:
    static std::shared_ptr<FeatureVersionController> make(PeerId self, consensus::MetaLog& log,
                                                          consensus::Transport& transport,
                                                          Duration interval) {
        return std::make_shared<FeatureVersionController>(self, log, transport, interval);
    }
    FeatureVersionController(PeerId self, consensus::MetaLog& log, consensus::Transport& transport,
                             Duration interval)
        : self_(self), log_(log), transport_(transport), interval_(interval) {}

    void begin() { reconcile(); }
    void stop() { gate_.close(); }

  private:
    void reconcile();
    void schedule_reconcile();
    /// `versions` has the feature version that each of `members` reported.
    void propose_if_supported(std::vector<PeerId> members,
                              const std::vector<std::uint32_t>& versions);

    const PeerId self_;
    consensus::MetaLog& log_;
    consensus::Transport& transport_;
    const Duration interval_;
    Gate gate_;
};

}  // namespace qdrantd::cluster
