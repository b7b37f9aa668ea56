// SPDX-License-Identifier: Apache-2.0
// The queries that need a field index: facet counts, ordering by value, and BM25 ranking.
#include <algorithm>
#include <numeric>
#include <tuple>

#include <fmt/core.h>

#include <qdrantd/model/config/collection_config_json.hpp>

#include "index/field/text_index.hpp"
#include "index/payload/payload_index_impl.hpp"

namespace qdrantd::index {

namespace {

std::uint64_t count_selected(const SlotList& slots, const SlotSelection& selection) {
    if (selection.among) return slots.count_in(*selection.among);
    return slots.count_below(selection.end) - slots.count_in(selection.deferred);
}

/// Assigns each slot the ordinal of its first value, in the order in which values are visited.
class ValueOrdinals {
  public:
    explicit ValueOrdinals(Slot end) : of_slot_(end, kNone) {}

    bool operator()(const FieldValue& /*value*/, const SlotList& slots) {
        slots_.clear();
        slots.append_to(slots_);
        for (const auto slot : slots_) {
            if (slot < of_slot_.size() && of_slot_[slot] == kNone) of_slot_[slot] = next_;
        }
        ++next_;
        return true;
    }
    [[nodiscard]] std::uint32_t operator[](Slot slot) const { return of_slot_[slot]; }

  private:
    static constexpr std::uint32_t kNone = UINT32_MAX;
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

/// Returns the index on `path` if it is a text index with scoring.
Result<const PathIndex*> scoring_index(const PathIndexes& indexes, const model::JsonPath& path) {
    const auto* index = queryable_index(indexes, path);
    if (index && index->values->text() && index->values->text()->features().scores) return index;
    auto text = fmt::format("Validation failed: BM25 requires a text index on field {}, which ",
                            path.to_string());
    if (!index) {
        text += indexes.contains(path) ? "is still being built" : "has none";
        return Error{ErrorCode::kBadInput, std::move(text)};
    }
    if (index->values->text()) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("Validation failed: The text index on `{}` does not score: set "
                                 "`scoring` on it to query it",
                                 path.to_string())};
    }
    std::string type(model::field_type_name(index->schema.type));
    type.front() = static_cast<char>(type.front() - 'a' + 'A');
    return Error{ErrorCode::kBadInput, fmt::format("{}is indexed as {}", text, type)};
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
        query_.search.above = request.above.value_or(0);
        query_.search.should_continue = request.should_continue;
        query_.search.is_eligible = [this](Document document) {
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
    const auto* index = queryable_index(impl_->paths, path);
    if (!index || !has_facets(index->schema)) return false;
    return index->values->each_value([&](const FieldValue& value, const SlotList& slots) {
        if (!index->rows) return visit(value, count_selected(slots, counted));
        return visit(value,
                     count_selected(SlotList(index->rows->slots_of(slots.to_bitmap())), counted));
    });
}

bool PayloadIndex::values_in_order(
    const model::JsonPath& path, const ValueOrder& order,
    const std::function<bool(const FieldValue&, std::span<const Slot>)>& visit) const {
    const auto lock = impl_->read();
    const auto* index = queryable_index(impl_->paths, path);
    if (!index || !has_order(index->schema)) return false;
    std::vector<Slot> slots;
    return index->values->each_in_order(order, [&](const FieldValue& value, const SlotList& list) {
        slots.clear();
        list.append_to(slots);
        if (index->rows) {
            for (auto& row : slots)
                row = index->rows->slot_of(row);
            std::sort(slots.begin(), slots.end());
            slots.erase(std::unique(slots.begin(), slots.end()), slots.end());
        }
        return visit(value, slots);
    });
}

std::vector<Slot> PayloadIndex::storage_order(Slot end) const {
    auto lock = impl_->read();
    ValueOrdinals tenants(end);
    ValueOrdinals principals(end);
    bool has_layout = false;
    for (const auto& [path, index] : impl_->paths) {
        if (!index.is_queryable() || index.rows) continue;
        if (index.schema.is_tenant.value_or(false))
            has_layout = index.values->each_value(std::ref(tenants)) || has_layout;
        if (index.schema.is_principal.value_or(false))
            has_layout = index.values->each_in_order({}, std::ref(principals)) || has_layout;
    }
    if (!has_layout) return {};
    lock.unlock();  // Sorting takes long enough to stall the writer.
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
    QD_ASSIGN(const auto* index, scoring_index(impl_->paths, path));
    if (request.limit == 0) return std::vector<TextHit>();
    return TextSearch(*index, impl_->universe, request).run(*index->values->text());
}

Result<model::TermStatistics> PayloadIndex::text_statistics(
    const model::JsonPath& path, const TextSearchRequest& request) const {
    const auto lock = impl_->read();
    QD_ASSIGN(const auto* index, scoring_index(impl_->paths, path));
    return TextSearch(*index, impl_->universe, request).statistics(*index->values->text());
}

std::shared_ptr<const model::IndexedFields> PayloadIndex::indexed_fields() const {
    const auto lock = impl_->read();
    return impl_->indexed_fields;
}

}  // namespace qdrantd::index
