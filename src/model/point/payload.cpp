// SPDX-License-Identifier: Apache-2.0
// Every upload parses payloads, so the common case is fast: one simdjson pass, and one traversal of
// its tape that writes the canonical text. That traversal detects possible duplicate keys by their
// hashes, and only then falls back to a second, slower traversal.
#include <qdrantd/model/point/parsed_payload.hpp>
#include <qdrantd/model/point/payload.hpp>

#include <charconv>
#include <cstring>
#include <optional>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "model/json/json_document.hpp"
#include "model/json/json_element.hpp"

namespace qdrantd::model {

namespace {

using simdjson::dom::element;

constexpr std::size_t kLinearKeys = 32;

std::uint64_t load(const char* at, std::size_t bytes) {
    std::uint64_t word = 0;
    std::memcpy(&word, at, bytes);
    return word;
}

/// A fast hash of a key. A collision, even one that an attacker constructs, only causes the slower
/// traversal.
std::uint64_t key_hash(std::string_view key) {
    constexpr std::uint64_t kOdd = 0x9E3779B97F4A7C15ULL;
    std::uint64_t hash = key.size() * kOdd;
    const char* at = key.data();
    std::size_t remaining = key.size();
    for (; remaining >= 8; at += 8, remaining -= 8) {
        hash = (hash ^ load(at, 8)) * kOdd;
        hash ^= hash >> 29;
    }
    if (remaining >= 4) {
        hash = (hash ^ load(at, 4) ^ load(at + remaining - 4, 4) << 32) * kOdd;
    } else if (remaining > 0) {
        // The first, middle and last byte cover every byte of a tail of one to three.
        const auto byte = [&](std::size_t i) {
            return std::uint64_t{static_cast<unsigned char>(at[i])};
        };
        hash = (hash ^ byte(0) ^ byte(remaining / 2) << 8 ^ byte(remaining - 1) << 16) * kOdd;
    }
    return hash ^ hash >> 32;
}

/// Writes an element in one pass, and detects the cases that a plain copy would get wrong.
class FastPathWriter {
  public:
    FastPathWriter(JsonWriter& out, std::vector<std::uint64_t>& hashes)
        : out_(out), hashes_(hashes) {
        hashes_.clear();
    }

    /// Returns false, leaving unusable output, if the value is too deep or may have a duplicate
    /// key.
    bool write(const element& value, std::size_t depth) {
        if (value.is_object()) return object(value, depth + 1);
        if (value.is_array()) return array(value, depth + 1);
        write_scalar(out_, value);
        return true;
    }
    [[nodiscard]] bool too_deep() const { return too_deep_; }

  private:
    bool object(const element& value, std::size_t depth) {
        if (!check_depth(depth)) return false;
        const auto base = hashes_.size();
        char separator = '{';
        for (const auto field : unwrap(value.get_object())) {
            const auto hash = key_hash(field.key);
            const auto seen = hashes_.size() - base;
            if (seen < kLinearKeys && repeated(base, hash)) return false;
            hashes_.push_back(hash);
            out_.character(separator);
            separator = ',';
            out_.string(field.key);
            out_.character(':');
            if (!write(field.value, depth)) return false;
        }
        if (hashes_.size() - base > kLinearKeys && repeated_sorted(base)) return false;
        hashes_.resize(base);
        out_.text(separator == '{' ? "{}" : "}");
        return true;
    }

    bool array(const element& value, std::size_t depth) {
        if (!check_depth(depth)) return false;
        char separator = '[';
        for (const auto item : unwrap(value.get_array())) {
            out_.character(separator);
            separator = ',';
            if (!write(item, depth)) return false;
        }
        out_.text(separator == '[' ? "[]" : "]");
        return true;
    }

    bool check_depth(std::size_t depth) {
        too_deep_ = depth > Payload::kMaxDepth;
        return !too_deep_;
    }
    [[nodiscard]] bool repeated(std::size_t base, std::uint64_t hash) const {
        for (std::size_t i = base; i < hashes_.size(); ++i) {
            if (hashes_[i] == hash) return true;
        }
        return false;
    }
    bool repeated_sorted(std::size_t base) {
        const auto begin = hashes_.begin() + static_cast<std::ptrdiff_t>(base);
        std::sort(begin, hashes_.end());
        return std::adjacent_find(begin, hashes_.end()) != hashes_.end();
    }

