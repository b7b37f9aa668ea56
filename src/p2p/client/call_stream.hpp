// SPDX-License-Identifier: Apache-2.0
// One connection to a peer for calls: a gRPC channel with one stream, used until it breaks. This is
// the only part of the call client that depends on gRPC.
// How to use: call open(). After the peer's first frame, call begin_write() and write(), and wait
// for on_written() before the next write.
// Thread safety: see each method. The owner's callbacks run on gRPC's threads, except on_ended(),
// which runs on the event loop.
// Ownership: gRPC keeps the stream alive until on_ended().
// Errors: the final status is passed to on_ended().
#pragma once

#include <memory>

#include <qdrantd/base/concurrency/gate.hpp>

#include "internal/calls.pb.h"
#include "p2p/client/peer_client.hpp"

namespace qdrantd::p2p {

class CallStreamOwner {
  public:
    virtual ~CallStreamOwner() = default;
    /// Called before on_frame() with the same frame. It returns before the next frame is read.
    virtual void collect_chunks(const internal::CallFrame& frame) = 0;
    /// The next frame may arrive before this returns.
    virtual void on_frame(internal::CallFrame frame) = 0;
    virtual void on_written(bool ok) = 0;
    /// No write may start after this, and on_ended() follows. It may precede the last on_frame().
    virtual void on_broken() = 0;
    virtual void on_ended(Error error) = 0;
};

class CallStream {
  public:
    /// Opens a dedicated connection and starts writing the hello, whose end on_written() reports.
    static std::shared_ptr<CallStream> open(const PeerUri& uri, const DialOptions& options,
                                            EventLoop& loop, const Route& route,
                                            std::shared_ptr<CallStreamOwner> owner,
                                            Gate::Pass pass);
    virtual ~CallStream() = default;

    /// Returns an addressed frame to fill. The stream stays alive until write() is called.
    /// REQUIRES: the owner has checked under its lock that no write is in flight and that the
    /// stream is not broken.
    virtual internal::CallFrame& begin_write() = 0;
    /// May be called from any thread, without a lock.
    /// REQUIRES: begin_write() was called.
    virtual void write() = 0;
    /// on_ended() follows with this error. Call it on the event loop.
    virtual void cancel(Error reason) = 0;
};

}  // namespace qdrantd::p2p
