// SPDX-License-Identifier: Apache-2.0
// Who answers which kind of call of other peers. How to use: serve() and set_listener() while the node is
// put together, then hand it to the network. Thread safety: serve() and set_listener() before the first
// call only. Ownership: owns the functions. Errors: kUnsupported for a kind that nobody serves.
#pragma once

#include <functional>
#include <map>
#include <string>

#include <fmt/core.h>

#include <qdrantd/cluster/calls/peer_calls.hpp>

namespace qdrantd::cluster {

class CallTable final : public PeerCallHandler {
  public:
    using RequestHandler =
        std::function<void(PeerId from, std::string body, Deadline, Reply<std::string>)>;
    using Listener = std::function<void(PeerId from, std::string message)>;

    void serve(CallKind kind, RequestHandler answerer) { handlers_[kind] = std::move(answerer); }
    void set_listener(Listener listener) { listener_ = std::move(listener); }

    void handle(PeerId from, CallKind kind, std::string body, Deadline deadline,
                Reply<std::string> reply) override {
        const auto found = handlers_.find(kind);
        if (found != handlers_.end())
            return found->second(from, std::move(body), deadline, std::move(reply));
        reply(Error{
            ErrorCode::kUnsupported,
            fmt::format("this peer does not serve calls of kind {}", static_cast<unsigned>(kind))});
    }
    void on_message(PeerId from, std::string message) override {
        if (listener_) listener_(from, std::move(message));
    }

  private:
    std::map<CallKind, RequestHandler> handlers_;
    Listener listener_;
};

}  // namespace qdrantd::cluster
