// SPDX-License-Identifier: Apache-2.0
// Removes details that clients must not see, such as server paths and credentials, from messages.
// Thread safety: thread-safe.
#pragma once

#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd {

/// Reduces each path in `text` to its last component. URLs are unchanged.
std::string redact_paths(std::string_view text);

/// Removes user names and passwords from the URLs in `text`.
std::string redact_credentials(std::string_view text);

/// Returns the message with Qdrant's class prefix, such as `Wrong input: `, and without server
/// paths; the unredacted message is logged. kFormat and kValidation messages are returned
/// unchanged, because the API front end words them.
std::string client_error_message(const Error& error);

}  // namespace qdrantd
