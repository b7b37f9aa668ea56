// SPDX-License-Identifier: Apache-2.0
// The streaming calls: server reflection and health checking. A client may keep them open
// indefinitely, so the server ends them at shutdown.
// Thread safety: all methods are thread-safe.
// Ownership: a stream deletes itself when gRPC is done with it, and borrows `readiness` and
// OpenStreams.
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
    /// Ends all open streams. Streams that open later are ended immediately.
    void end();

  private:
    friend class Stream;
    void add(Stream& stream);
    void remove(Stream& stream);

    std::mutex mutex_;
    bool ended_ = false;
    std::set<Stream*> open_;
};

/// Returns null if `method` is not a streaming method.
grpc::ServerGenericBidiReactor* make_stream(const std::string& method, OpenStreams& open,
                                            ReadinessMonitor& readiness);

}  // namespace qdrantd::grpc_api
