// SPDX-License-Identifier: Apache-2.0
#include "index/ivf/run.hpp"

#include <algorithm>

#include <qdrantd/base/bytes.hpp>

namespace qdrantd::index::ivf {
namespace {

/// The size of a full extent, which bounds the read buffer even if one list holds every vector.
std::size_t full_extent_bytes(const Centroids& centroids) {
    constexpr std::size_t kExtentBytesMax = std::size_t{256} << 10;
    return kExtentBytesMax / centroids.codec.entry_bytes() * centroids.codec.entry_bytes();
}

}  // namespace

Result<std::shared_ptr<const Run>> Run::load(const Centroids& centroids,
                                             std::shared_ptr<ExtentFile> file,
                                             std::string_view metadata) {
    ByteReader in(metadata);
    if (in.u64() != centroids.id)
        return file->error(ErrorCode::kFormat, "belongs to other centroids");
    Run run;
    run.extent_bytes_ = full_extent_bytes(centroids);
    run.begin_ = in.u32();
    run.end_ = in.u32();
    run.offsets_.resize(centroids.lists.size() + 1);
    const std::size_t entry_bytes = centroids.codec.entry_bytes();
    for (std::size_t list = 0; list < centroids.lists.size(); ++list) {
        const std::uint64_t bytes = std::uint64_t{in.u32()} * entry_bytes;
        const std::uint64_t extents = (bytes + run.extent_bytes_ - 1) / run.extent_bytes_;
        run.offsets_[list + 1] = run.offsets_[list] + bytes + extents * kExtentOverhead;
    }
    if (!in.ok() || !in.at_end() || run.begin_ >= run.end_ || run.bytes() > file->listed().bytes)
        return file->error(ErrorCode::kFormat, "has malformed list sizes");
    run.file_ = std::move(file);
    return std::make_shared<const Run>(std::move(run));
}

Result<std::string_view> Run::read(std::size_t list, std::uint64_t& position,
                                   std::string& buffer) const {
    const std::size_t size = std::min(extent_bytes_, list_bytes(list) - position - kExtentOverhead);
    const std::uint64_t offset = offsets_[list] + position;
    position += size + kExtentOverhead;
    return file_->read(offset, size, buffer);
}

RunWriter::RunWriter(ExtentWriter writer, const Centroids& centroids)
    : writer_(std::move(writer)), centroids_(centroids) {
    run_.extent_bytes_ = full_extent_bytes(centroids);
    run_.offsets_.reserve(centroids.lists.size() + 1);
    run_.offsets_.push_back(0);
}

Result<RunWriter> RunWriter::create(FileNames& names, const Centroids& centroids) {
    QD_ASSIGN(auto writer, ExtentWriter::create(names, FileKind::kRun));
    return RunWriter(std::move(writer), centroids);
}

Status RunWriter::add(const char* entry) {
    extent_.append(entry, centroids_.codec.entry_bytes());
    return extent_.size() == run_.extent_bytes_ ? write_extent() : Status();
}

Status RunWriter::write_extent() {
    QD_TRY(writer_.append(extent_));
    extent_.clear();
    return {};
}

Status RunWriter::finish_list() {
    if (!extent_.empty()) QD_TRY(write_extent());
    run_.offsets_.push_back(writer_.offset());
    return {};
}

Result<std::shared_ptr<const Run>> RunWriter::finish(Slot begin, Slot end) {
    std::string metadata;
    ByteWriter out(metadata);
    out.u64(centroids_.id);
    out.u32(run_.begin_ = begin);
    out.u32(run_.end_ = end);
    const std::size_t stride = run_.extent_bytes_ + kExtentOverhead;
    for (std::size_t list = 0; list < centroids_.lists.size(); ++list) {
        const std::uint64_t bytes = run_.list_bytes(list);
        const std::uint64_t overhead = (bytes + stride - 1) / stride * kExtentOverhead;
        out.u32(static_cast<std::uint32_t>((bytes - overhead) / centroids_.codec.entry_bytes()));
    }
    QD_ASSIGN(run_.file_, writer_.finish(metadata));
    return std::make_shared<const Run>(std::move(run_));
}

// The arrays stay uninitialized, so that their unused part is not resident.
EntryBuffer::EntryBuffer(const Centroids& centroids, std::size_t capacity, Slot begin)
    : entry_bytes_(centroids.codec.entry_bytes()),
      capacity_(capacity),
      begin_(begin),
      end_(begin),
      heads_(centroids.lists.size()),
      previous_(std::make_unique_for_overwrite<std::uint32_t[]>(capacity)),
      entries_(std::make_unique_for_overwrite<char[]>(capacity * entry_bytes_)) {}

std::size_t EntryBuffer::ram_bytes() const {
    return capacity_ * entry_bytes_ + (capacity_ + heads_.size()) * sizeof(std::uint32_t);
}

void EntryBuffer::add(std::uint32_t list, const char* entry) {
    std::memcpy(entries_.get() + size_ * entry_bytes_, entry, entry_bytes_);
    previous_[size_] = heads_[list].load(std::memory_order_relaxed);
    heads_[list].store(++size_, std::memory_order_release);
}

}  // namespace qdrantd::index::ivf
