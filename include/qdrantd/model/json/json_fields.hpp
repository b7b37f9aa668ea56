// SPDX-License-Identifier: Apache-2.0
// Field tables, which bind the members of a JSON object to C++ variables. One table serves for
// decoding and for encoding:
//
//     read_object(value, "struct GeoRadius", {{"center", circle.center, decode_point, kRequired},
//                                             {"radius", circle.radius}});
//
// Fields are decoded and encoded in the order of the table. An absent field leaves its variable
// unchanged. The templates only erase types; the work is done by functions that are not templates.
// Ownership: a field borrows its name, its variable, and its bounds or enumerator names.
// Errors: those of json_value.hpp, with the texts of Qdrant.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>

#include <qdrantd/model/json/json_decode.hpp>
#include <qdrantd/model/json/json_writer.hpp>

namespace qdrantd::model {

struct CountBounds;
struct NumberBounds;

enum class Presence : std::uint8_t {
    kOptional,     // Null counts as absent.
    kRequired,     // Null counts as absent, which is an error.
    kOptionalKey,  // Null is decoded like any other value.
    kRequiredKey,  // Null is decoded like any other value, and an absent key is an error.
};

struct FieldName {
    FieldName(const char* primary, const char* other = "") : name(primary), alias(other) {}
    std::string_view name, alias;
};

template <typename T>
using JsonEncoder = void (*)(JsonWriter&, const T&);

/// One row of a table. The variable may be a std::optional, which is not encoded while it is empty.
class JsonField {
  public:
    /// A variable of a type that read_value() accepts.
    template <typename T>
    JsonField(FieldName name, T& target, Presence presence = Presence::kOptional)
        : name_(name), target_(&target), presence_(presence) {
        read_ = [](const JsonField& field, const JsonValue& value) {
            return read_value(value, emplace(field.variable<T>()));
        };
        using Value = std::remove_reference_t<decltype(emplace(target))>;
        if constexpr (std::is_arithmetic_v<Value>) {
            write_ = [](const JsonField& field, JsonWriter& out) {
                if (const auto* number = held(field.variable<T>())) out.value(*number);
            };
        }
    }
    /// A number. A value outside the bounds is recorded as a validation issue.
    template <typename T>
    JsonField(FieldName name, T& target, const CountBounds& bounds,
              Presence presence = Presence::kOptional)
        : JsonField(name, target, presence) {
        count_bounds_ = &bounds;
    }
    template <typename T>
    JsonField(FieldName name, T& target, const NumberBounds& bounds,
              Presence presence = Presence::kOptional)
        : JsonField(name, target, presence) {
        number_bounds_ = &bounds;
    }
    /// An enumeration.
    template <typename T>
    JsonField(FieldName name, T& target, EnumNames names, Presence presence = Presence::kOptional)
        : name_(name), target_(&target), names_(names), presence_(presence) {
        read_ = [](const JsonField& field, const JsonValue& value) -> Status {
            QD_ASSIGN(const auto found, decode_enum(value, field.names_));
            auto& enumerator = emplace(field.variable<T>());
            enumerator = static_cast<std::remove_reference_t<decltype(enumerator)>>(found);
            return {};
        };
        write_ = [](const JsonField& field, JsonWriter& out) {
            if (const auto* enumerator = held(field.variable<T>()))
                out.value(enum_name(field.names_, *enumerator));
        };
    }
    /// A variable to which the result of `decode` is assigned.
    template <typename T, typename Decoded>
    JsonField(FieldName name, T& target, JsonDecoder<Decoded> decode,
              Presence presence = Presence::kOptional)
        : name_(name),
          target_(&target),
          decode_(reinterpret_cast<Erased>(decode)),
          presence_(presence) {
        read_ = [](const JsonField& field, const JsonValue& value) -> Status {
            QD_ASSIGN(field.variable<T>(),
                      reinterpret_cast<JsonDecoder<Decoded>>(field.decode_)(value));
            return {};
        };
    }
    /// A variable that `read_into` updates in place.
    template <typename T>
    JsonField(FieldName name, T& target, Status (*read_into)(const JsonValue&, T&),
              Presence presence = Presence::kOptional)
        : name_(name),
          target_(&target),
          decode_(reinterpret_cast<Erased>(read_into)),
          presence_(presence) {
        read_ = [](const JsonField& field, const JsonValue& value) {
            return reinterpret_cast<decltype(read_into)>(field.decode_)(value, field.variable<T>());
        };
    }
    /// If `encode` writes nothing, the field counts as absent.
    template <typename T, typename Decoded, typename Encoded>
    JsonField(FieldName name, T& target, JsonDecoder<Decoded> decode, JsonEncoder<Encoded> encode,
              Presence presence = Presence::kOptional)
        : JsonField(name, target, decode, presence) {
        encode_ = reinterpret_cast<Erased>(encode);
        write_ = [](const JsonField& field, JsonWriter& out) {
            if (const auto* value = held(field.variable<T>()))
                reinterpret_cast<JsonEncoder<Encoded>>(field.encode_)(out, *value);
        };
    }

