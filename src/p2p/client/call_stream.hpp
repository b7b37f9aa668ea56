// SPDX-License-Identifier: Apache-2.0
// One try to reach a peer for calls: a channel and a stream on it, until it breaks. The only place
// of calls on the client's side that knows gRPC. How to use: open(); after the first frame of the
// peer, begin_write() and write() in turn with on_written(). Thread safety: see each method; what
// arrives is told on gRPC's threads. Ownership: kept alive by gRPC until on_ended(), which comes on
// the loop. Errors: that of the status, in on_ended().
#pragma once

#include <memory>

#include <qdrantd/base/concurrency/gate.hpp>

#include "internal/calls.pb.h"
#include "p2p/client/peer_client.hpp"

namespace qdrantd::p2p {

class CallStreamOwner {
  public:
    virtual ~CallStreamOwner() = default;
    /// Comes before on_frame() with the same frame, and returns before the next frame comes.
    virtual void collect_chunks(const internal::CallFrame& frame) = 0;
    /// `frame` may be emptied. The next one may come before this returns.
    virtual void on_frame(internal::CallFrame frame) = 0;
    virtual void on_written(bool ok) = 0;
    /// No write must begin from now on; on_ended() follows. May come before the last on_frame().
    virtual void on_broken() = 0;
    virtual void on_ended(Error error) = 0;
};

class CallStream {
  public:
    /// The hello is being written; on_written() tells its end. Opens on a connection of its own.
    static std::shared_ptr<CallStream> open(const PeerUri& uri, const DialOptions& options,
                                            EventLoop& loop, const Route& route,
                                            std::shared_ptr<CallStreamOwner> owner,
                                            Gate::Pass pass);
    virtual ~CallStream() = default;

    /// An addressed frame to fill. REQUIRES: no write under way, not broken, which the owner's lock
    /// tells; the stream then waits for write().
    virtual internal::CallFrame& begin_write() = 0;
    /// From any thread, without a lock. REQUIRES: begin_write().
    virtual void write() = 0;
    /// on_ended() follows, with this error. From the loop.
    virtual void cancel(Error why) = 0;
};

}  // namespace qdrantd::p2p
