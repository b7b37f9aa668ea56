// SPDX-License-Identifier: Apache-2.0
// Wires the components of a segment together and passes each call to the one that serves it.
// Lock order: Checkpointer, VectorColumns::lock_changes(), IndexedPayloads, PointTable, then the
// locks inside the payload index and the id tracker.
#include <qdrantd/segment/segment.hpp>

#include <algorithm>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/memory/mapping_guard.hpp>
#include <qdrantd/segment/live_points.hpp>
#include <qdrantd/storage/file.hpp>

#include "segment/persist/checkpointer.hpp"
#include "segment/persist/segment_loader.hpp"
#include "segment/query/reads.hpp"
#include "segment/search/search_optimizer.hpp"
#include "segment/segment_stats.hpp"

namespace qdrantd::segment {

struct Segment::Components {
    explicit Components(SegmentOptions segment_options) : options(std::move(segment_options)) {}

    [[nodiscard]] ReadContext read(ReadContext::Options how) const {
        return {points, vectors, payloads, std::move(how)};
    }
    /// Includes staged changes.
    [[nodiscard]] Result<Slot> existing_slot(const model::PointId& id) const {
        if (const auto slot = writer.slot_of(id); slot != kNoSlot) return slot;
        return Error{ErrorCode::kNotFound, "No point with id " + id.to_string() + " found"};
    }

