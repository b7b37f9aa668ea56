// SPDX-License-Identifier: Apache-2.0
#include "segment/columns/dense_column.hpp"

#include <algorithm>
#include <atomic>
#include <future>
#include <string_view>
#include <unordered_map>
#include <utility>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/model/config/vector_generations.hpp>

#include "segment/persist/block_file.hpp"

namespace qdrantd::segment {
namespace {

/// Opening a segment verifies only this many bytes of the newest files, which are the ones that a
/// power loss can affect. Two checkpoints rarely write more.
constexpr std::uint64_t kVerifiedOnOpenBytes = std::uint64_t{64} << 20;

std::string chunk_prefix(const DenseColumn::Options& options) {
    return options.directory + "/vec-" + std::to_string(options.number) + "-";
}

}  // namespace

DenseColumn::DenseColumn(const Options& options, const Tuning& tuning)
    : DenseColumn(options, tuning,
                  stays_on_disk(options.params)
                      ? std::make_unique<MappedChunks>(chunk_prefix(options))
                      : nullptr) {}

DenseColumn::DenseColumn(Options options, const Tuning& tuning,
                         std::unique_ptr<MappedChunks> mapped)
    : VectorColumn(options.name, options.number),
      options_(std::move(options)),
      mapped_(mapped.get()),
      storage_({options_.params.size, options_.params.distance,
                options_.params.datatype.value_or(model::Datatype::kFloat32)},
               mapped != nullptr ? std::unique_ptr<vec::ChunkSource>(std::move(mapped))
                                 : vec::make_anonymous_chunks()),
      vectors_per_chunk_(vec::VectorStorage::vectors_per_chunk(storage_.codec())),
      graphs_({options_.number, options_.directory, stays_on_disk(options_.params)}, storage_,
              tuning) {
    manifest_entry_.name = options_.name;
    manifest_entry_.dimension = options_.params.size;
    manifest_entry_.file_number = options_.number;
    manifest_entry_.first = options_.first;
    manifest_entry_.datatype = options_.params.datatype.value_or(model::Datatype::kFloat32);
    if (model::configured_name(options_.name) != options_.name)
        manifest_entry_.distance = distance();
}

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

std::string DenseColumn::chunk_name(std::size_t chunk) const {
    return "vec-" + std::to_string(options_.number) + "-" + std::to_string(chunk);
}

std::span<std::byte> DenseColumn::chunk_bytes(std::size_t chunk, Slot slots) {
    const auto first = chunk * vectors_per_chunk_;
    const auto rows = std::min<std::size_t>(vectors_per_chunk_, slots - first);
    auto* begin = const_cast<std::byte*>(storage_.encoded(static_cast<Slot>(first)));
    return {begin, rows * storage_.codec().encoded_bytes()};
}

Status DenseColumn::load(const SegmentManifest& manifest) {
    if (manifest.slots > 0) reserve_presence(manifest.slots - 1);
    const auto* saved = manifest.find_vector(name());
    if (saved == nullptr) return {};
    if (saved->kind != SegmentManifest::Kind::kDense || saved->dimension != dimension() ||
        saved->datatype != manifest_entry_.datatype) {
        return Error{
            ErrorCode::kFormat,
            "vector '" + name() + "' was stored with a different kind, dimension or datatype"};
    }
    std::unordered_map<std::string_view, const SegmentManifest::File*> files;
    for (const auto& file : manifest.files)
        files.emplace(file.name, &file);
    std::vector<const SegmentManifest::File*> mapped;
    for (auto chunk = first_chunk(); chunk_has_vectors(chunk, manifest.slots); ++chunk) {
        const auto name = chunk_name(chunk);
        const auto found = files.find(name);
        const auto first = static_cast<Slot>(chunk * vectors_per_chunk_);
        const auto rows = std::min<std::size_t>(vectors_per_chunk_, manifest.slots - first);
        if (found == files.end() || found->second->bytes != rows * storage_.codec().encoded_bytes())
            return Error{ErrorCode::kChecksum, "the manifest does not cover " + name};
        const auto& file = *found->second;
        // Check before mapping, because mapping extends the file to its full length.
        QD_TRY(check_length(options_.directory, file));
        std::span<const std::byte> saved_vectors;
        if (rows == vectors_per_chunk_ && mapped_ == nullptr) {
            saved_vectors = startup_chunks_.map(options_.directory, file, first);
            if (!saved_vectors.empty()) storage_.set_chunk(first, saved_vectors);
        }
        QD_TRY(reserve(first, static_cast<Slot>(first + rows - 1)));
        if (mapped_ != nullptr || !saved_vectors.empty()) {
            mapped.push_back(&file);
        } else {
            QD_TRY(read_verified(options_.directory + "/" + file.name, file,
                                 chunk_bytes(chunk, manifest.slots)));
        }
        chunk_files_.push_back(file);
    }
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
            QD_TRY(verify_file(options_.directory, *mapped[i]));
        return {};
    };
    // Verify in parallel with loading the graph. This thread joins in afterwards, and does all the
    // work if no thread could be started.
    auto background_result = std::async(std::launch::async | std::launch::deferred, verify);
    graphs_.load(manifest, *saved, manifest.slots);
    auto own_result = verify();
    auto verified = background_result.get();
    if (!own_result.ok()) return own_result;
    return verified;
}

