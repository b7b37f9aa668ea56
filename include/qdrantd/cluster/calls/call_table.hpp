// SPDX-License-Identifier: Apache-2.0
// Dispatches calls from other peers to the handler registered for their kind.
// How to use: call serve() and set_listener() during start-up, then pass the table to the network.
// Thread safety: serve() and set_listener() may be used only before the first call arrives.
// Ownership: owns the handlers.
// Errors: kUnsupported for a kind without a handler.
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

    void serve(CallKind kind, RequestHandler handler) { handlers_[kind] = std::move(handler); }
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
