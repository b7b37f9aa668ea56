// SPDX-License-Identifier: Apache-2.0
// Writes and reads values from a single description of their fields: members(value), defined for
// each struct in wire.cpp, returns a tuple of references.
// How to use: put() one value into a WireWriter, or take() one from a WireReader and check ok().
// Thread safety: none.
// Bounds: a list grows as its elements are read, never by its declared length alone. Filters nest
// at most kNestingMax deep.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <concepts>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/model/filter/filter.hpp>
#include <qdrantd/model/point/payload.hpp>
#include <qdrantd/model/point/point_id.hpp>
#include <qdrantd/model/point/vector.hpp>

namespace qdrantd::model {

/// Matches U and const U.
template <typename T, typename U>
concept MaybeConst = std::same_as<std::remove_const_t<T>, U>;

class WireWriter {
  public:
    explicit WireWriter(std::string& out) : out_(out), bytes_(out) {}

    void put(bool value) { bytes_.u8(value ? 1 : 0); }
    void put(std::uint32_t value) { bytes_.varint(value); }
    void put(std::uint64_t value) { bytes_.varint(value); }
    void put(std::int64_t value) { bytes_.u64(static_cast<std::uint64_t>(value)); }
    void put(float value) { bytes_.f32(value); }
    void put(double value) { bytes_.u64(std::bit_cast<std::uint64_t>(value)); }
    void put(const std::string& value) { bytes_.str(value); }
    void put(const PointId& id) { id.append_key(out_); }
    void put(const JsonPath& path) { bytes_.str(path.to_string()); }
    void put(const Payload& payload) { bytes_.str(payload.json()); }
    template <typename T>
    void put(const std::shared_ptr<const T>& value) {
        put(*value);
    }
    void put(const DenseVector& vector) {
        bytes_.varint(vector.size());
        bytes_.floats(vector);
    }
    void put(const SparseVector& vector) {
        bytes_.varint(vector.indices.size());
        bytes_.raw(vector.indices.data(), vector.indices.size() * sizeof(std::uint32_t));
        bytes_.floats(vector.values);
    }
    void put(const MultiVector& vector) {
        bytes_.varint(vector.dimension);
        bytes_.varint(vector.values.size());
        bytes_.floats(vector.values);
    }
    void put(std::monostate /*nothing*/) {}
    /// REQUIRES: inference has replaced every PendingVector. The reader rejects one that is
    /// written.
    void put(const PendingVector& /*pending*/) {}
    template <typename E>
    requires std::is_enum_v<E>
    void put(E value) { bytes_.u8(static_cast<std::uint8_t>(value)); }
    template <typename T>
    void put(const std::vector<T>& list) {
        bytes_.varint(list.size());
        for (const auto& item : list)
            put(item);
    }
    template <typename T>
    void put(const std::optional<T>& value) {
        put(value.has_value());
        if (value) put(*value);
    }
    template <typename... Ts>
    void put(const std::variant<Ts...>& value) {
        bytes_.u8(static_cast<std::uint8_t>(value.index()));
        std::visit([this](const auto& item) { put(item); }, value);
    }
    template <typename T>
    requires requires(const T& value) { members(value); }
    void put(const T& value) {
        std::apply([this](const auto&... fields) { (put(fields), ...); }, members(value));
    }

  private:
    std::string& out_;
    ByteWriter bytes_;
};

class WireReader {
  public:
    static constexpr unsigned kNestingMax = 128;

    explicit WireReader(std::string_view bytes) : bytes_(bytes) {}

    [[nodiscard]] bool ok() const { return ok_ && bytes_.ok(); }
    [[nodiscard]] bool at_end() const { return bytes_.at_end(); }

