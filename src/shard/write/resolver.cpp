// SPDX-License-Identifier: Apache-2.0
#include "shard/write/resolver.hpp"

#include <span>
#include <unordered_map>
#include <unordered_set>

#include <qdrantd/model/config/vector_generations.hpp>
#include <qdrantd/shard/update_size.hpp>

#include "shard/write/prepared_vectors.hpp"

namespace qdrantd::shard {

namespace {

/// As in Qdrant, explicit ids are processed in chunks of this size, and an error ends the operation
/// after its chunk.
constexpr std::size_t kChunkIds = 32;

template <typename... Fs>
struct Overloaded : Fs... {
    using Fs::operator()...;
};
template <typename... Fs>
Overloaded(Fs...) -> Overloaded<Fs...>;

Error no_such_point(const model::PointId& id) {
    return {ErrorCode::kNotFound, fmt::format("No point with id {} found", id.to_string())};
}

/// Overlays the `sent` vectors on the `stored` ones, by name.
void overlay(model::NamedVectors& stored, model::NamedVectors sent) {
    for (auto& vector : sent) {
        const auto same = std::find_if(stored.begin(), stored.end(),
                                       [&](const auto& old) { return old.name == vector.name; });
        if (same != stored.end()) {
            same->value = std::move(vector.value);
        } else {
            stored.push_back(std::move(vector));
        }
    }
}

/// Iterates over the points of a selector. Explicit ids end with the first chunk in which one is
/// missing, unless missing ids are ignored.
class Selection {
  public:
    enum class Missing { kIgnored, kError };

    Selection(std::vector<model::PointId> ids, Missing missing)
        : ids_(std::move(ids)), missing_(missing) {}
    explicit Selection(std::unique_ptr<SelectedPoints> selected)
        : selected_(std::move(selected)), lookahead_(selected_->next()) {}

    static Result<Selection> of(model::PointSelector selector, const PointsState& state,
                                Missing missing) {
        if (auto* ids = std::get_if<std::vector<model::PointId>>(&selector)) {
            return Selection(std::move(*ids), missing);
        }
        QD_ASSIGN(auto selected, state.matching(std::get<model::Filter>(selector)));
        return Selection(std::move(selected));
    }

    /// Returns the next existing point, without advancing past it.
    std::optional<model::PointId> peek(const PointsState& state) {
        if (selected_) return lookahead_;
        for (; !finished(); ++at_) {
            if (state.exists(ids_[at_])) return ids_[at_];
            if (missing_ == Missing::kError && !client_error)
                client_error = no_such_point(ids_[at_]);
        }
        return std::nullopt;
    }
    void skip() {
        if (selected_) {
            lookahead_ = selected_->next();
        } else {
            ++at_;
        }
    }
    [[nodiscard]] bool finished() const {
        if (selected_) return !lookahead_;
        return at_ == ids_.size() || (client_error && at_ % kChunkIds == 0);
    }

    std::optional<Error> client_error;

  private:
    std::vector<model::PointId> ids_;
    std::size_t at_ = 0;
    Missing missing_ = Missing::kIgnored;
    std::unique_ptr<SelectedPoints> selected_;
    std::optional<model::PointId> lookahead_;
};

}  // namespace

/// The resolution of one kind of operation.
class Resolution::Steps {
  public:
    Steps(const model::CollectionParams& params, const PointsState& state,
          const MutationLimits& limits)
        : params_(params), state_(state), limits_(limits) {}
    virtual ~Steps() = default;
    virtual Result<std::optional<segment::Mutation>> next() = 0;
    [[nodiscard]] virtual bool finished() const = 0;
    virtual std::optional<Error>& client_error() { return client_error_; }

  protected:
    const model::CollectionParams& params_;
    const PointsState& state_;
    const MutationLimits limits_;
    std::optional<Error> client_error_;
};

namespace {

using MaybeMutation = std::optional<segment::Mutation>;

class UpsertSteps final : public Resolution::Steps {
  public:
    using Steps::Steps;

    Status start(model::UpsertPoints upsert) {
        points_ = std::move(upsert.points);
        if (!upsert.update_filter && upsert.mode == model::UpdateMode::kUpsert) return {};
        // Conditions see the stored points, not earlier points of the same request.
        skipped_.resize(points_.size());
        for (std::size_t i = 0; i < points_.size(); ++i) {
            QD_ASSIGN(const bool passes, passes_condition(upsert, points_[i].id));
            skipped_[i] = !passes;
        }
        return {};
    }

