// SPDX-License-Identifier: Apache-2.0
// Extracts some top-level keys from the text of a payload without parsing the rest, which would
// take a dozen times the size of the text in memory.
// How to use: add() the paths to be read once, then extract() each large payload.
// Thread safety: const methods may be called concurrently.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/model/json/json_path.hpp>

namespace qdrantd::model {

class TopLevelKeys {
  public:
    /// From this size on, extracting costs no more than parsing.
    static constexpr std::size_t kPayloadBytesMin = std::size_t{16} << 10;

    void add(const JsonPath& path);
    void add(std::span<const JsonPath> paths) {
        for (const auto& path : paths)
            add(path);
    }

    /// Returns a JSON object with those of the keys that the payload has. A text that is truncated
    /// or is not an object is returned unchanged. Corruption inside other values is not detected.
    [[nodiscard]] std::string extract(std::string_view payload_json) const;

  private:
    std::vector<std::string> keys_;  // As JSON strings, in the canonical form of payloads.
};

}  // namespace qdrantd::model
