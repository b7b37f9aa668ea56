// SPDX-License-Identifier: Apache-2.0
// Converts payloads between Protobuf value trees and the JSON text that shards store. Each
// direction takes one pass, and the JSON is written directly in its stored form.
#include <algorithm>
#include <cmath>

#include <simdjson.h>

#include <fmt/core.h>

#include <qdrantd/model/json/json_writer.hpp>

#include "api/grpc/codec/codec.hpp"
#include "api/grpc/codec/decode_errors.hpp"

namespace qdrantd::grpc_api {

namespace {

/// A thread reuses its parser for the next payload unless the buffers have grown beyond this size.
constexpr std::size_t kReusedParserBytesMax = std::size_t{1} << 20;

class ValueWriter {
  public:
    void reset() {
        out_.reset();
        fields_.clear();
    }
    [[nodiscard]] std::string text() const { return std::string(out_.text()); }

    /// `depth` counts the enclosing objects and arrays.
    Status value(const qdrant::Value& value, std::size_t depth) {
        switch (value.kind_case()) {
            case qdrant::Value::kDoubleValue:
                if (!std::isfinite(value.double_value())) {
                    return malformed("cannot convert to json number");
                }
                out_.real(value.double_value());
                return {};
            case qdrant::Value::kIntegerValue:
                out_.integer(std::int64_t{value.integer_value()});
                return {};
            case qdrant::Value::kStringValue:
                out_.string(value.string_value());
                return {};
            case qdrant::Value::kBoolValue:
                out_.text(value.bool_value() ? "true" : "false");
                return {};
            case qdrant::Value::kStructValue:
                return object(value.struct_value().fields(), depth + 1);
            case qdrant::Value::kListValue:
                return array(value.list_value(), depth + 1);
            case qdrant::Value::kNullValue:
            case qdrant::Value::KIND_NOT_SET:
                break;
        }
        out_.text("null");
        return {};
    }

    Status object(const PayloadMap& fields, std::size_t depth) {
        QD_TRY(check_depth(depth));
        const auto base = fields_.size();
        for (const auto& field : fields)
            fields_.push_back(&field);
        std::sort(fields_.begin() + static_cast<std::ptrdiff_t>(base), fields_.end(),
                  [](const auto* a, const auto* b) { return a->first < b->first; });
        const auto end = fields_.size();
        out_.character('{');
        for (auto at = base; at < end; ++at) {
            out_.separate();
            const auto& field = *fields_[at];
            out_.string(field.first);
            out_.character(':');
            QD_TRY(value(field.second, depth));
        }
        out_.character('}');
        fields_.resize(base);
        return {};
    }

  private:
    Status array(const qdrant::ListValue& list, std::size_t depth) {
        QD_TRY(check_depth(depth));
        out_.character('[');
        for (const auto& item : list.values()) {
            out_.separate();
            QD_TRY(value(item, depth));
        }
        out_.character(']');
        return {};
    }

    static Status check_depth(std::size_t depth) {
        constexpr auto kDepthMax = model::Payload::kMaxDepth;
        if (depth <= kDepthMax) return {};
        return malformed(fmt::format("payload: recursion limit of {} levels exceeded", kDepthMax));
    }

    model::JsonWriter out_;
    /// A stack with the sorted fields of every open object, the innermost last.
    std::vector<const PayloadMap::value_type*> fields_;
};

/// Returns the JSON of the single value that `write(writer)` writes.
template <typename Write>
Result<std::string> write_json(Write write) {
    thread_local ValueWriter writer;
    writer.reset();
    QD_TRY(write(writer));
    return writer.text();
}

namespace dom = simdjson::dom;

void put_object(const dom::object& from, PayloadMap& to);

void put_value(const dom::element& from, qdrant::Value& to) {
    using dom::element_type;
    switch (from.type()) {
        case element_type::STRING: {
            const std::string_view text(from);
            to.set_string_value(text.data(), text.size());
            return;
        }
        case element_type::INT64:
            to.set_integer_value(std::int64_t(from));
            return;
        case element_type::UINT64:
            to.set_double_value(static_cast<double>(std::uint64_t(from)));
            return;
        case element_type::DOUBLE:
            to.set_double_value(double(from));
            return;
        case element_type::BOOL:
            to.set_bool_value(bool(from));
            return;
        case element_type::OBJECT:
            put_object(dom::object(from), *to.mutable_struct_value()->mutable_fields());
            return;
        case element_type::ARRAY: {
            auto& values = *to.mutable_list_value()->mutable_values();
            for (const auto item : dom::array(from))
                put_value(item, *values.Add());
            return;
        }
        case element_type::NULL_VALUE:
            break;
    }
    to.set_null_value(qdrant::NULL_VALUE);
}

void put_object(const dom::object& from, PayloadMap& to) {
    for (const auto field : from)
        put_value(field.value, to[std::string(field.key)]);
}

}  // namespace

Result<std::string> to_json(const qdrant::Value& value) {
    return write_json([&](ValueWriter& out) { return out.value(value, 0); });
}

Result<std::string> to_json(const PayloadMap& fields) {
    return write_json([&](ValueWriter& out) { return out.object(fields, 1); });
}

Result<model::Payload> decode_payload(const PayloadMap& fields) {
    if (fields.empty()) return model::Payload();
    QD_ASSIGN(auto json, to_json(fields));
    return model::Payload::trusted(std::move(json));
}

Status encode_payload(const std::string& json, PayloadMap& out) {
    if (json.size() <= 2) return {};
    thread_local dom::parser parser;
    dom::object fields;
    if (parser.parse(json.data(), json.size()).get(fields)) {
        return Error{ErrorCode::kInternal, "a stored payload is not a JSON object"};
    }
    put_object(fields, out);
    if (json.size() > kReusedParserBytesMax) parser = dom::parser();
    return {};
}

}  // namespace qdrantd::grpc_api