    [[nodiscard]] const FieldName& name() const { return name_; }
    [[nodiscard]] Presence presence() const { return presence_; }
    Status read(const JsonValue& value) const;
    /// Writes the value, or nothing if it is absent or the field has no encoder.
    void write(JsonWriter& out) const {
        if (write_ != nullptr) write_(*this, out);
    }

  private:
    using Erased = void (*)();

    template <typename T>
    T& variable() const {
        return *static_cast<T*>(target_);
    }
    template <typename T>
    static T& emplace(T& plain) {
        return plain;
    }
    template <typename T>
    static T& emplace(std::optional<T>& maybe) {
        return maybe.emplace();
    }
    template <typename T>
    static const T* held(const T& plain) {
        return &plain;
    }
    template <typename T>
    static const T* held(const std::optional<T>& maybe) {
        return maybe ? &*maybe : nullptr;
    }

    FieldName name_;
    void* target_;
    Status (*read_)(const JsonField&, const JsonValue&) = nullptr;
    void (*write_)(const JsonField&, JsonWriter&) = nullptr;
    Erased decode_ = nullptr;
    Erased encode_ = nullptr;
    EnumNames names_;
    const CountBounds* count_bounds_ = nullptr;
    const NumberBounds* number_bounds_ = nullptr;
    Presence presence_;
};

enum class UnknownFields : std::uint8_t { kIgnore, kReject };

/// Fails if `object` is not an object, which `what` describes, if a field repeats, or if a required
/// field is absent. These checks precede all decoding. REQUIRES: there are at most 32 fields.
Status read_object(const JsonValue& object, std::string_view what,
                   std::span<const JsonField> fields,
                   UnknownFields unknown = UnknownFields::kIgnore);
inline Status read_object(const JsonValue& object, std::string_view what,
                          std::initializer_list<JsonField> fields,
                          UnknownFields unknown = UnknownFields::kIgnore) {
    return read_object(object, what, std::span(fields.begin(), fields.size()), unknown);
}

/// Decodes only the first of the alternatives that is present, and returns false if none is. Unless
/// `if_several` is empty, it is the error for an object with more than one.
Result<bool> read_variant(const JsonValue& object, std::string_view what,
                          std::initializer_list<JsonField> alternatives,
                          std::string_view if_several = {});

enum class AbsentFields : std::uint8_t { kOmit, kNull };

/// Adds the fields to the object that is open.
void write_fields(JsonWriter& out, std::span<const JsonField> fields,
                  AbsentFields absent = AbsentFields::kOmit);
void write_object(JsonWriter& out, std::span<const JsonField> fields,
                  AbsentFields absent = AbsentFields::kOmit);

}  // namespace qdrantd::model
