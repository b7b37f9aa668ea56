// SPDX-License-Identifier: Apache-2.0
// The JSON form of quantization alone, as requests and files give it. Thread safety: free function.
// Errors: kFormat.
#pragma once

#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/vector_config.hpp>

namespace qdrantd::model {

/// `{"scalar"|"product"|"binary"|"turbo": {…}}`
Result<QuantizationConfig> decode_quantization_config(std::string_view json);

}  // namespace qdrantd::model
