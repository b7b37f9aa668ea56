// SPDX-License-Identifier: Apache-2.0
// Chooses the fields in which a response carries vectors. Older clients read only the deprecated
// flat fields (`data`, `indices`, `vectors_count`) and take their absence for an empty vector.
#pragma once

#include <cstdint>
#include <string_view>

namespace qdrantd::grpc_api {

enum class VectorFormat : std::uint8_t { kCurrent, kCurrentAndFlat };

/// The flat fields double the size of a response, so clients that are known not to need them are
/// spared. Any other client gets both forms.
[[nodiscard]] VectorFormat vector_format_for(std::string_view user_agent);

}  // namespace qdrantd::grpc_api
