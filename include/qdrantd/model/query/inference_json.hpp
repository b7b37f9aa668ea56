// SPDX-License-Identifier: Apache-2.0
// What a service that turns texts, images and objects into vectors is sent and answers, and the
// options of the built-in model (spec search.md §3.4, §5). Pure. Thread safety: free functions.
// Errors: kInternal for an answer in another form; kBadInput for options.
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

/// Of points that are written, or of a query: some models tell them apart.
enum class InferencePurpose : std::uint8_t { kUpdate, kSearch };

/// `token`: left out when empty.
std::string inference_request_json(const std::vector<PendingVector>& objects, InferencePurpose use,
                                   std::string_view token);

struct InferenceResponse {
    std::vector<VectorValue> vectors;             // in the order of the objects
    std::map<std::string, std::uint64_t> tokens;  // by model
};
Result<InferenceResponse> parse_inference_response(std::string_view json);

/// `json`: an object, or empty for the defaults.
Result<text::Bm25Options> parse_bm25_options(std::string_view json);

}  // namespace qdrantd::model
