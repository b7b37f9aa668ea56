// SPDX-License-Identifier: Apache-2.0
// Edits and projections of payloads. Each is a single traversal of the parsed payload that writes
// the result directly, without building a tree.
#include <map>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/model/point/payload.hpp>

#include "model/json/json_document.hpp"
#include "model/json/json_element.hpp"
#include "model/point/parse_budget.hpp"
#include "model/point/top_level_keys.hpp"

namespace qdrantd::model {

namespace {

using simdjson::dom::element;
using Steps = std::span<const JsonPath::Step>;

/// Writes an object field by field.
class ObjectWriter {
  public:
    explicit ObjectWriter(JsonWriter& out) : out_(out) {}
    JsonWriter& field(std::string_view key) {
        out_.character(separator_);
        separator_ = ',';
        out_.string(key);
        out_.character(':');
        return out_;
    }
    void finish() { out_.text(separator_ == '{' ? "{}" : "}"); }

  private:
    JsonWriter& out_;
    char separator_ = '{';
};

class ArrayWriter {
  public:
    explicit ArrayWriter(JsonWriter& out) : out_(out) {}
    JsonWriter& item() {
        out_.character(separator_);
        separator_ = ',';
        return out_;
    }
    void finish() { out_.text(separator_ == '[' ? "[]" : "]"); }

  private:
    JsonWriter& out_;
    char separator_ = '[';
};

const std::string* key_of(const JsonPath::Step& step) {
    const auto* key = std::get_if<JsonPath::Key>(&step);
    return key ? &key->name : nullptr;
}
bool is_all(const JsonPath::Step& step) {
    return std::holds_alternative<JsonPath::AllElements>(step);
}

/// Merges a patch into the value at a path, creating missing objects on the way.
class Merger {
  public:
    Merger(JsonWriter& out, const element& patch) : out_(out) {
        for (const auto field : unwrap(patch.get_object())) {
            order_.push_back(field.key);
            patch_.emplace(field.key, Patch{field.value, false});
        }
    }

    /// Writes `old`, which is null if absent, with the patch merged in at `steps`.
    void write(const element* old, Steps steps) {
        if (steps.empty()) return merge(old);
        if (const auto* key = key_of(steps.front())) return into_key(old, *key, steps.subspan(1));
        into_array(old, steps);
    }

  private:
    struct Patch {
        element value;
        bool existed = false;
    };

    void merge(const element* old) {
        ObjectWriter object(out_);
        for (auto& [key, patch] : patch_)
            patch.existed = false;
        if (old && old->is_object()) {
            for (const auto field : unwrap(old->get_object())) {
                const auto patched = patch_.find(field.key);
                if (patched == patch_.end()) {
                    write_element(object.field(field.key), field.value);
                    continue;
                }
                patched->second.existed = true;
                const auto& value = patched->second.value;
                if (!value.is_null()) write_element(object.field(field.key), value);
            }
        }
        for (const auto key : order_) {
            const auto& patch = patch_.at(key);
            if (!patch.existed && !patch.value.is_null())
                write_element(object.field(key), patch.value);
        }
        object.finish();
    }

    void into_key(const element* old, const std::string& key, Steps rest) {
        ObjectWriter object(out_);
        bool existed = false;
        if (old && old->is_object()) {
            for (const auto field : unwrap(old->get_object())) {
                object.field(field.key);
                if (field.key == key) {
                    existed = true;
                    write(&field.value, rest);
                } else {
                    write_element(out_, field.value);
                }
            }
        }
        if (!existed) {
            object.field(key);
            write(nullptr, rest);
        }
        object.finish();
    }

    void into_array(const element* old, Steps steps) {
        ArrayWriter array(out_);
        if (old && old->is_array()) {
            const auto* index = std::get_if<JsonPath::Index>(&steps.front());
            std::uint64_t at = 0;
            for (const auto item : unwrap(old->get_array())) {
                array.item();
                if (!index || index->at == at) {
                    write(&item, steps.subspan(1));
                } else {
                    write_element(out_, item);
                }
                ++at;
            }
        }
        array.finish();
    }

    JsonWriter& out_;
    std::vector<std::string_view> order_;
    std::map<std::string_view, Patch> patch_;
};

/// Traverses a document with the set of paths that still match the current position. The live paths
/// of all levels share one stack, and each level uses its own range of it.
class PathFilter {
  public:
    PathFilter(JsonWriter& out, std::span<const JsonPath> paths) : out_(out) {
        for (const auto& path : paths)
            live_.emplace_back(path.steps());
    }

    enum class Mode { kRemove, kInclude, kExclude };
    void write(const element& root, Mode mode) {
        mode_ = mode;
        level(root, 0, live_.size());
    }

  private:
    void level(const element& value, std::size_t begin, std::size_t end) {
        if (begin == end && mode_ != Mode::kInclude) return write_element(out_, value);
        if (value.is_object()) return object(value, begin, end);
        if (value.is_array()) return array(value, begin, end);
        write_scalar(out_, value);
    }

    void object(const element& value, std::size_t begin, std::size_t end) {
        ObjectWriter object(out_);
        for (const auto field : unwrap(value.get_object())) {
            const auto matched = descend(begin, end, [&](const JsonPath::Step& step) {
                const auto* key = key_of(step);
                return key && *key == field.key;
            });
            if (keeps(matched)) write_child(field.value, matched, object.field(field.key));
            live_.resize(matched.base);
        }
        object.finish();
    }

