// SPDX-License-Identifier: Apache-2.0
// Lets the metadata say what is new once every member reads it (meta/metadata_level.hpp): asks the
// others now and then while they are upgraded. How to use: make(), begin() once the consensus runs,
// stop() after it ended. Thread safety: all methods. Ownership: borrows the log and the transport
// until stop(). Errors: none; it tries again until the level is that of this build.
#pragma once

#include <memory>

#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/consensus/meta_log.hpp>
#include <qdrantd/consensus/transport.hpp>

namespace qdrantd::cluster {

class FeatureVersionController : public std::enable_shared_from_this<FeatureVersionController> {
  public:
    static std::shared_ptr<FeatureVersionController> make(PeerId self, consensus::MetaLog& log,
                                             consensus::Transport& transport, Duration interval) {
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
    /// What the members said, in the order of `members`.
    void propose_if_supported(std::vector<PeerId> members, const std::vector<std::uint32_t>& levels);

    const PeerId self_;
    consensus::MetaLog& log_;
    consensus::Transport& transport_;
    const Duration interval_;
    Gate gate_;
};

}  // namespace qdrantd::cluster
