// SPDX-License-Identifier: Apache-2.0
#include "model/point/top_level_keys.hpp"

#include <algorithm>

#include <qdrantd/model/json/json_writer.hpp>

namespace qdrantd::model {

namespace {

/// Walks over the text of one payload. A position behind the end means that it is no payload.
class Walker {
  public:
    explicit Walker(std::string_view text) : text_(text) {}

    /// Behind the string that begins at `begin`.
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

    /// Behind the value that begins at `begin`.
    [[nodiscard]] std::size_t after_value(std::size_t begin) const {
        std::size_t depth = 0;
        for (auto place = begin; place < text_.size();) {
            switch (text_[place]) {
                case '"':
                    place = after_string(place);
                    if (depth == 0) return place;
                    continue;
                case '[':
                case '{':
                    ++depth;
                    break;
                case ']':
                case '}':
                    if (depth == 0) return place;
                    if (--depth == 0) return place + 1;
                    break;
                case ',':
                    if (depth == 0) return place;
                    break;
                default:
                    break;
            }
            ++place;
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
    const Walker walker(payload_json);
    std::string out = "{";
    const auto size = payload_json.size();
    char behind = '}';
    for (std::size_t at = 1; size > 2 && at < size;) {
        const bool is_key = payload_json.front() == '{' && payload_json[at] == '"';
        const auto colon = is_key ? walker.after_string(at) : size;
        const auto end = walker.after_value(colon + 1);
        if (end >= size) return std::string(payload_json);
        behind = payload_json[end];
        const auto key = payload_json.substr(at, colon - at);
        if (std::find(keys_.begin(), keys_.end(), key) != keys_.end()) {
            if (out.size() > 1) out.push_back(',');
            out += payload_json.substr(at, end - at);
        }
        at = end + 1;
    }
    if (behind != '}') return std::string(payload_json);
    out.push_back('}');
    return out;
}

}  // namespace qdrantd::model