    void take(bool& value) {
        const auto byte = bytes_.u8();
        if (byte > 1) ok_ = false;
        value = byte == 1;
    }
    void take(std::uint32_t& value) {
        const auto wide = bytes_.varint();
        if (wide > UINT32_MAX) ok_ = false;
        value = static_cast<std::uint32_t>(wide);
    }
    void take(std::uint64_t& value) { value = bytes_.varint(); }
    void take(std::int64_t& value) { value = static_cast<std::int64_t>(bytes_.u64()); }
    void take(float& value) { value = bytes_.f32(); }
    void take(double& value) { value = std::bit_cast<double>(bytes_.u64()); }
    void take(std::string& value) { value = bytes_.str(); }
    void take(PointId& id) {
        const auto tag = bytes_.u8();
        if (tag == 0) {
            id = PointId(bytes_.u64_be());
        } else if (const auto raw = bytes_.take(16); tag == 1 && raw.size() == 16) {
            std::array<std::uint8_t, 16> uuid;
            std::copy(raw.begin(), raw.end(), uuid.begin());
            id = PointId::uuid(uuid);
        } else {
            ok_ = false;
        }
    }
    void take(JsonPath& path) {
        auto parsed = JsonPath::parse(bytes_.str());
        if (parsed.ok()) {
            path = std::move(*parsed);
        } else {
            ok_ = false;
        }
    }
    void take(Payload& payload) { payload = Payload::trusted(std::string(bytes_.str())); }
    template <typename T>
    void take(std::shared_ptr<const T>& value) {
        auto decoded = std::make_shared<T>();
        if (++nesting_ > kNestingMax) ok_ = false;
        if (ok()) take(*decoded);
        --nesting_;
        value = std::move(decoded);
    }
    void take(DenseVector& vector) { take_floats(vector, bytes_.varint()); }
    void take(SparseVector& vector) {
        const auto count = bytes_.varint();
        if (count > bytes_.left() / (2 * sizeof(float))) {
            ok_ = false;
            return;
        }
        vector.indices.resize(static_cast<std::size_t>(count));
        const auto raw = bytes_.take(count * sizeof(std::uint32_t));
        if (!raw.empty()) std::memcpy(vector.indices.data(), raw.data(), raw.size());
        take_floats(vector.values, count);
    }
    void take(MultiVector& vector) {
        take(vector.dimension);
        take_floats(vector.values, bytes_.varint());
        if (vector.dimension == 0 ? !vector.values.empty()
                                  : vector.values.size() % vector.dimension != 0)
            ok_ = false;
    }
    void take(std::monostate& /*nothing*/) {}
    void take(PendingVector& /*pending*/) { ok_ = false; }
    /// The enumerators are numbered from 0 to last_enumerator(E).
    template <typename E>
    requires std::is_enum_v<E>
    void take(E& value) {
        const auto number = bytes_.u8();
        if (number > static_cast<std::uint8_t>(last_enumerator(E{}))) {
            ok_ = false;
        } else {
            value = static_cast<E>(number);
        }
    }
    template <typename T>
    void take(std::vector<T>& list) {
        const auto count = bytes_.varint();
        // Every element takes at least one byte.
        if (count > bytes_.left()) {
            ok_ = false;
            return;
        }
        list.reserve(static_cast<std::size_t>(std::min<std::uint64_t>(count, kReservedMax)));
        for (std::uint64_t i = 0; i < count && ok(); ++i)
            take(list.emplace_back());
    }
    template <typename T>
    void take(std::optional<T>& value) {
        bool present = false;
        take(present);
        if (present) take(value.emplace());
    }
    template <typename... Ts>
    void take(std::variant<Ts...>& value) {
        const auto index = bytes_.u8();
        if (index >= sizeof...(Ts)) {
            ok_ = false;
            return;
        }
        take_alternative(value, index, std::index_sequence_for<Ts...>());
    }
    template <typename T>
    requires requires(T& value) { members(value); }
    void take(T& value) {
        std::apply([this](auto&... fields) { (take(fields), ...); }, members(value));
        if constexpr (requires { is_valid(value); }) {
            if (!is_valid(value)) ok_ = false;
        }
    }

  private:
    static constexpr std::uint64_t kReservedMax = 1024;

    void take_floats(std::vector<float>& values, std::uint64_t count) {
        if (count > bytes_.left() / sizeof(float)) {
            ok_ = false;
            return;
        }
        values.resize(static_cast<std::size_t>(count));
        bytes_.floats(values);
    }
    template <typename Variant, std::size_t... I>
    void take_alternative(Variant& value, std::size_t index, std::index_sequence<I...> /*all*/) {
        ((index == I ? take(value.template emplace<I>()) : void()), ...);
    }

    ByteReader bytes_;
    bool ok_ = true;
    unsigned nesting_ = 0;
};

}  // namespace qdrantd::model
