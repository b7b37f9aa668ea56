// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/json/json_fields.hpp>

#include <array>
#include <bit>

#include <fmt/core.h>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/model/json/json_path.hpp>
#include <qdrantd/model/query/query_rules.hpp>

namespace qdrantd::model {

/// Locates the fields of a table in an object, in one pass and without allocating.
class JsonFieldFinder {
  public:
    JsonFieldFinder(const JsonValue& object, std::span<const JsonField> fields)
        : object_(object), fields_(fields) {
        QD_ASSERT(fields.size() <= handles_.size());
    }

    Status scan(std::string_view what, UnknownFields unknown) {
        if (!object_.is(JsonValue::Kind::kObject)) return object_.wrong_type(what);
        for (const auto& member : object_.members()) {
            const auto at = position_of(member.key());
            if (at == fields_.size()) {
                if (unknown == UnknownFields::kReject) return unknown_field(member.key());
                continue;
            }
            const auto& field = fields_[at];
            const auto bit = std::uint32_t{1} << at;
            if ((seen_ & bit) != 0)
                return object_.fail(fmt::format("duplicate field `{}`", field.name().name));
            seen_ |= bit;
            if (member.key() != field.name().name) aliased_ |= bit;
            if (field.presence() >= Presence::kOptionalKey || !member.is_null()) present_ |= bit;
            handles_[at] = member.handle_;
        }
        return {};
    }

    /// Bit `i` is set if field `i` is present.
    [[nodiscard]] std::uint32_t present() const { return present_; }

    /// Decodes the first field of `mask`. REQUIRES: that field is present.
    Status read_first(std::uint32_t mask) const {
        const auto at = static_cast<std::size_t>(std::countr_zero(mask));
        const auto& name = fields_[at].name();
        const auto key = (aliased_ >> at & 1U) != 0 ? name.alias : name.name;
        return fields_[at].read(object_.child(handles_[at], JsonValue::Segment::kKey, key));
    }

  private:
    [[nodiscard]] std::size_t position_of(std::string_view key) const {
        if (key.empty()) return fields_.size();
        std::size_t at = 0;
        while (at < fields_.size() && key != fields_[at].name().name &&
               key != fields_[at].name().alias)
            ++at;
        return at;
    }

    [[nodiscard]] Error unknown_field(std::string_view key) const {
        std::string expected;
        for (const auto& field : fields_)
            expected += fmt::format("{}`{}`", expected.empty() ? "" : ", ", field.name().name);
        return object_.fail(fmt::format("unknown field `{}`, expected one of {}", key, expected));
    }

    const JsonValue& object_;
    const std::span<const JsonField> fields_;
    std::array<JsonValue::Handle, 32> handles_;  // Only those of seen fields are initialized.
    std::uint32_t seen_ = 0, present_ = 0, aliased_ = 0;
};

namespace {

template <typename From, typename To>
Status store_decoded(Result<From> decoded, To& out) {
    if (!decoded.ok()) return std::move(decoded).error();
    out = static_cast<To>(*decoded);
    return {};
}

}  // namespace

Status read_value(const JsonValue& value, bool& out) { return store_decoded(value.boolean(), out); }
Status read_value(const JsonValue& value, std::uint32_t& out) {
    return store_decoded(value.u32(), out);
}
Status read_value(const JsonValue& value, std::uint64_t& out) {
    return store_decoded(value.u64(), out);
}
Status read_value(const JsonValue& value, std::int64_t& out) {
    return store_decoded(value.i64(), out);
}
Status read_value(const JsonValue& value, float& out) { return store_decoded(value.number(), out); }
Status read_value(const JsonValue& value, double& out) {
    return store_decoded(value.number(), out);
}
Status read_value(const JsonValue& value, std::string& out) {
    return store_decoded(value.string(), out);
}

Status read_value(const JsonValue& value, JsonPath& out) {
    QD_ASSIGN(const auto text, value.string());
    auto path = JsonPath::parse(text);
    if (!path.ok()) return value.fail(path.error().message);
    out = *std::move(path);
    return {};
}

Status read_value(const JsonValue& value, JsonValue& out) {
    out = value;
    return {};
}

Result<std::uint8_t> decode_enum(const JsonValue& value, EnumNames names) {
    QD_ASSIGN(const auto given, value.string());
    for (const auto& entry : names) {
        if (entry.name == given) return entry.value;
    }
    std::string expected = names.size() > 2 ? "one of " : "";
    for (std::size_t i = 0; i < names.size(); ++i) {
        if (i > 0) expected += names.size() > 2 ? ", " : " or ";
        expected += fmt::format("`{}`", names[i].name);
    }
    return value.fail(fmt::format("unknown variant `{}`, expected {}", given, expected));
}

std::string_view enum_name(EnumNames names, std::uint8_t value) {
    for (const auto& entry : names) {
        if (entry.value == value) return entry.name;
    }
    return "unknown";
}

Status JsonField::read(const JsonValue& value) const {
    QD_TRY(read_(*this, value));
    std::optional<std::string> issue;
    if (count_bounds_ != nullptr) issue = validation_issue(*value.u64(), *count_bounds_);
    if (number_bounds_ != nullptr) issue = validation_issue(*value.number(), *number_bounds_);
    if (issue) value.issue(*issue);
    return {};
}

Status read_object(const JsonValue& object, std::string_view what,
                   std::span<const JsonField> fields, UnknownFields unknown) {
    JsonFieldFinder finder(object, fields);
    QD_TRY(finder.scan(what, unknown));
    for (std::size_t at = 0; at < fields.size(); ++at) {
        const auto presence = fields[at].presence();
        const bool required = presence == Presence::kRequired || presence == Presence::kRequiredKey;
        if (required && (finder.present() >> at & 1U) == 0)
            return object.missing_field(fields[at].name().name);
    }
    for (auto remaining = finder.present(); remaining != 0; remaining &= remaining - 1)
        QD_TRY(finder.read_first(remaining));
    return {};
}

Result<bool> read_variant(const JsonValue& object, std::string_view what,
                          std::initializer_list<JsonField> alternatives,
                          std::string_view if_several) {
    JsonFieldFinder finder(object, {alternatives.begin(), alternatives.size()});
    QD_TRY(finder.scan(what, UnknownFields::kIgnore));
    if (finder.present() == 0) return false;
    if (!if_several.empty() && !std::has_single_bit(finder.present()))
        return object.fail(if_several);
    QD_TRY(finder.read_first(finder.present()));
    return true;
}

void write_fields(JsonWriter& out, std::span<const JsonField> fields, AbsentFields absent) {
    for (const auto& field : fields) {
        const auto before_key = out.text().size();
        const auto after_key = out.key(field.name().name).text().size();
        field.write(out);
        if (out.text().size() != after_key) continue;
        if (absent == AbsentFields::kNull) {
            out.value(nullptr);
        } else {
            out.truncate(before_key);
        }
    }
}

void write_object(JsonWriter& out, std::span<const JsonField> fields, AbsentFields absent) {
    out.begin_object();
    write_fields(out, fields, absent);
    out.end_object();
}

}  // namespace qdrantd::model