    void array(const element& value, std::size_t begin, std::size_t end) {
        ArrayWriter array(out_);
        std::uint64_t at = 0;
        for (const auto item : unwrap(value.get_array())) {
            const auto matched = descend(begin, end, [&](const JsonPath::Step& step) {
                if (is_all(step)) return true;
                const auto* index = std::get_if<JsonPath::Index>(&step);
                return mode_ == Mode::kRemove && index && index->at == at;
            });
            // An element addressed by index is not removed, because that would renumber later ones.
            const bool kept = keeps(matched) || (mode_ == Mode::kRemove && !matched.ends_all);
            if (kept) write_child(item, matched, array.item());
            live_.resize(matched.base);
            ++at;
        }
        array.finish();
    }

    struct StepMatch {
        std::size_t base = 0;   // The start of the next level's live paths on the stack.
        bool ends = false;      // A path ends here.
        bool ends_all = false;  // A path ends here with [].
    };

    template <typename Predicate>
    StepMatch descend(std::size_t begin, std::size_t end, Predicate predicate) {
        StepMatch matched{.base = live_.size()};
        for (std::size_t i = begin; i < end; ++i) {
            const auto steps = live_[i];
            if (!predicate(steps.front())) continue;
            if (steps.size() == 1) {
                matched.ends = true;
                matched.ends_all = matched.ends_all || is_all(steps.front());
            } else {
                live_.push_back(steps.subspan(1));
            }
        }
        return matched;
    }

    [[nodiscard]] bool keeps(const StepMatch& matched) const {
        if (mode_ != Mode::kInclude) return !matched.ends;
        return matched.ends || live_.size() > matched.base;
    }

    void write_child(const element& value, const StepMatch& matched, JsonWriter& out) {
        if (mode_ == Mode::kInclude && matched.ends) return write_element(out, value);
        level(value, matched.base, live_.size());
    }

    JsonWriter& out_;
    std::vector<Steps> live_;
    Mode mode_ = Mode::kRemove;
};

constexpr std::size_t kScratchBytesMax = std::size_t{1} << 20;

/// The buffers of the functions in this file. These are not reentrant, so one per thread suffices.
struct EditScratch {
    JsonDocument old;
    JsonDocument patch;
    JsonWriter writer;
};

EditScratch& scratch() {
    thread_local EditScratch buffers;
    buffers.writer.reset();
    return buffers;
}

/// Returns the written text. The thread keeps its buffers unless the input was huge.
std::string take_text(EditScratch& buffers, std::size_t read_bytes) {
    std::string text(buffers.writer.text());
    if (read_bytes > kScratchBytesMax) buffers = EditScratch{};
    return text;
}

void parse_trusted(JsonDocument& document, std::string_view json) {
    const auto code = document.parse(json);
    // A Payload is valid JSON by its invariant, and the store verifies the payloads that it reads.
    QD_ASSERT(code == simdjson::SUCCESS);
}

}  // namespace

Payload merge_payload(const Payload& old, const Payload& patch) {
    auto& buffers = scratch();
    parse_trusted(buffers.old, old.json());
    parse_trusted(buffers.patch, patch.json());
    const auto root = buffers.old.root();
    Merger(buffers.writer, buffers.patch.root()).write(&root, {});
    return Payload::trusted(take_text(buffers, old.json().size() + patch.json().size()));
}

Payload merge_payload_at(const Payload& old, const JsonPath& path, const Payload& patch) {
    auto& buffers = scratch();
    parse_trusted(buffers.old, old.json());
    parse_trusted(buffers.patch, patch.json());
    const auto root = buffers.old.root();
    Merger(buffers.writer, buffers.patch.root()).write(&root, path.steps());
    return Payload::trusted(take_text(buffers, old.json().size() + patch.json().size()));
}

Payload remove_from_payload(const Payload& old, std::span<const JsonPath> paths) {
    auto& buffers = scratch();
    parse_trusted(buffers.old, old.json());
    PathFilter(buffers.writer, paths).write(buffers.old.root(), PathFilter::Mode::kRemove);
    return Payload::trusted(take_text(buffers, old.json().size()));
}

std::string select_payload(std::string_view payload_json, const PayloadSelector& selector) {
    using Kind = PayloadSelector::Kind;
    QD_ASSERT(selector.kind != Kind::kNone);
    if (selector.kind == Kind::kAll) return std::string(payload_json);
    const bool include = selector.kind == Kind::kInclude;
    std::string part;
    if (include && payload_json.size() >= TopLevelKeys::kPayloadBytesMin) {
        TopLevelKeys keys;
        keys.add(selector.paths);
        part = keys.extract(payload_json);
        payload_json = part;
    }
    // The wait ends, because other holders of the budget release it as soon as they have parsed.
    const auto reservation = reserve_parse_memory(payload_json.size(), Deadline::never());
    auto& buffers = scratch();
    parse_trusted(buffers.old, payload_json);
    PathFilter(buffers.writer, selector.paths)
        .write(buffers.old.root(),
               include ? PathFilter::Mode::kInclude : PathFilter::Mode::kExclude);
    return take_text(buffers, payload_json.size());
}

}  // namespace qdrantd::model
