// SPDX-License-Identifier: Apache-2.0
// The queries that need a field index: facet counts, ordering by value, and BM25 ranking.
#include <algorithm>
#include <numeric>
#include <tuple>
#include <unordered_map>

#include <fmt/core.h>

#include <qdrantd/model/config/collection_config_json.hpp>

#include "index/field/text_index.hpp"
#include "index/payload/payload_index_impl.hpp"

namespace qdrantd::index {

namespace {

class ValueCounter final : public ValueSink {
  public:
    using Visit = std::function<bool(const FieldValue&, std::uint64_t)>;
    /// `rows` is null if the index stores slots.
    ValueCounter(const SlotSelection& counted, const ElementRows* rows, const Visit& visit)
        : counted_(counted), rows_(rows), visit_(visit) {}

    bool take(const FieldValue& value, const SlotList& slots) override {
        if (rows_) return take(value, slots.to_bitmap());
        return visit_(value, counted_.among ? slots.count_in(*counted_.among)
                                            : slots.count_below(counted_.end) -
                                                  slots.count_in(counted_.deferred));
    }
    bool take(const FieldValue& value, const Roaring& slots) override {
        return visit_(value, count(rows_ ? rows_->slots_of(slots) : slots));
    }

  private:
    [[nodiscard]] std::uint64_t count(const Roaring& slots) const {
        if (counted_.among) return slots.and_cardinality(*counted_.among);
        const auto below = counted_.end == 0 ? 0 : slots.rank(counted_.end - 1);
        return below - slots.and_cardinality(counted_.deferred);
    }

    const SlotSelection& counted_;
    const ElementRows* const rows_;
    const Visit& visit_;
};

class SlotLister final : public ValueSink {
  public:
    using Visit = std::function<bool(const FieldValue&, std::span<const Slot>)>;
    SlotLister(const ElementRows* rows, const Visit& visit) : rows_(rows), visit_(visit) {}

    bool take(const FieldValue& value, const SlotList& slots) override {
        slots_.clear();
        slots.append_to(slots_);
        return emit(value);
    }
    bool take(const FieldValue& value, const Roaring& slots) override {
        slots_.assign(slots.begin(), slots.end());
        return emit(value);
    }

  private:
    bool emit(const FieldValue& value) {
        if (rows_) {
            for (auto& row : slots_)
                row = rows_->slot_of(row);
            std::sort(slots_.begin(), slots_.end());
            slots_.erase(std::unique(slots_.begin(), slots_.end()), slots_.end());
        }
        return visit_(value, slots_);
    }

    const ElementRows* const rows_;
    const Visit& visit_;
    std::vector<Slot> slots_;
};

/// Assigns each slot the ordinal of its first value, in the order in which values are visited.
class ValueOrdinals final : public ValueSink {
  public:
    explicit ValueOrdinals(Slot end) : of_slot_(end, kNone) {}

    bool take(const FieldValue& /*value*/, const SlotList& slots) override {
        slots_.clear();
        slots.append_to(slots_);
        for (const auto slot : slots_)
            assign(slot);
        ++next_;
        return true;
    }
    bool take(const FieldValue& /*value*/, const Roaring& slots) override {
        for (const auto slot : slots)
            assign(slot);
        ++next_;
        return true;
    }
    [[nodiscard]] std::uint32_t operator[](Slot slot) const { return of_slot_[slot]; }

  private:
    static constexpr std::uint32_t kNone = UINT32_MAX;
    void assign(Slot slot) {
        if (slot < of_slot_.size() && of_slot_[slot] == kNone) of_slot_[slot] = next_;
    }
    std::vector<std::uint32_t> of_slot_;
    std::uint32_t next_ = 0;
    std::vector<Slot> slots_;
};

/// Whether an index with this schema supports facets.
bool has_facets(const model::FieldSchema& schema) {
    return schema.type != model::FieldType::kInteger || schema.lookup.value_or(true);
}

bool has_order(const model::FieldSchema& schema) {
    return schema.type != model::FieldType::kInteger || schema.range.value_or(true);
}

Error no_scoring_index_error(const model::JsonPath& path, const PathIndex* index, bool exists) {
    auto text = fmt::format("Validation failed: BM25 requires a text index on field {}, which ",
                            path.to_string());
    if (!index) {
        text += exists ? "is still being built" : "has none";
        return {ErrorCode::kBadInput, std::move(text)};
    }
    if (index->values->text()) {
        return {ErrorCode::kBadInput,
                fmt::format("Validation failed: The text index on `{}` does not score: set "
                            "`scoring` on it to query it",
                            path.to_string())};
    }
    std::string type(model::field_type_name(index->schema.type));
    type.front() = static_cast<char>(type.front() - 'a' + 'A');
    return {ErrorCode::kBadInput, fmt::format("{}is indexed as {}", text, type)};
}

/// Runs a BM25 search. Its documents are slots, or the rows of array elements.
class TextSearch {
  public:
    TextSearch(const PathIndex& index, const Roaring& universe, const TextSearchRequest& request)
        : rows_(index.rows.get()), universe_(universe), request_(request) {
        query_.text = request.text;
        query_.k = request.k;
        query_.b = request.b;
        query_.statistics = request.statistics;
        if (request.corpus.among) {
            corpus_ = documents_of(*request.corpus.among);
            query_.corpus = &corpus_;
        }
        deleted_ = documents_of(excluded_slots(request.corpus));
        query_.deleted = &deleted_;
        if (request.eligible.among) {
            eligible_ = documents_of(*request.eligible.among);
            query_.among = &eligible_;
        } else {
            eligible_ = documents_of(excluded_slots(request.eligible));
        }
        query_.search.has_threshold = request.above.has_value();
        query_.search.above = request.above.value_or(0);
        query_.search.should_continue = request.should_continue;
        query_.search.wanted = [this](Document document) {
            return eligible_.contains(document) == request_.eligible.among.has_value();
        };
    }