    JsonWriter& out_;
    std::vector<std::uint64_t>& hashes_;
    bool too_deep_ = false;
};

/// Writes an element, keeping the last value of each duplicate key at the position of the first.
class DeduplicatingWriter {
  public:
    explicit DeduplicatingWriter(JsonWriter& out) : out_(out) {}

    /// Returns false if the value is too deep.
    bool write(const element& value, std::size_t depth) {
        if (value.is_object()) return object(value, depth + 1);
        if (!value.is_array()) {
            write_scalar(out_, value);
            return true;
        }
        if (depth + 1 > Payload::kMaxDepth) return false;
        char separator = '[';
        for (const auto item : unwrap(value.get_array())) {
            out_.character(separator);
            separator = ',';
            if (!write(item, depth + 1)) return false;
        }
        out_.text(separator == '[' ? "[]" : "]");
        return true;
    }

  private:
    struct Field {
        std::string_view key;
        std::size_t order;
        element value;
    };

    bool object(const element& value, std::size_t depth) {
        if (depth > Payload::kMaxDepth) return false;
        std::vector<Field> fields;
        for (const auto field : unwrap(value.get_object()))
            fields.push_back({field.key, fields.size(), field.value});
        std::sort(fields.begin(), fields.end(), [](const Field& a, const Field& b) {
            return a.key != b.key ? a.key < b.key : a.order < b.order;
        });
        std::size_t kept = 0;
        for (std::size_t i = 0; i < fields.size(); ++i) {
            if (kept > 0 && fields[kept - 1].key == fields[i].key) {
                fields[kept - 1].value = fields[i].value;
            } else {
                fields[kept++] = fields[i];
            }
        }
        fields.resize(kept);
        std::sort(fields.begin(), fields.end(),
                  [](const Field& a, const Field& b) { return a.order < b.order; });
        char separator = '{';
        for (const auto& field : fields) {
            out_.character(separator);
            separator = ',';
            out_.string(field.key);
            out_.character(':');
            if (!write(field.value, depth)) return false;
        }
        out_.text(separator == '{' ? "{}" : "}");
        return true;
    }

    JsonWriter& out_;
};

/// Returns the code unit of the `\uXXXX` escape at `at`, or nullopt for any other escape.
std::optional<unsigned> unit_escape(std::string_view json, std::size_t at) {
    if (json.size() < at + 6 || json[at + 1] != 'u') return std::nullopt;
    unsigned unit = 0;
    const char* const digits = json.data() + at + 2;
    const auto [stop, error] = std::from_chars(digits, digits + 4, unit, 16);
    if (error != std::errc{} || stop != digits + 4) return std::nullopt;
    return unit;
}

/// Returns the offset of an unpaired escaped surrogate. The parser has accepted the text, so
/// backslashes occur only in strings.
std::optional<std::size_t> lone_surrogate(std::string_view json) {
    std::size_t at = json.find('\\');
    while (at != std::string_view::npos) {
        std::size_t next = at + 2;
        if (const auto unit = unit_escape(json, at); unit && *unit >= 0xD800 && *unit <= 0xDFFF) {
            const auto low = json.substr(std::min(json.size(), at + 6)).starts_with('\\')
                                 ? unit_escape(json, at + 6)
                                 : std::nullopt;
            if (*unit >= 0xDC00 || !low || *low < 0xDC00 || *low > 0xDFFF) return at;
            next = at + 12;
        }
        at = json.find('\\', next);
    }
    return std::nullopt;
}

bool is_number_char(char c) {
    return (c >= '0' && c <= '9') || c == '-' || c == '+' || c == '.' || c == 'e' || c == 'E';
}

bool is_huge_integer(std::string_view token) {
    if (token.find_first_of(".eE") != std::string_view::npos) return false;
    const char* const end = token.data() + token.size();
    std::uint64_t big = 0;
    std::int64_t small = 0;
    const bool fits = std::from_chars(token.data(), end, big).ec == std::errc{} ||
                      std::from_chars(token.data(), end, small).ec == std::errc{};
    return !fits;
}

/// Returns the text with the integers that do not fit into 64 bits rewritten as floats.
std::string with_huge_integers_as_floats(std::string_view json) {
    std::string out;
    out.reserve(json.size() + 16);
    std::size_t at = 0;
    while (at < json.size()) {
        std::size_t end = at + 1;
        if (json[at] == '"') {
            while (end < json.size() && json[end] != '"')
                end += json[end] == '\\' ? 2U : 1U;
            end = std::min(end + 1, json.size());
            out.append(json.substr(at, end - at));
        } else if (json[at] == '-' || (json[at] >= '0' && json[at] <= '9')) {
            while (end < json.size() && is_number_char(json[end]))
                ++end;
            const auto token = json.substr(at, end - at);
            out.append(token);
            if (is_huge_integer(token)) out.append(".0");
        } else {
            out.push_back(json[at]);
        }
        at = end;
    }
    return out;
}

/// Finds the offset of the first syntax error, and ignores all other events.
class OffsetFinder : public nlohmann::json_sax<nlohmann::json> {
  public:
    bool null() override { return true; }
    bool boolean(bool) override { return true; }
    bool number_integer(number_integer_t) override { return true; }
    bool number_unsigned(number_unsigned_t) override { return true; }
    bool number_float(number_float_t, const string_t&) override { return true; }
    bool string(string_t&) override { return true; }
    bool binary(binary_t&) override { return true; }
    bool start_object(std::size_t) override { return true; }
    bool key(string_t&) override { return true; }
    bool end_object() override { return true; }
    bool start_array(std::size_t) override { return true; }
    bool end_array() override { return true; }
    bool parse_error(std::size_t position, const std::string&,
                     const nlohmann::json::exception&) override {
        offset = position;
        return false;
    }

