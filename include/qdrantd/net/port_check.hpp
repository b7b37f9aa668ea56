// SPDX-License-Identifier: Apache-2.0
// Whether an address can be listened on, asked before something happens that is hard to take back.
// Thread safety: free function. Errors: as Listener::open().
#pragma once

#include <cstdint>
#include <string>

#include <qdrantd/base/result.hpp>

namespace qdrantd::net {

/// Takes the port for a moment, without listening. Another process may be quicker afterwards.
Status check_port(const std::string& host, std::uint16_t port);

}  // namespace qdrantd::net
