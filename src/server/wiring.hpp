// SPDX-License-Identifier: Apache-2.0
// Builds the floors bottom-up from settings, runs them until a signal, stops them top-down.
//
// Thread safety: none; called from main. Errors: the process exit status; the text went to stderr.
#pragma once

#include <qdrantd/api/grpc/server.hpp>
#include <qdrantd/api/rest/server.hpp>
#include <qdrantd/cluster/node.hpp>

#include "server/config/settings.hpp"

namespace qdrantd {

/// What the node is told; `cpus` is the number of CPUs to plan for, at least 1.
cluster::NodeOptions to_node_options(const Settings& settings, std::size_t cpus);
/// The same for the doors for clients.
rest::Options to_server_options(const Settings& settings, std::size_t cpus);
/// Of the port that serves metrics alone, to anybody: see service.metrics_port.
rest::Options to_metrics_options(const rest::Options& of_clients, std::uint16_t port);
grpc_api::Options to_grpc_options(const Settings& settings);

/// Serves until SIGTERM, SIGINT or SIGQUIT. Returns the exit status, 0
/// also where a signal ended the start. `open_file_backed_heap`: see allocation.hpp. `commit`: see
/// build_commit.hpp.
int serve(const LoadedSettings& loaded, Status (*open_file_backed_heap)(const std::string& directory),
          const std::string& commit);

}  // namespace qdrantd
