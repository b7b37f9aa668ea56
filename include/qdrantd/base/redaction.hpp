// SPDX-License-Identifier: Apache-2.0
// What others may read of a text: of an error that was written for the log, where the server keeps
// its files is not the clients' to know. Thread safety: free functions.
#pragma once

#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd {

/// The text with each path cut down to its last part; URLs stay.
std::string redact_paths(std::string_view text);

/// The text without the names and passwords that stand before hosts in its URLs.
std::string redact_credentials(std::string_view text);

/// `Wrong input: …` and the like (spec data.md §1.2); the log keeps what is left out. kFormat and
/// kValidation have the texts of the door where the request came in: they stay as they are.
std::string client_error_message(const Error& error);

}  // namespace qdrantd
