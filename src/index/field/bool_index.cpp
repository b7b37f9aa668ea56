// SPDX-License-Identifier: Apache-2.0
#include "index/field/bool_index.hpp"

namespace qdrantd::index {

bool BoolIndex::accepts_type(const model::ValueView& value) const {
    return value.kind == model::ValueView::Kind::kBool;
}

void BoolIndex::add(Slot slot, const model::ValueView& value) {
    (value.boolean ? true_ : false_).add(slot);
}

void BoolIndex::erase(Slot slot, const model::ValueView& value) {
    (value.boolean ? true_ : false_).remove(slot);
}

MatchBounds BoolIndex::find(const model::Match& match) const {
    if (const auto* value = std::get_if<model::MatchValue>(&match)) {
        const auto* wanted = std::get_if<bool>(&value->value);
        return wanted ? MatchBounds::exactly(*wanted ? true_ : false_) : other_types_may_match();
    }
    return std::holds_alternative<model::MatchExcept>(match) ? except_no_own_values()
                                                             : other_types_may_match();
}

bool BoolIndex::each_value(ValueSink& sink) const {
    if (sink.take(false, false_)) sink.take(true, true_);
    return true;
}

std::size_t BoolIndex::bytes() const {
    return FieldIndex::bytes() + true_.getSizeInBytes(false) + false_.getSizeInBytes(false);
}

}  // namespace qdrantd::index
