// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/dense_column.hpp"

#include <algorithm>
#include <atomic>
#include <future>
#include <string_view>
#include <unordered_map>
#include <utility>

#include <qdrantd/base/assert.hpp>

#include "segment/persist/block_file.hpp"

namespace qdrantd::segment {
namespace {

/// Opening a segment verifies only this many bytes of the newest files, which are the ones that a
/// power loss can affect. Two checkpoints rarely write more.
constexpr std::uint64_t kVerifiedOnOpenBytes = std::uint64_t{64} << 20;

}  // namespace

DenseColumn::DenseColumn(const ColumnOptions& options, const model::VectorParams& params,
                         const GraphManager::Tuning& tuning)
    : VectorColumn(options, Kind::kDense, &params),
      storage_({params.size, params.distance, manifest_entry().datatype},
               std::make_unique<ChunkFiles>(options.directory,
                                            "vec-" + std::to_string(options.number) + "-",
                                            stays_on_disk(params))),
      files_(static_cast<ChunkFiles&>(storage_.source())),
      vectors_per_chunk_(vec::VectorStorage::vectors_per_chunk(storage_.codec())),
      graphs_({options.number, options.directory, files_.on_disk()}, storage_, tuning),
      disk_index_(options, storage_, tuning.disk_index) {}

bool DenseColumn::fits(const model::VectorValue& value) const {
    const auto* dense = std::get_if<model::DenseVector>(&value);
    return dense != nullptr && dense->size() == dimension();
}

model::VectorValue DenseColumn::value(Slot slot) const {
    model::DenseVector vector(dimension());
    storage_.codec().decode(storage_.encoded(slot), vector.data());
    return vector;
}

Status DenseColumn::reserve(Slot first, Slot last) {
    for (auto chunk = first / vectors_per_chunk_; chunk <= last / vectors_per_chunk_; ++chunk)
        QD_TRY(storage_.reserve(static_cast<Slot>(chunk * vectors_per_chunk_)));
    reserve_presence(last);
    return {};
}

Status DenseColumn::put(Slot slot, const model::VectorValue* value) {
    set_present(slot, value != nullptr);
    if (value == nullptr) return {};
    const auto& vector = std::get<model::DenseVector>(*value);
    QD_ASSERT(vector.size() == dimension());
    storage_.write(slot, vector.data());
    return {};
}

std::span<std::byte> DenseColumn::chunk_bytes(std::size_t chunk, Slot slots) {
    const auto first = chunk * vectors_per_chunk_;
    const auto rows = std::min<std::size_t>(vectors_per_chunk_, slots - first);
    auto* begin = const_cast<std::byte*>(storage_.encoded(static_cast<Slot>(first)));
    return {begin, rows * storage_.codec().encoded_bytes()};
}

Result<std::vector<const SegmentManifest::File*>> DenseColumn::load_chunks(
    const SegmentManifest& manifest) {
    std::unordered_map<std::string_view, const SegmentManifest::File*> files;
    for (const auto& file : manifest.files)
        files.emplace(file.name, &file);
    std::vector<const SegmentManifest::File*> mapped;
    for (auto chunk = first_chunk(); chunk_has_vectors(chunk, manifest.slots); ++chunk) {
        const auto name = files_.prefix() + std::to_string(chunk);
        const auto found = files.find(name);
        const auto first = static_cast<Slot>(chunk * vectors_per_chunk_);
        const auto rows = std::min<std::size_t>(vectors_per_chunk_, manifest.slots - first);
        if (found == files.end() || found->second->bytes != rows * storage_.codec().encoded_bytes())
            return Error{ErrorCode::kChecksum, "the manifest does not cover " + name};
        const auto& file = *found->second;
        // Check before mapping, because mapping extends the file to its full length.
        QD_TRY(check_length(files_.directory(), file));
        std::span<const std::byte> saved_vectors;
        if (rows == vectors_per_chunk_) saved_vectors = files_.preload(file, first);
        if (!saved_vectors.empty()) storage_.set_chunk(first, saved_vectors);
        QD_TRY(reserve(first, static_cast<Slot>(first + rows - 1)));
        if (files_.on_disk() || !saved_vectors.empty()) {
            mapped.push_back(&file);
        } else {
            QD_TRY(read_verified(files_.directory(), file, chunk_bytes(chunk, manifest.slots)));
        }
        chunk_files_.push_back(file);
    }
    return mapped;
}

Status DenseColumn::load(const SegmentManifest& manifest) {
    QD_ASSIGN(const auto* saved, begin_load(manifest));
    if (saved == nullptr) return {};
    QD_ASSIGN(const auto mapped, load_chunks(manifest));
    auto deferred_count = mapped.size();
    for (std::uint64_t bytes = 0; deferred_count > 0; --deferred_count) {
        bytes += mapped[deferred_count - 1]->bytes;
        if (bytes > kVerifiedOnOpenBytes) break;
    }
    for (std::size_t i = 0; i < deferred_count; ++i)
        unverified_.push_back(*mapped[i]);
    is_verified_ = unverified_.empty();
    std::atomic<std::size_t> next{deferred_count};
    const auto verify = [&, this]() -> Status {
        // Verify with read() rather than through the mapping, which reports I/O errors.
        for (auto i = next++; i < mapped.size(); i = next++)
            QD_TRY(verify_file(files_.directory(), *mapped[i]));
        return {};
    };
    // Verify in parallel with loading the graph. This thread joins in afterwards, and does all the
    // work if no thread could be started.
    auto background_result = std::async(std::launch::async | std::launch::deferred, verify);
    graphs_.load(manifest, *saved, manifest.slots);
    const auto tuning = graphs_.tuning();
    disk_index_.load(manifest, !saved->graph_file.empty() && saved->m == tuning.m &&
                                   saved->ef_construct == tuning.ef_construct);
    auto own_result = verify();
    auto verified = background_result.get();
    if (!own_result.ok()) return own_result;
    return verified;
}

bool DenseColumn::offloads_to_disk() const {
    if (disk_index_.is_active()) return !files_.on_disk();
    if (files_.on_disk()) return false;
    return graphs_.tuning().quantization || graphs_.uses_quantization();
}

Result<bool> DenseColumn::load_some() {
    const auto* chunk = offloads_to_disk() ? nullptr : files_.next_preloaded();
    if (chunk == nullptr) return verify_some();
    if (loading_.empty()) {
        QD_ASSIGN(loading_, storage_.new_chunk(chunk->first));
    }
    QD_TRY(read_verified(files_.directory(), chunk->file, loading_));
    storage_.set_chunk(chunk->first, std::exchange(loading_, {}));
    if (!unverified_.empty() && unverified_.front().name == chunk->file.name) count_verified();
    files_.release_preloaded();
    return true;
}

Result<bool> DenseColumn::verify_some() {
    if (unverified_.empty()) return false;
    QD_TRY(verify_file(files_.directory(), unverified_.front()));
    count_verified();
    return true;
}

void DenseColumn::count_verified() {
    unverified_.pop_front();
    is_verified_ = unverified_.empty();
}

Status DenseColumn::save_graph(bool always) {
    QD_TRY(graphs_.save(always, is_verified()));
    // The disk index holds codes of the vectors, and those of unverified vectors may be wrong.
    return is_verified() ? disk_index_.save(always) : Status();
}

Status DenseColumn::save_vectors(Slot slots, SegmentManifest& manifest) {
    const bool offloads_to_disk = this->offloads_to_disk();
    for (auto chunk = first_chunk(); chunk_has_vectors(chunk, slots); ++chunk) {
        const auto file_index = chunk - first_chunk();
        if (file_index == chunk_files_.size()) chunk_files_.emplace_back();
        auto& file = chunk_files_[file_index];
        const auto content = chunk_bytes(chunk, slots);
        QD_TRY(files_.save(chunk, content, file));
        const auto first = static_cast<Slot>(chunk * vectors_per_chunk_);
        if (offloads_to_disk && content.size() == storage_.chunk_bytes() &&
            !files_.is_preloaded(first, content.data()))
            files_.offload(chunk, file, content);
        manifest.files.push_back(file);
    }
    graphs_.list(manifest.vectors.emplace_back(manifest_entry()), manifest);
    disk_index_.list(manifest);
    return {};
}

void DenseColumn::configure(const model::CollectionConfig& config) {
    const auto tuning = GraphManager::Tuning::of(config, configured_name());
    const auto old = graphs_.tuning();
    graphs_.set_tuning(tuning);
    if (tuning.quantization != old.quantization) calibration_.expire();
    disk_index_.configure(tuning.disk_index,
                          tuning.m != old.m || tuning.ef_construct != old.ef_construct);
    // An empty graph may hold the memory of a bulk build, which will not be finished.
    if (disk_index_.is_active() && graph_end() == 0) graphs_.clear();
}

void DenseColumn::inherit_index_type(const VectorColumn& source) {
    if (const auto* dense = dynamic_cast<const DenseColumn*>(&source))
        disk_index_.inherit_choice(dense->disk_index_);
}

Slot DenseColumn::graph_end() const {
    const auto graph = graphs_.serving();
    return graph == nullptr ? 0 : graph->indexed_end();
}

bool DenseColumn::has_superseded_index() const {
    if (!disk_index_.exists()) return false;
    const Slot in_graph = graph_end();
    if (disk_index_.is_active()) return in_graph > 0 && disk_index_.indexed_end() >= in_graph;
    return graphs_.tuning().m == 0 || !needs_index() || in_graph >= disk_index_.indexed_end();
}

void DenseColumn::drop_superseded_index() {
    if (!has_superseded_index()) return;
    if (disk_index_.is_active()) graphs_.clear();
    disk_index_.drop_if_inactive();
}

std::uint64_t DenseColumn::indexed() const {
    return std::max<std::uint64_t>({graphs_.indexed_count(), disk_index_.stats().vectors,
                                    std::min(tenants_.indexed_count(), live())});
}

std::size_t DenseColumn::index_pending(std::size_t limit, Slot end,
                                       const std::function<bool(Slot)>& reachable) {
    const auto wanted = [&](Slot slot) { return has(slot) && reachable(slot); };
    std::size_t done = 0;
    if (!disk_index_.is_active()) {
        done = graphs_.index_pending(limit, end, wanted, needs_index());
    } else if (needs_index()) {
        done = disk_index_.index_pending(limit, end, wanted);
    }
    drop_superseded_index();
    return done;
}

std::size_t DenseColumn::pending(Slot end) const {
    const std::size_t to_drop = has_superseded_index() ? 1 : 0;
    if (!disk_index_.is_active()) return to_drop + graphs_.pending(end, needs_index());
    return to_drop + (needs_index() ? disk_index_.pending(end) : 0);
}

Slot DenseColumn::indexed_until() const {
    const auto graph = graphs_.serving();
    const auto tuning = graphs_.tuning();
    if (graph == nullptr || !tuning.defers(vector_bytes())) return kNoSlot;
    return tuning.indexed_until(std::max(graph->indexed_end(), disk_index_.indexed_end()),
                                dimension() * sizeof(float));
}

std::size_t DenseColumn::bytes() const {
    // File-backed pages can be evicted at any time, so they do not count.
    const auto in_files = files_.mapped_bytes();
    const auto rows =
        files_.on_disk() ? 0 : storage_.bytes() - std::min(storage_.bytes(), in_files);
    return rows + graphs_.bytes() + disk_index_.stats().ram_bytes + tenants_.bytes();
}

model::VectorMemory DenseColumn::memory(Slot end) const {
    model::VectorMemory usage;
    if (!files_.on_disk()) {
        // Only the used part of the last chunk is resident.
        const auto first = static_cast<Slot>(first_chunk() * vectors_per_chunk_);
        const auto rows =
            std::min<std::uint64_t>(storage_.bytes(), std::uint64_t{std::max(end, first) - first} *
                                                          storage_.codec().encoded_bytes());
        const std::uint64_t in_files = files_.mapped_bytes();
        usage.storage.ram_bytes = rows - std::min(rows, in_files);
        // Offloaded vectors need not be cached, because searches read the quantized ones.
        usage.storage.expected_cache_bytes = offloads_to_disk() ? 0 : std::min(rows, in_files);
    }
    graphs_.add_memory(usage);
    tenants_.add_memory(usage);
    usage.index.ram_bytes += disk_index_.stats().ram_bytes;
    usage.has_disk_index = disk_index_.exists();
    return usage;
}

}  // namespace qdrantd::segment
