// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/point/payload_reader.hpp>

#include "model/filter/geo_value.hpp"
#include "model/json/json_document.hpp"
#include "model/json/path_values.hpp"

namespace qdrantd::model {

namespace {

using simdjson::dom::element;
using simdjson::dom::element_type;

ValueView view_of(const element& value) {
    using Kind = ValueView::Kind;
    ValueView view;
    switch (value.type()) {
        case element_type::NULL_VALUE:
            break;
        case element_type::BOOL:
            view.kind = Kind::kBool;
            view.boolean = unwrap(value.get_bool());
            break;
        case element_type::INT64:
            view.kind = Kind::kInteger;
            view.integer = unwrap(value.get_int64());
            view.number = static_cast<double>(view.integer);
            break;
        case element_type::UINT64:
            view.kind = Kind::kUnsigned;
            view.large = unwrap(value.get_uint64());
            view.number = static_cast<double>(view.large);
            break;
        case element_type::DOUBLE:
            view.kind = Kind::kFloat;
            view.number = unwrap(value.get_double());
            break;
        case element_type::STRING:
            view.kind = Kind::kString;
            view.string = unwrap(value.get_string());
            break;
        case element_type::ARRAY:
            view.kind = Kind::kArray;
            break;
        case element_type::OBJECT:
            view.kind = Kind::kObject;
            view.place = geo_value(value);
            break;
    }
    return view;
}

void values_from(const element& from, const JsonPath& path, PathValues& out) {
    out.clear();
    any_value_at(from, path.steps(), [&](const element& value) {
        if (value.is_array()) {
            std::uint64_t count = 0;
            for (const auto item : unwrap(value.get_array())) {
                out.elements.push_back(view_of(item));
                ++count;
            }
            out.counts.push_back(count);
        } else {
            out.elements.push_back(view_of(value));
            out.counts.push_back(value.is_null() ? 0 : 1);
        }
        return false;
    });
}

}  // namespace

struct PayloadReader::Impl {
    JsonDocument document;
    bool readable = false;
};

PayloadReader::PayloadReader() : impl_(std::make_unique<Impl>()) {}
PayloadReader::~PayloadReader() = default;
PayloadReader::PayloadReader(PayloadReader&&) noexcept = default;
PayloadReader& PayloadReader::operator=(PayloadReader&&) noexcept = default;

bool PayloadReader::read(std::string_view payload_json) {
    impl_->readable = impl_->document.parse(payload_json) == simdjson::SUCCESS;
    return impl_->readable;
}

void PayloadReader::values_at(const JsonPath& path, PathValues& out) const {
    if (impl_->readable) {
        values_from(impl_->document.root(), path, out);
    } else {
        out.clear();
    }
}

std::size_t PayloadReader::values_in_objects(
    const JsonPath& array, const JsonPath& inner,
    const std::function<PathValues&(std::size_t)>& next) const {
    std::size_t count = 0;
    if (!impl_->readable) return count;
    any_value_at(impl_->document.root(), array.steps(), [&](const element& item) {
        if (item.is_object()) values_from(item, inner, next(count++));
        return false;
    });
    return count;
}

}  // namespace qdrantd::model