    const SegmentOptions options;  // holds the configuration as of opening
    VectorColumns vectors{options.directory, options.config};
    PointTable points{vectors};
    IndexedPayloads payloads{options, points};
    SegmentWriter writer{options.number, points, vectors, payloads};
    Checkpointer checkpointer{options, points, vectors, payloads};
    TenantSurvey tenants{options, points, vectors, payloads};
    SearchOptimizer optimizer{points, vectors, tenants};
    /// Exists until finish_replay().
    std::optional<SegmentLoader> loader{std::in_place, options, points, vectors, payloads};
};

Segment::Segment(SegmentOptions options)
    : components_(std::make_unique<Components>(std::move(options))) {}
Segment::~Segment() = default;
const VectorColumns& Segment::vector_columns() const { return components_->vectors; }

Result<std::unique_ptr<Segment>> Segment::open(SegmentOptions options,
                                               const SegmentManifest& manifest) {
    if (manifest.number != options.number)
        return Error{ErrorCode::kFormat, "the manifest belongs to another segment"};
    QD_TRY(storage::create_directories_durably(options.directory));
    std::unique_ptr<Segment> segment(new Segment(std::move(options)));
    QD_ASSIGN(auto points_file, segment->components_->loader->load(manifest));
    segment->components_->checkpointer.set_points_file(std::move(points_file));
    segment->release_files(manifest);
    return segment;
}

Status Segment::replay(OpSeq seq, const Mutation& mutation) {
    QD_ASSERT(components_->loader.has_value());
    return components_->loader->replay(seq, mutation);
}

Status Segment::finish_replay(OpSeq applied) {
    QD_ASSERT(components_->loader.has_value());
    QD_TRY(components_->loader->finish(applied));
    components_->loader.reset();
    components_->writer.discard();  // moves the writer to the restored state
    return {};
}

// --- writer ---

Status Segment::stage(OpSeq seq, const Mutation& mutation, storage::WriteBatch& batch) {
    QD_ASSERT(!components_->loader.has_value());
    return components_->writer.stage(seq, mutation, batch);
}

void Segment::publish(OpSeq applied) { components_->writer.publish(applied); }
void Segment::discard() { components_->writer.discard(); }
bool Segment::exists(const model::PointId& id) const {
    return components_->writer.slot_of(id) != kNoSlot;
}

std::optional<OpSeq> Segment::last_write_seq(const model::PointId& id) const {
    const auto slot = components_->writer.slot_of(id);
    if (slot == kNoSlot) return std::nullopt;
    return OpSeq(components_->points.columns().version.load(slot));
}

Result<model::Payload> Segment::payload_of(const model::PointId& id) const {
    QD_ASSIGN(const auto slot, components_->existing_slot(id));
    QD_ASSIGN(auto json, components_->writer.payload_at(slot));
    return model::Payload::trusted(std::move(json));
}

Result<std::size_t> Segment::payload_bytes(const model::PointId& id) const {
    QD_ASSIGN(const auto payload, payload_of(id));
    return payload.json().size();
}

Result<model::NamedVectors> Segment::vectors_of(const model::PointId& id) const {
    QD_ASSIGN(const auto slot, components_->existing_slot(id));
    auto vectors = components_->vectors.snapshot()->stored_vectors_at(slot);
    // These vectors go into the log and to other replicas, so they must not come from a bad page.
    QD_TRY(mapping_status());
    return vectors;
}

Result<bool> Segment::matches(const model::PointId& id, const model::Filter& filter) const {
    QD_ASSIGN(const auto slot, components_->existing_slot(id));
    QD_TRY(payload_index_load().finish_for(filter));
    auto read = components_->read({.operation = "Filter", .include_deferred = true});
    std::vector<Slot> slots{slot};
    // Reading one payload is faster than combining the indexes.
    QD_TRY(PointFilter(read, &filter, PointFilter::Indexes::kIgnore).keep_matching(slots));
    return !slots.empty();
}

struct MatchingPoints::State {
    const SlotColumns& columns;
    Roaring slots;
    std::optional<Roaring::const_iterator> at;
};

MatchingPoints::MatchingPoints(std::unique_ptr<State> state) : state_(std::move(state)) {
    state_->at.emplace(state_->slots.begin());
}
MatchingPoints::MatchingPoints(MatchingPoints&&) noexcept = default;
MatchingPoints::~MatchingPoints() = default;

std::uint64_t MatchingPoints::count() const { return state_->slots.cardinality(); }

std::optional<model::PointId> MatchingPoints::next() {
    auto& at = *state_->at;
    if (at == state_->slots.end()) return std::nullopt;
    // A slot keeps its id even after it has been tombstoned.
    const auto slot = Slot(*at);
    ++at;
    return state_->columns.id[slot];
}

Result<MatchingPoints> Segment::matching(const model::Filter& filter) const {
    QD_TRY(payload_index_load().finish_for(filter));
    auto read = components_->read({.operation = "Filter", .include_deferred = true});
    auto state =
        std::make_unique<MatchingPoints::State>(MatchingPoints::State{read.columns(), {}, {}});
    QD_TRY(PointFilter(read, &filter).each_match([&](Slot slot) { state->slots.add(slot); }));
    state->slots.runOptimize();
    return MatchingPoints(std::move(state));
}

Result<SegmentManifest> Segment::checkpoint(bool stopping, std::uint64_t logged) {
    return components_->checkpointer.checkpoint(stopping, logged);
}

std::optional<OpSeq> Segment::points_file_seq() const {
    return components_->checkpointer.points_file_seq();
}

void Segment::release_files(const SegmentManifest& durable) {
    components_->checkpointer.release_files(durable);
}

// --- readers ---

Result<std::vector<model::ScoredPoint>> Segment::query(const model::QueryRequest& request,
                                                       Deadline deadline,
                                                       ResponseReservation* reservation,
                                                       model::ReadReport* report) const {
    auto read = components_->read(
        {request.nearest ? "Search" : "Query", std::move(deadline), report, reservation});
    return run_query(read, request);
}

bool Segment::is_cheap(const model::QueryRequest& request) const {
    return request.nearest &&
           is_cheap_search(request, *components_->vectors.snapshot(),
                           components_->points.views().visible(), components_->payloads.index());
}

Result<model::TermStatistics> Segment::term_statistics(const model::QueryRequest& request,
                                                       Deadline deadline) const {
    auto read = components_->read({"Query", std::move(deadline)});
    return run_term_statistics(read, request);
}

Result<std::vector<model::Record>> Segment::retrieve(const model::RetrieveRequest& request,
                                                     ResponseReservation* reservation,
                                                     bool include_deferred,
                                                     model::ReadReport* report,
                                                     Deadline deadline) const {
    auto read =
        components_->read({"Retrieve", std::move(deadline), report, reservation, include_deferred});
    return run_retrieve(read, request);
}

Result<model::ScrollPage> Segment::scroll(const model::ScrollRequest& request, Deadline deadline,
                                          ResponseReservation* reservation, bool include_deferred,
                                          model::ReadReport* report) const {
    auto read =
        components_->read({"Scroll", std::move(deadline), report, reservation, include_deferred});
    return run_scroll(read, request);
}

Result<std::uint64_t> Segment::count(const model::CountRequest& request, Deadline deadline,
                                     bool include_deferred, model::ReadReport* report) const {
    auto read =
        components_->read({"Count", std::move(deadline), report, nullptr, include_deferred});
    return run_count(read, request);
}

Result<std::vector<model::FacetHit>> Segment::facet(const model::FacetRequest& request,
                                                    Deadline deadline,
                                                    ResponseReservation* reservation,
                                                    model::ReadReport* report) const {
    auto read = components_->read({"Facet", std::move(deadline), report, reservation});
    return run_facet(read, request);
}

Status Segment::mapping_status() const {
    return check_mapped_pages(components_->options.directory);
}
OpSeq Segment::visible_until() const { return components_->points.views().visible().seq; }
void Segment::make_all_visible() { components_->points.make_all_visible(); }

SegmentInfo Segment::info() const {
    auto info = collect_info(components_->points, *components_->vectors.snapshot(),
                             components_->payloads.index());
    info.pending_vectors += components_->optimizer.pending();
    return info;
}

model::MemoryReport Segment::memory() const {
    return collect_memory(components_->options, components_->points,
                          *components_->vectors.snapshot(), components_->payloads.index());
}

IndexingProgress Segment::indexing_progress() const {
    IndexingProgress state{components_->points.views().current().live, 0};
    for (const auto set = components_->vectors.snapshot(); const auto& column : set->all)
        state.indexed_vectors += column->indexed();
    return state;
}

double Segment::deleted_ratio() const {
    const auto latest = components_->points.views().current();
    if (latest.slots == 0) return 0;
    return 1.0 - static_cast<double>(latest.live) / static_cast<double>(latest.slots);
}

// --- background work ---

Result<bool> Segment::load_some() {
    for (const auto set = components_->vectors.snapshot(); const auto& column : set->all) {
        QD_ASSIGN(const bool loaded, column->load_some());
        if (loaded) return true;
    }
    return false;
}

bool Segment::is_verified() const {
    const auto set = components_->vectors.snapshot();
    return std::all_of(set->all.begin(), set->all.end(),
                       [](const auto& column) { return column->is_verified(); });
}

PayloadIndexLoad& Segment::payload_index_load() const { return components_->payloads.load(); }

std::size_t Segment::index_some(std::size_t limit) {
    auto& points = components_->points;
    const auto end = points.views().current().slots;
    // Slots that no view can see need not be indexed.
    const auto reachable = [&columns = points.columns(), oldest = points.views().oldest()](
                               Slot slot) { return columns.is_reachable(slot, oldest); };
    std::size_t pending = 0;
    for (const auto set = components_->vectors.snapshot(); const auto& column : set->all) {
        if (limit > 0) limit -= std::min(limit, column->index_pending(limit, end, reachable));
        pending += column->pending(points.views().current().slots);
    }
    // Take a new snapshot, because the configuration may have changed meanwhile.
    if (components_->vectors.snapshot()->defers_points) points.update_visibility();
    components_->optimizer.work(limit);
    return pending + components_->optimizer.pending();
}

Status Segment::set_config(const model::CollectionConfig& config) {
    QD_TRY(components_->writer.configure(config));
    components_->tenants.expire();
    return {};
}

void Segment::inherit_index_types(const Segment& source) {
    const auto inherited = source.components_->vectors.snapshot();
    for (const auto set = components_->vectors.snapshot(); const auto& column : set->all) {
        if (const auto* old = inherited->stored(column->name())) column->inherit_index_type(*old);
    }
}

Status Segment::create_field_index(const model::JsonPath& path, const model::FieldSchema& schema,
                                   const std::function<bool()>& cancelled) {
    auto created = components_->payloads.create_index(path, schema, cancelled);
    components_->tenants.set_index(path, created.ok() ? &schema : nullptr);
    return created;
}

void Segment::delete_field_index(const model::JsonPath& path) {
    components_->payloads.delete_index(path);
    components_->tenants.set_index(path, nullptr);
}

struct LivePoints::State {
    const SlotColumns& columns;
    const VectorColumns& vectors;
    const index::PayloadIndex& payload_index;
    const std::string& directory;
    ReadView view;
    PayloadCursor cursor;
};

LivePoints Segment::live_points() const {
    const auto& all = *components_;
    return LivePoints(std::make_unique<LivePoints::State>(LivePoints::State{
        all.points.columns(), all.vectors, all.payloads.index(), all.options.directory,
        all.points.views().take_latest(), all.payloads.storage().cursor()}));
}

LivePoints::LivePoints(std::unique_ptr<State> state) : state_(std::move(state)) {}
LivePoints::LivePoints(LivePoints&& other) noexcept = default;
LivePoints::~LivePoints() = default;

OpSeq LivePoints::seq() const { return state_->view.seq(); }

Status LivePoints::for_each_in_storage_order(const Sink& sink, std::vector<Slot>* positions) {
    return emit(state_->payload_index.storage_order(state_->view.slots()), sink, positions);
}

Status LivePoints::emit(const std::vector<Slot>& order, const Sink& sink,
                        std::vector<Slot>* positions) {
    auto& state = *state_;
    const auto vectors = state.vectors.snapshot();
    if (positions != nullptr) positions->assign(state.view.slots(), kNoSlot);
    for (Slot i = 0, emitted = 0; i < state.view.slots(); ++i) {
        const auto slot = order.empty() ? i : order[i];
        if (!state.view.is_visible(state.columns, slot)) continue;
        if (positions != nullptr) (*positions)[slot] = emitted++;
        QD_ASSIGN(const auto json, state.cursor.at(slot));
        // A later payload update may have raised the version, but the cursor sees the older
        // payload.
        const auto version = std::min(state.columns.version.load(slot), seq().value);
        QD_TRY(sink(OpSeq(version), {state.columns.id[slot], vectors->stored_vectors_at(slot),
                                     model::Payload::trusted(std::string(json))}));
    }
    return check_mapped_pages(state.directory);
}

}  // namespace qdrantd::segment
