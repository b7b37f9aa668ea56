// SPDX-License-Identifier: Apache-2.0
#include "api/grpc/codec/vector_format.hpp"

#include <charconv>
#include <utility>

namespace qdrantd::grpc_api {

VectorFormat vector_format_for(std::string_view user_agent) {
    // The official clients identify themselves as `python-client/1.20.1` or `go-client/v1.17.0`.
    constexpr std::string_view kClient = "-client/";
    constexpr std::pair<unsigned, unsigned> kFirstWithoutFlatFields{1, 17};
    for (const std::string_view language : {"python", "rust", "go", "java", "csharp", "dotnet"}) {
        if (!user_agent.starts_with(language) ||
            !user_agent.substr(language.size()).starts_with(kClient))
            continue;
        auto text = user_agent.substr(language.size() + kClient.size());
        if (text.starts_with('v')) text.remove_prefix(1);
        const auto* const end = text.data() + text.size();
        std::pair<unsigned, unsigned> version{0, 0};
        const auto* const dot = std::from_chars(text.data(), end, version.first).ptr;
        if (dot != end && *dot == '.') std::from_chars(dot + 1, end, version.second);
        if (version >= kFirstWithoutFlatFields) return VectorFormat::kCurrent;
    }
    return VectorFormat::kCurrentAndFlat;
}

}  // namespace qdrantd::grpc_api