    Result<MaybeMutation> next() override {
        segment::PutPoints put;
        std::unordered_map<model::PointId, std::size_t> index_by_id;
        std::size_t bytes = 0;
        for (; !finished(); ++at_) {
            auto& point = points_[at_];
            const auto size =
                sizeof(point) + vectors_bytes(point.vectors) + point.payload.json().size();
            if (!put.points.empty() && bytes + size > limits_.bytes) break;
            if (auto prepared = prepare_vectors(params_, point.vectors); !prepared.ok()) {
                client_error_ = std::move(prepared).error();
                break;
            }
            if (!skipped_.empty() && skipped_[at_]) continue;
            bytes += size;
            const auto [at, is_new] = index_by_id.try_emplace(point.id, put.points.size());
            if (is_new) {
                put.points.push_back(std::move(point));
            } else {
                put.points[at->second] = std::move(point);
            }
        }
        if (put.points.empty()) return MaybeMutation();
        return MaybeMutation(std::move(put));
    }
    [[nodiscard]] bool finished() const override { return at_ == points_.size() || client_error_; }

  private:
    Result<bool> passes_condition(const model::UpsertPoints& upsert,
                                  const model::PointId& id) const {
        const bool exists = state_.exists(id);
        if (!exists) return upsert.mode != model::UpdateMode::kUpdateOnly;
        if (upsert.mode == model::UpdateMode::kInsertOnly) return false;
        if (!upsert.update_filter) return true;
        return state_.matches(id, *upsert.update_filter);
    }

    std::vector<model::Point> points_;
    std::vector<bool> skipped_;  // empty if there is no condition
    std::size_t at_ = 0;
};

class RemoveSteps final : public Resolution::Steps {
  public:
    RemoveSteps(const model::CollectionParams& params, const PointsState& state,
                const MutationLimits& limits, Selection selection)
        : Steps(params, state, limits), selection_(std::move(selection)) {}

    Result<MaybeMutation> next() override {
        segment::RemovePoints mutation;
        std::unordered_set<model::PointId> seen;
        while (mutation.ids.size() < limits_.removals) {
            const auto id = selection_.peek(state_);
            if (!id) break;
            selection_.skip();
            if (seen.insert(*id).second) mutation.ids.push_back(*id);
        }
        if (mutation.ids.empty()) return MaybeMutation();
        return MaybeMutation(std::move(mutation));
    }
    [[nodiscard]] bool finished() const override { return selection_.finished(); }
    std::optional<Error>& client_error() override { return selection_.client_error; }

  private:
    Selection selection_;
};

class PatchSteps final : public Resolution::Steps {
  public:
    PatchSteps(const model::CollectionParams& params, const PointsState& state,
               const MutationLimits& limits, Selection selection, segment::PatchPayload patch)
        : Steps(params, state, limits),
          selection_(std::move(selection)),
          patch_(std::move(patch)) {}

    Result<MaybeMutation> next() override {
        std::vector<model::PointId> ids;
        std::unordered_set<model::PointId> seen;
        std::size_t bytes = 0;
        while (ids.size() < limits_.points) {
            const auto id = selection_.peek(state_);
            if (!id) break;
            if (!seen.contains(*id)) {
                QD_ASSIGN(const auto old, state_.payload_bytes(*id));
                bytes += old + patch_.payload.json().size();
                if (!ids.empty() && bytes > limits_.bytes) break;
                seen.insert(*id);
                ids.push_back(*id);
            }
            selection_.skip();
        }
        if (ids.empty()) return MaybeMutation();
        auto mutation = patch_;
        mutation.ids = std::move(ids);
        return MaybeMutation(std::move(mutation));
    }
    [[nodiscard]] bool finished() const override { return selection_.finished(); }
    std::optional<Error>& client_error() override { return selection_.client_error; }

  private:
    Selection selection_;
    const segment::PatchPayload patch_;  // without ids
};

class PutVectorsSteps : public Resolution::Steps {
  public:
    using Steps::Steps;

