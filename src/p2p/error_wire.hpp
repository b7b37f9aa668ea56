// SPDX-License-Identifier: Apache-2.0
// The wire form of an error's message and typed reason (docs/formats/peer-wire.md). Older peers
// exchange no reasons and search the text for fixed phrases instead. This codec writes and
// recognizes those phrases, so that no other code depends on the wording of a message.
#pragma once

#include <string>
#include <string_view>

#include <qdrantd/base/result.hpp>

namespace qdrantd::p2p {

struct WireError {
    /// The message, with the phrase that an older peer needs to recognize the reason.
    std::string text;
    /// The reason, its details, and the edit that turns `text` back into the original message.
    std::string reason;
};

WireError encode_error(const Error& error);

/// Reverses encode_error(). If `reason` is empty, malformed or unknown to this version, the reason
/// is derived from `text`. The caller transmits the code and the retry delay.
Error decode_error(ErrorCode code, std::string text, std::string_view reason);

}  // namespace qdrantd::p2p