    std::optional<std::size_t> offset;
};

Error syntax_error(std::string_view json, simdjson::error_code code) {
    OffsetFinder finder;
    nlohmann::json::sax_parse(json, &finder);
    auto message = fmt::format("payload: {}", simdjson::error_message(code));
    if (finder.offset) message += fmt::format(" at offset {}", *finder.offset);
    return {ErrorCode::kFormat, std::move(message)};
}

Error too_deep() {
    return {ErrorCode::kFormat,
            fmt::format("payload: recursion limit of {} levels exceeded", Payload::kMaxDepth)};
}

struct Scratch {
    JsonDocument document;
    JsonWriter writer;
    std::vector<std::uint64_t> hashes;
};

constexpr std::size_t kRetainedTextBytesMax = std::size_t{1} << 20;

Scratch& scratch_of_thread() {
    thread_local Scratch scratch;
    return scratch;
}

Result<Payload> write_out(const element& root, Scratch& scratch) {
    if (!root.is_object()) {
        return Error{ErrorCode::kFormat, "payload: expected a JSON object at offset 0"};
    }
    scratch.writer.reset();
    FastPathWriter fast_path(scratch.writer, scratch.hashes);
    if (!fast_path.write(root, 0)) {
        if (fast_path.too_deep()) return too_deep();
        scratch.writer.reset();
        if (!DeduplicatingWriter(scratch.writer).write(root, 0)) return too_deep();
    }
    auto payload = Payload::trusted(std::string(scratch.writer.text()));
    // The thread keeps its buffers for the next payload, unless they have grown huge.
    if (payload.json().size() > kRetainedTextBytesMax) scratch = Scratch{};
    return payload;
}

}  // namespace

Result<Payload> Payload::parse(std::string_view json) {
    auto& scratch = scratch_of_thread();
    auto code = scratch.document.parse(json);
    if (code == simdjson::NUMBER_ERROR) {
        code = scratch.document.parse(with_huge_integers_as_floats(json));
    }
    if (code == simdjson::DEPTH_ERROR) return too_deep();
    if (code != simdjson::SUCCESS) return syntax_error(json, code);
    const auto root = scratch.document.root();
    if (const auto at = root.is_object() ? lone_surrogate(json) : std::nullopt) {
        return Error{ErrorCode::kFormat,
                     fmt::format("payload: lone surrogate in hex escape at offset {}", *at)};
    }
    auto payload = write_out(root, scratch);
    if (json.size() > kRetainedTextBytesMax) scratch = Scratch{};
    return payload;
}

Result<Payload> to_payload(const element& parsed) { return write_out(parsed, scratch_of_thread()); }

}  // namespace qdrantd::model