  protected:
    /// The size includes the payload, because that is rewritten to the point's new slot.
    Result<std::size_t> size_of(const model::PointVectors& point) const {
        QD_ASSIGN(const auto payload, state_.payload_bytes(point.id));
        return sizeof(point) + vectors_bytes(point.vectors) + payload;
    }
    static MaybeMutation mutation_of(segment::PutVectors put) {
        if (put.points.empty()) return {};
        return MaybeMutation(std::move(put));
    }
};

class UpdateVectorsSteps final : public PutVectorsSteps {
  public:
    using PutVectorsSteps::PutVectorsSteps;

    Status start(model::UpdateVectors update) {
        points_ = std::move(update.points);
        if (!update.update_filter) return {};
        skipped_.resize(points_.size());
        for (std::size_t i = 0; i < points_.size(); ++i) {
            if (!state_.exists(points_[i].id)) continue;
            QD_ASSIGN(const bool passes, state_.matches(points_[i].id, *update.update_filter));
            skipped_[i] = !passes;
        }
        return {};
    }

    Result<MaybeMutation> next() override {
        segment::PutVectors put;
        std::unordered_map<model::PointId, std::size_t> index_by_id;
        std::size_t bytes = 0;
        for (; !finished() && put.points.size() < limits_.points && bytes < limits_.bytes; ++at_) {
            auto& sent = points_[at_];
            if (auto prepared = prepare_vectors(params_, sent.vectors); !prepared.ok()) {
                client_error_ = std::move(prepared).error();
                ended_ = true;
                break;
            }
            if (!state_.exists(sent.id)) {
                if (!client_error_) client_error_ = no_such_point(sent.id);
                continue;
            }
            if (!skipped_.empty() && skipped_[at_]) continue;
            const auto [at, is_new] = index_by_id.try_emplace(sent.id, put.points.size());
            if (is_new) {
                QD_ASSIGN(auto stored, state_.vectors_of(sent.id));
                put.points.push_back({sent.id, std::move(stored)});
                QD_ASSIGN(const auto size, size_of(put.points.back()));
                bytes += size;
            }
            overlay(put.points[at->second].vectors, std::move(sent.vectors));
        }
        return mutation_of(std::move(put));
    }
    [[nodiscard]] bool finished() const override {
        return ended_ || at_ == points_.size() || (client_error_ && at_ % kChunkIds == 0);
    }

  private:
    std::vector<model::PointVectors> points_;
    std::vector<bool> skipped_;  // empty if there is no condition
    std::size_t at_ = 0;
    bool ended_ = false;
};

class DeleteVectorsSteps final : public PutVectorsSteps {
  public:
    using PutVectorsSteps::PutVectorsSteps;

    Status start(model::DeleteVectors remove) {
        names_ = std::move(remove.names);
        for (const auto& name : names_) {
            if (params_.vectors.by_name.contains(name) || params_.sparse_vectors.contains(name))
                continue;
            client_error_ = no_such_vector(name);
            return {};
        }
        // The state uses stored names.
        for (auto& name : names_)
            name = model::stored_name(params_, name);
        if (remove.filter) {
            QD_ASSIGN(auto selected, state_.matching(*remove.filter));
            selections_.emplace_back(std::move(selected));
        }
        if (remove.ids) {
            selections_.emplace_back(std::move(*remove.ids), Selection::Missing::kError);
        }
        return {};
    }

    Result<MaybeMutation> next() override {
        segment::PutVectors put;
        std::unordered_set<model::PointId> seen;
        std::size_t bytes = 0;
        // Process the selections in turn. A point that appears again has none of these vectors
        // left.
        while (!finished() && put.points.size() < limits_.points && bytes < limits_.bytes) {
            auto& selection = selections_[selected_];
            const auto id = selection.peek(state_);
            if (!id) {
                ++selected_;
                continue;
            }
            selection.skip();
            if (seen.contains(*id)) continue;
            QD_ASSIGN(auto vectors, state_.vectors_of(*id));
            const auto erased = std::erase_if(vectors, [&](const model::NamedVector& vector) {
                return std::find(names_.begin(), names_.end(), vector.name) != names_.end();
            });
            if (erased == 0) continue;
            seen.insert(*id);
            put.points.push_back({*id, std::move(vectors)});
            QD_ASSIGN(const auto size, size_of(put.points.back()));
            bytes += size;
        }
        return mutation_of(std::move(put));
    }
    [[nodiscard]] bool finished() const override {
        for (auto i = selected_; i < selections_.size(); ++i) {
            if (!selections_[i].finished()) return false;
        }
        return true;
    }
    std::optional<Error>& client_error() override {
        const bool has_missing_id = !selections_.empty() && selections_.back().client_error;
        return has_missing_id ? selections_.back().client_error : client_error_;
    }

