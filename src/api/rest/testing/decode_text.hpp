// SPDX-License-Identifier: Apache-2.0
// Test helpers that decode a JSON text and return its value or its error.
// Thread safety: use from one thread, because the parser is shared.
#pragma once

#include <string>

#include <gtest/gtest.h>

#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

template <typename T>
Result<T> decode(Result<T> (*decoder)(const JsonValue&), std::string body) {
    static JsonParser parser;
    Request request;
    request.parser = &parser;
    request.body = std::move(body);
    return decode_body(request, decoder);
}

/// Returns the error message, or "" on success.
template <typename T>
std::string rejection(Result<T> (*decoder)(const JsonValue&), std::string body) {
    const auto decoded = decode(decoder, std::move(body));
    return decoded.ok() ? "" : decoded.error().message;
}

template <typename T>
ErrorCode code(Result<T> (*decoder)(const JsonValue&), std::string body) {
    const auto decoded = decode(decoder, std::move(body));
    EXPECT_FALSE(decoded.ok());
    return decoded.ok() ? ErrorCode::kInternal : decoded.error().code;
}

}  // namespace qdrantd::rest
