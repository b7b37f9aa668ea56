// SPDX-License-Identifier: Apache-2.0
#include "model/json/json_element.hpp"

#include "model/json/json_document.hpp"

namespace qdrantd::model {

void write_scalar(JsonWriter& out, const simdjson::dom::element& value) {
    using simdjson::dom::element_type;
    switch (value.type()) {
        case element_type::STRING:
            return out.string(unwrap(value.get_string()));
        case element_type::INT64:
            return out.integer(unwrap(value.get_int64()));
        case element_type::UINT64:
            return out.integer(unwrap(value.get_uint64()));
        case element_type::DOUBLE:
            return out.real(unwrap(value.get_double()));
        case element_type::BOOL:
            return out.text(unwrap(value.get_bool()) ? "true" : "false");
        default:
            return out.text("null");
    }
}

void write_element(JsonWriter& out, const simdjson::dom::element& value) {
    if (value.is_object()) {
        char separator = '{';
        for (const auto field : unwrap(value.get_object())) {
            out.character(separator);
            separator = ',';
            out.string(field.key);
            out.character(':');
            write_element(out, field.value);
        }
        return out.text(separator == '{' ? "{}" : "}");
    }
    if (value.is_array()) {
        char separator = '[';
        for (const auto item : unwrap(value.get_array())) {
            out.character(separator);
            separator = ',';
            write_element(out, item);
        }
        return out.text(separator == '[' ? "[]" : "]");
    }
    write_scalar(out, value);
}

}  // namespace qdrantd::model