    [[nodiscard]] model::TermStatistics statistics(const TextIndex& index) const {
        return index.statistics(query_);
    }

    std::vector<TextHit> run(const TextIndex& index) {
        // Only the best element of each point counts, so the limit may have to grow.
        for (auto limit = request_.limit;; limit *= 2) {
            query_.search.limit = limit;
            const auto documents = index.rank(query_);
            auto slots = best_of_slots(documents);
            const bool is_complete = documents.size() < limit || slots.size() >= request_.limit;
            if (!is_complete && request_.should_continue()) continue;
            if (slots.size() > request_.limit) slots.resize(request_.limit);
            return slots;
        }
    }

  private:
    [[nodiscard]] Roaring documents_of(Roaring slots) const {
        return rows_ ? rows_->rows_of(slots) : std::move(slots);
    }
    /// Returns the slots outside the selection. The result is unused, and empty, if `among` is set.
    [[nodiscard]] Roaring excluded_slots(const SlotSelection& counted) const {
        if (counted.among) return {};
        auto slots = counted.deferred;
        auto newer = universe_.begin();
        newer.equalorlarger(counted.end);
        for (; newer != universe_.end(); ++newer)
            slots.add(*newer);
        return slots;
    }
    [[nodiscard]] std::vector<TextHit> best_of_slots(
        const std::vector<ScoredDocument>& documents) const {
        std::vector<TextHit> best;
        best.reserve(documents.size());
        Roaring seen;
        for (const auto& [document, score] : documents) {
            const auto slot = rows_ ? rows_->slot_of(document) : document;
            if (!rows_ || seen.addChecked(slot)) best.push_back({slot, score});
        }
        return best;
    }

    const ElementRows* const rows_;
    const Roaring& universe_;
    const TextSearchRequest& request_;
    TextIndex::RankQuery query_;
    Roaring corpus_, deleted_;
    Roaring
        eligible_;  // The eligible documents if `among` is set, and otherwise the excluded ones.
};

}  // namespace

bool PayloadIndex::count_values(
    const model::JsonPath& path, const SlotSelection& counted,
    const std::function<bool(const FieldValue&, std::uint64_t)>& visit) const {
    const auto lock = impl_->read();
    const auto* index = impl_->ready(path);
    if (!index || !has_facets(index->schema)) return false;
    ValueCounter counter(counted, index->rows.get(), visit);
    return index->values->each_value(counter);
}

bool PayloadIndex::values_in_order(
    const model::JsonPath& path, const ValueOrder& order,
    const std::function<bool(const FieldValue&, std::span<const Slot>)>& visit) const {
    const auto lock = impl_->read();
    const auto* index = impl_->ready(path);
    if (!index || !has_order(index->schema)) return false;
    SlotLister lister(index->rows.get(), visit);
    return index->values->each_in_order(order, lister);
}

std::vector<Slot> PayloadIndex::storage_order(Slot end) const {
    const auto lock = impl_->read();
    ValueOrdinals tenants(end);
    ValueOrdinals principals(end);
    bool has_layout = false;
    for (const auto& [path, index] : impl_->paths) {
        if (!index.is_queryable() || index.rows) continue;
        if (index.schema.is_tenant.value_or(false))
            has_layout = index.values->each_value(tenants) || has_layout;
        if (index.schema.is_principal.value_or(false))
            has_layout = index.values->each_in_order({}, principals) || has_layout;
    }
    if (!has_layout) return {};
    std::vector<Slot> slots(end);
    std::iota(slots.begin(), slots.end(), Slot{0});
    std::sort(slots.begin(), slots.end(), [&](Slot a, Slot b) {
        return std::tuple(tenants[a], principals[a], a) < std::tuple(tenants[b], principals[b], b);
    });
    return slots;
}

Result<std::vector<TextHit>> PayloadIndex::rank_texts(const model::JsonPath& path,
                                                      const TextSearchRequest& request) const {
    const auto lock = impl_->read();
    const auto* index = impl_->ready(path);
    const auto* text = index ? index->values->text() : nullptr;
    if (!text || !text->features().scores) {
        return no_scoring_index_error(path, index, impl_->paths.contains(path));
    }
    if (request.limit == 0) return std::vector<TextHit>();
    return TextSearch(*index, impl_->universe, request).run(*text);
}

Result<model::TermStatistics> PayloadIndex::text_statistics(
    const model::JsonPath& path, const TextSearchRequest& request) const {
    const auto lock = impl_->read();
    const auto* index = impl_->ready(path);
    const auto* text = index ? index->values->text() : nullptr;
    if (!text || !text->features().scores)
        return no_scoring_index_error(path, index, impl_->paths.contains(path));
    return TextSearch(*index, impl_->universe, request).statistics(*text);
}

std::shared_ptr<const model::IndexedFields> PayloadIndex::indexed_fields() const {
    const auto lock = impl_->read();
    return impl_->indexed_fields;
}

}  // namespace qdrantd::index
