// SPDX-License-Identifier: Apache-2.0
// The index of a keyword field: a posting list per distinct string. Substring, word, prefix and
// datetime conditions scan the distinct strings, which is much cheaper than scanning the payloads.
// If the strings are also kept sorted, a prefix condition reads only the strings that match.
#pragma once

#include <set>
#include <string_view>

#include "index/field/field_index.hpp"
#include "index/postings/slot_list.hpp"
#include "index/text/term_map.hpp"

namespace qdrantd::index {

class KeywordIndex final : public FieldIndex {
  public:
    explicit KeywordIndex(bool by_prefix) : by_prefix_(by_prefix) {}

    [[nodiscard]] MatchBounds find(const FieldClause& clause) const override;
    [[nodiscard]] CardinalityEstimate estimate(const FieldClause& clause) const override;
    [[nodiscard]] bool each_value(const ValueSink& sink) const override;
    [[nodiscard]] std::size_t bytes() const override;

  private:
    [[nodiscard]] bool accepts_type(const model::ValueView& value) const override;
    void add(Slot slot, const model::ValueView& value) override;
    void erase(Slot slot, const model::ValueView& value) override;

    [[nodiscard]] auto lookup() const {
        return [this](std::string_view text) {
            const auto found = postings_.find(text);
            return found == postings_.end() ? nullptr : &found->second;
        };
    }
    [[nodiscard]] MatchBounds with_prefix(std::string_view prefix) const;
    template <typename Predicate>
    [[nodiscard]] MatchBounds where(Predicate predicate) const;

    const bool by_prefix_;
    TermMap<SlotList> postings_;
    std::set<std::string_view> sorted_;  // The same strings, if by_prefix_ is set.
    std::size_t text_bytes_ = 0;         // The heap memory of strings too long to be stored inline.
    std::size_t list_bytes_ = 0;         // The heap memory of all slot lists.
};

}  // namespace qdrantd::index
