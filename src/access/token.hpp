// SPDX-License-Identifier: Apache-2.0
// Verifies JSON web tokens that are signed with HS256 by one of the API keys.
// Errors: see access/authenticator.hpp.
// Units: seconds since the Unix epoch.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <qdrantd/access/caller.hpp>

namespace qdrantd::access {

Error unknown_credential();
Result<CallerPtr> verify_token(const std::string& token, const std::vector<std::string>& keys,
                               std::int64_t now);

}  // namespace qdrantd::access
