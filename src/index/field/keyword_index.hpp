// SPDX-License-Identifier: Apache-2.0
// Strings and the slots that have them. Conditions on text (substring, word, prefix, date) go
// through the distinct strings once, which is far less work than going through the payloads; with
// an order kept for prefixes, those need no more than the strings that have them. Thread safety:
// none; concurrent const calls are fine.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "index/field/field_index.hpp"
#include "index/postings/slot_list.hpp"
#include "index/text/term_map.hpp"

namespace qdrantd::index {

class KeywordIndex final : public FieldIndex {
  public:
    explicit KeywordIndex(bool by_prefix) : by_prefix_(by_prefix) {}

    using FieldIndex::estimate;
    using FieldIndex::find;

    [[nodiscard]] MatchBounds find(const model::Match& match) const override;
    [[nodiscard]] MatchBounds find(const model::DatetimeRange& range) const override;
    [[nodiscard]] CardinalityEstimate estimate(const model::Match& match) const override;
    [[nodiscard]] bool each_value(ValueSink& sink) const override;
    [[nodiscard]] std::size_t bytes() const override;

  private:
    [[nodiscard]] bool accepts_type(const model::ValueView& value) const override;
    void add(Slot slot, const model::ValueView& value) override;
    void erase(Slot slot, const model::ValueView& value) override;

    [[nodiscard]] Roaring with_any(const std::vector<std::string>& texts) const;
    [[nodiscard]] MatchBounds with_prefix(std::string_view prefix) const;
    template <typename Holds>
    [[nodiscard]] MatchBounds where(Holds holds) const;

    const bool by_prefix_;
    TermMap<SlotList> postings_;
    std::set<std::string_view> sorted_;  // the same strings, where prefixes are asked for
    std::size_t text_bytes_ = 0;         // of strings too long to lie in their own object
    std::size_t list_bytes_ = 0;         // of all slot lists
};

}  // namespace qdrantd::index
