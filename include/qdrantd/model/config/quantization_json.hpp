// SPDX-License-Identifier: Apache-2.0
// Decodes a standalone quantization config, as requests and settings files give it.
// Errors: kFormat.
#pragma once

#include <string_view>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/config/vector_config.hpp>

namespace qdrantd::model {

/// Accepts `{"scalar"|"product"|"binary"|"turbo": {...}}`.
Result<QuantizationConfig> decode_quantization_config(std::string_view json);

}  // namespace qdrantd::model
