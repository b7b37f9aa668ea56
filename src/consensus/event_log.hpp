// SPDX-License-Identifier: Apache-2.0
// Logs the events of the Raft core.
// Thread safety: see raft::EventSink.
#pragma once

#include <qdrantd/raft/event_sink.hpp>

namespace qdrantd::consensus {

class EventLog final : public raft::EventSink {
  public:
    void on_event(const raft::Event& event) override;
};

}  // namespace qdrantd::consensus
