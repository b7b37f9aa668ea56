// SPDX-License-Identifier: Apache-2.0
// Checks that an address can be bound, before a step that is hard to undo.
// Thread safety: free function.
// Errors: those of Listener::open().
#pragma once

#include <cstdint>
#include <string>

#include <qdrantd/base/result.hpp>

namespace qdrantd::net {

/// Binds the port briefly without listening. Another process may still take it afterwards.
Status check_port(const std::string& host, std::uint16_t port);

}  // namespace qdrantd::net