  private:
    std::vector<std::string> names_;
    std::vector<Selection> selections_;
    std::size_t selected_ = 0;
};

bool by_filter(const model::PointSelector& selector) {
    return std::holds_alternative<model::Filter>(selector);
}

/// Creates the Steps for each kind of operation.
struct StepsFactory {
    using Kind = segment::PatchPayload::Kind;
    using Started = Result<std::unique_ptr<Resolution::Steps>>;
    const model::CollectionParams& params;
    const PointsState& state;
    const MutationLimits& limits;

    template <typename S, typename Operation>
    [[nodiscard]] Started started(Operation operation) const {
        auto steps = std::make_unique<S>(params, state, limits);
        QD_TRY(steps->start(std::move(operation)));
        return std::unique_ptr<Resolution::Steps>(std::move(steps));
    }
    [[nodiscard]] Started patch(model::PointSelector selector, segment::PatchPayload patch) const {
        QD_ASSIGN(auto selection,
                  Selection::of(std::move(selector), state, Selection::Missing::kError));
        return std::unique_ptr<Resolution::Steps>(std::make_unique<PatchSteps>(
            params, state, limits, std::move(selection), std::move(patch)));
    }

    Started operator()(model::UpsertPoints& op) const {
        return started<UpsertSteps>(std::move(op));
    }
    Started operator()(model::UpdateVectors& op) const {
        return started<UpdateVectorsSteps>(std::move(op));
    }
    Started operator()(model::DeleteVectors& op) const {
        return started<DeleteVectorsSteps>(std::move(op));
    }
    Started operator()(model::DeletePoints& op) const {
        QD_ASSIGN(auto selection,
                  Selection::of(std::move(op.selector), state, Selection::Missing::kIgnored));
        return std::unique_ptr<Resolution::Steps>(
            std::make_unique<RemoveSteps>(params, state, limits, std::move(selection)));
    }
    Started operator()(model::SetPayload& op) const {
        segment::PatchPayload mutation{op.key ? Kind::kMergeAt : Kind::kMerge, {}, {}, {}};
        mutation.payload = std::move(op.payload);
        if (op.key) mutation.keys.push_back(std::move(*op.key));
        return patch(std::move(op.selector), std::move(mutation));
    }
    Started operator()(model::OverwritePayload& op) const {
        return patch(std::move(op.selector), {Kind::kOverwrite, {}, std::move(op.payload), {}});
    }
    Started operator()(model::DeletePayload& op) const {
        return patch(std::move(op.selector), {Kind::kRemoveKeys, {}, {}, std::move(op.keys)});
    }
    Started operator()(model::ClearPayload& op) const {
        return patch(std::move(op.selector), {Kind::kClear, {}, {}, {}});
    }
};

}  // namespace

Resolution::Resolution(std::unique_ptr<Steps> steps) : steps_(std::move(steps)) {}
Resolution::Resolution(Resolution&&) noexcept = default;
Resolution::~Resolution() = default;

Result<Resolution> Resolution::start(model::UpdateOperation operation,
                                     const model::CollectionParams& params,
                                     const PointsState& state, const MutationLimits& limits) {
    QD_ASSIGN(auto steps, std::visit(StepsFactory{params, state, limits}, operation));
    return Resolution(std::move(steps));
}

Result<std::optional<segment::Mutation>> Resolution::next() { return steps_->next(); }
bool Resolution::finished() const { return steps_->finished(); }
std::optional<Error>& Resolution::client_error() { return steps_->client_error(); }

bool needs_published_state(const model::UpdateOperation& operation) {
    return std::visit(
        Overloaded{
            [](const model::UpsertPoints& op) { return op.update_filter.has_value(); },
            [](const model::UpdateVectors& op) { return op.update_filter.has_value(); },
            [](const model::DeleteVectors& op) { return op.filter.has_value(); },
            [](const auto& op) { return by_filter(op.selector); },
        },
        operation);
}

}  // namespace qdrantd::shard
