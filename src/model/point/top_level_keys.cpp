// SPDX-License-Identifier: Apache-2.0
#include "model/point/top_level_keys.hpp"

#include <algorithm>

#include <qdrantd/model/json/json_writer.hpp>

namespace qdrantd::model {

namespace {

/// Skips over the tokens of a payload. A result past the end means that the text is malformed.
class TokenSkipper {
  public:
    explicit TokenSkipper(std::string_view text) : text_(text) {}

    /// Returns the position after the string that starts at `begin`.
    [[nodiscard]] std::size_t after_string(std::size_t begin) const {
        for (auto end = begin;;) {
            end = text_.find('"', end + 1);
            if (end == std::string_view::npos) return text_.size() + 1;
            auto first = end;
            while (text_[first - 1] == '\\')
                --first;
            if ((end - first) % 2 == 0) return end + 1;
        }
    }

    /// Returns the position after the value that starts at `begin`.
    [[nodiscard]] std::size_t after_value(std::size_t begin) const {
        std::size_t depth = 0;
        for (auto position = begin; position < text_.size();) {
            switch (text_[position]) {
                case '"':
                    position = after_string(position);
                    if (depth == 0) return position;
                    continue;
                case '[':
                case '{':
                    ++depth;
                    break;
                case ']':
                case '}':
                    if (depth == 0) return position;
                    if (--depth == 0) return position + 1;
                    break;
                case ',':
                    if (depth == 0) return position;
                    break;
                default:
                    break;
            }
            ++position;
        }
        return text_.size() + 1;
    }

  private:
    const std::string_view text_;
};

}  // namespace

void TopLevelKeys::add(const JsonPath& path) {
    JsonWriter writer;
    writer.reset();
    writer.string(std::get<JsonPath::Key>(path.steps().front()).name);
    const std::string key(writer.text());
    if (std::find(keys_.begin(), keys_.end(), key) == keys_.end()) keys_.push_back(key);
}

std::string TopLevelKeys::extract(std::string_view payload_json) const {
    const TokenSkipper skipper(payload_json);
    std::string out = "{";
    const auto size = payload_json.size();
    char terminator = '}';
    for (std::size_t at = 1; size > 2 && at < size;) {
        const bool is_key = payload_json.front() == '{' && payload_json[at] == '"';
        const auto colon = is_key ? skipper.after_string(at) : size;
        const auto end = skipper.after_value(colon + 1);
        if (end >= size) return std::string(payload_json);
        terminator = payload_json[end];
        const auto key = payload_json.substr(at, colon - at);
        if (std::find(keys_.begin(), keys_.end(), key) != keys_.end()) {
            if (out.size() > 1) out.push_back(',');
            out += payload_json.substr(at, end - at);
        }
        at = end + 1;
    }
    if (terminator != '}') return std::string(payload_json);
    out.push_back('}');
    return out;
}

}  // namespace qdrantd::model
