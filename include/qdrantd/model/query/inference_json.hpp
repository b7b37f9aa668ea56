// SPDX-License-Identifier: Apache-2.0
// The JSON protocol of the inference service, which turns texts, images and objects into vectors,
// and the options of the built-in BM25 model.
// Errors: kInternal for a malformed response, and kBadInput for invalid options.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/point/vector.hpp>
#include <qdrantd/text/bm25.hpp>

namespace qdrantd::model {

/// Some models embed stored points and queries differently.
enum class InferencePurpose : std::uint8_t { kUpdate, kSearch };

/// An empty `token` is omitted.
std::string inference_request_json(const std::vector<PendingVector>& objects,
                                   InferencePurpose purpose, std::string_view token);

struct InferenceResponse {
    std::vector<VectorValue> vectors;             // In the order of the objects.
    std::map<std::string, std::uint64_t> tokens;  // Token usage by model.
};
Result<InferenceResponse> parse_inference_response(std::string_view json);

/// `json` is an object, or empty for the defaults.
Result<text::Bm25Options> parse_bm25_options(std::string_view json);

}  // namespace qdrantd::model
