// SPDX-License-Identifier: Apache-2.0
// Typed RPCs between peers. A method names its CallKind and the types of its request and response,
// whose serialize() functions (base/wire_codec.hpp) define the bytes on the wire.
// How to use: declare `inline constexpr PeerMethod<Request, Response> kName{CallKind::kName};`
// beside the two types. One side calls serve(), the other call() or broadcast().
// Thread safety and errors: as for PeerCalls. A message that cannot be decoded is kFormat.
#pragma once

#include <span>
#include <string>
#include <utility>
#include <vector>

#include <qdrantd/base/concurrency/gather.hpp>
#include <qdrantd/base/wire_codec.hpp>
#include <qdrantd/cluster/calls/call_table.hpp>
#include <qdrantd/cluster/calls/peer_calls.hpp>

namespace qdrantd::cluster {

/// One peer's response to a broadcast, or the reason why there is none.
template <typename Response>
struct PeerResponse {
    PeerId peer;
    Result<Response> result;
};

Error malformed_peer_message(PeerId from, CallKind kind);

template <typename Request, typename Response>
struct PeerMethod {
    CallKind kind;

    void call(PeerCalls& calls, PeerId to, const Request& request, const Deadline& deadline,
              Reply<Response> reply) const {
        calls.call(to, kind, to_wire(request), deadline,
                   [to, called = kind, reply = std::move(reply)](Result<std::string> body) mutable {
                       if (!body.ok()) return reply(std::move(body).error());
                       auto response = from_wire<Response>(*body);
                       if (!response.ok()) return reply(malformed_peer_message(to, called));
                       reply(std::move(response));
                   });
    }

    /// Calls all `peers` at once, and passes their responses to `done` in the same order. `calls`
    /// may be null if `peers` is empty.
    void broadcast(PeerCalls* calls, std::span<const PeerId> peers, const Request& request,
                   const Deadline& deadline,
                   UniqueFunction<void(std::vector<PeerResponse<Response>>)> done) const {
        const auto gather = Gather<PeerResponse<Response>>::make(
            peers.size(), [done = std::move(done)](auto all) mutable { done(*std::move(all)); });
        for (std::size_t i = 0; i < peers.size(); ++i) {
            call(*calls, peers[i], request, deadline,
                 [peer = peers[i], part = gather->part(i)](Result<Response> result) mutable {
                     part(PeerResponse<Response>{peer, std::move(result)});
                 });
        }
    }

    /// `handler` takes (PeerId from, Request, Deadline, Reply<Response>). It must not block.
    template <typename Handler>
    void serve(CallTable& table, Handler handler) const {
        table.serve(kind, [served = kind, handler = std::move(handler)](
                              PeerId from, const std::string& body, Deadline deadline,
                              Reply<std::string> reply) {
            auto request = from_wire<Request>(body);
            if (!request.ok()) return reply(malformed_peer_message(from, served));
            handler(from, *std::move(request), std::move(deadline),
                    Reply<Response>([reply = std::move(reply)](Result<Response> response) mutable {
                        if (!response.ok()) return reply(std::move(response).error());
                        reply(to_wire(*response));
                    }));
        });
    }

    /// For a handler that responds at once: (PeerId from, Request) -> Result<Response>.
    template <typename Handler>
    void serve_inline(CallTable& table, Handler handler) const {
        serve(table, [handler = std::move(handler)](PeerId from, Request&& request, const Deadline&,
                                                    Reply<Response> reply) {
            reply(handler(from, std::move(request)));
        });
    }
};

}  // namespace qdrantd::cluster
