// SPDX-License-Identifier: Apache-2.0
// The calls with more than one message: server reflection, and health with its Watch. They stay
// open until the client leaves, which may be never; so the server ends them when it stops.
// Thread safety: all methods. Ownership: streams delete themselves when gRPC is done with them;
// they borrow `readiness` and OpenStreams.
#pragma once

#include <mutex>
#include <set>
#include <string>

#include <grpcpp/generic/async_generic_service.h>

#include "api/grpc/server/readiness_monitor.hpp"

namespace qdrantd::grpc_api {

class Stream;

class OpenStreams {
  public:
    /// Ends all, and later ones at once.
    void end();

  private:
    friend class Stream;
    void add(Stream& stream);
    void remove(Stream& stream);

    std::mutex mutex_;
    bool ended_ = false;
    std::set<Stream*> open_;
};

/// Null: `method` is none of them.
grpc::ServerGenericBidiReactor* make_stream(const std::string& method, OpenStreams& open,
                                            ReadinessMonitor& readiness);

}  // namespace qdrantd::rpc