bool DenseColumn::offloads_to_disk() const {
    if (mapped_ != nullptr) return false;
    if (tuning().quantization) return true;
    const auto graph = this->graph();
    return graph != nullptr && graph->index().uses_quantization();
}

Result<bool> DenseColumn::load_some() {
    const auto* chunk = offloads_to_disk() ? nullptr : startup_chunks_.next();
    if (chunk == nullptr) return verify_some();
    if (loading_.empty()) {
        QD_ASSIGN(loading_, storage_.new_chunk(chunk->first));
    }
    QD_TRY(read_verified(options_.directory + "/" + chunk->file.name, chunk->file, loading_));
    storage_.set_chunk(chunk->first, std::exchange(loading_, {}));
    if (!unverified_.empty() && unverified_.front().name == chunk->file.name) count_verified();
    startup_chunks_.done();
    return true;
}

Result<bool> DenseColumn::verify_some() {
    if (unverified_.empty()) return false;
    QD_TRY(verify_file(options_.directory, unverified_.front()));
    count_verified();
    return true;
}

void DenseColumn::count_verified() {
    unverified_.pop_front();
    is_verified_ = unverified_.empty();
}

Status DenseColumn::save_vectors(Slot slots, SegmentManifest& manifest) {
    const bool offloads_to_disk = this->offloads_to_disk();
    for (auto chunk = first_chunk(); chunk_has_vectors(chunk, slots); ++chunk) {
        const auto file_index = chunk - first_chunk();
        if (file_index == chunk_files_.size()) chunk_files_.push_back({chunk_name(chunk), 0, {}});
        auto& file = chunk_files_[file_index];
        const std::span<const std::byte> content = chunk_bytes(chunk, slots);
        if (content.size() > file.bytes) {
            if (mapped_ != nullptr) {
                QD_TRY(mapped_->sync(chunk, content, file.bytes));
            } else {
                QD_TRY(write_durably(options_.directory + "/" + file.name, file.bytes,
                                     content.subspan(file.bytes)));
            }
            extend_checksums(file, content);
        }
        const auto first = static_cast<Slot>(chunk * vectors_per_chunk_);
        if (offloads_to_disk && content.size() == storage_.chunk_bytes() &&
            !offloaded_.has(chunk) && !startup_chunks_.holds(first, content.data()))
            offloaded_.remap_to_file(chunk, options_.directory, file, chunk_bytes(chunk, slots));
        manifest.files.push_back(file);
    }
    graphs_.list(manifest_entry_, manifest);
    manifest.vectors.push_back(manifest_entry_);
    return {};
}

void DenseColumn::configure(const model::CollectionConfig& config) {
    graphs_.set_tuning(Tuning::of(config, std::string(model::configured_name(name()))));
}

std::size_t DenseColumn::index_pending(std::size_t limit, Slot end,
                                       const std::function<bool(Slot)>& reachable) {
    return graphs_.index_pending(
        limit, end, [&](Slot slot) { return has(slot) && reachable(slot); }, index_wanted());
}

Slot DenseColumn::indexed_until() const {
    const auto graph = this->graph();
    if (graph == nullptr || !tuning().defers(vector_bytes())) return kNoSlot;
    return tuning().indexed_until(graph->indexed_end(), dimension() * sizeof(float));
}

std::size_t DenseColumn::bytes() const {
    // File-backed pages can be evicted at any time, so they do not count.
    const auto in_files = offloaded_.bytes() + startup_chunks_.bytes();
    const auto rows =
        mapped_ != nullptr ? 0 : storage_.bytes() - std::min(storage_.bytes(), in_files);
    return rows + graphs_.bytes();
}

}  // namespace qdrantd::segment
