// SPDX-License-Identifier: Apache-2.0
// Builds the layers of the server bottom-up from the settings, runs them until a signal arrives,
// and stops them top-down.
// Thread safety: not thread-safe; only the main thread uses it.
// Errors: serve() prints the message to stderr and returns the process exit status.
#pragma once

#include <qdrantd/api/grpc/server.hpp>
#include <qdrantd/api/rest/server.hpp>
#include <qdrantd/cluster/node.hpp>

#include "server/config/settings.hpp"

namespace qdrantd {

/// `cpus` is the number of CPUs to size the thread pools for, at least 1.
cluster::NodeOptions to_node_options(const Settings& settings, std::size_t cpus);
/// The options of the REST server.
rest::Options to_server_options(const Settings& settings, std::size_t cpus);
/// The options of the unauthenticated server on service.metrics_port, which serves only metrics.
rest::Options to_metrics_options(const rest::Options& rest_options, std::uint16_t port);
grpc_api::Options to_grpc_options(const Settings& settings);

/// Serves until SIGTERM, SIGINT or SIGQUIT. Returns the exit status, which is also 0 if a signal
/// interrupted start-up. See process/allocation.hpp for `open_file_backed_heap` and
/// `purge_allocator`, and build_commit.hpp for `commit`.
int serve(const LoadedSettings& loaded,
          Status (*open_file_backed_heap)(const std::string& directory), void (*purge_allocator)(),
          const std::string& commit);

}  // namespace qdrantd
