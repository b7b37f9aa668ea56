// SPDX-License-Identifier: Apache-2.0
// The part of a payload below some of its keys, cut out of its text without parsing the rest, which
// would take a dozen times the text in memory. How to use: make it of the paths to be read once,
// then extract() large payloads. Thread safety: const methods. Errors: none; see extract().
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/model/json/json_path.hpp>

namespace qdrantd::model {

class TopLevelKeys {
  public:
    /// From this size on, cutting costs no more than parsing.
    static constexpr std::size_t kPayloadBytesMin = std::size_t{16} << 10;

    void add(const JsonPath& path);
    void add(std::span<const JsonPath> paths) {
        for (const auto& path : paths)
            add(path);
    }

    /// A JSON object of these keys, as far as the payload has them. A text that is cut off, or
    /// otherwise no object, comes back as it is; damage inside other values is not seen.
    [[nodiscard]] std::string extract(std::string_view payload_json) const;

  private:
    std::vector<std::string> keys_;  // as JSON strings, in the form in which payloads are kept
};

}  // namespace qdrantd::model
