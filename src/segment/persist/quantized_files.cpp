// SPDX-License-Identifier: Apache-2.0
#include "segment/persist/quantized_files.hpp"

#include <atomic>
#include <span>
#include <utility>

#include <qdrantd/base/checksum.hpp>
#include <qdrantd/base/log.hpp>

#include "segment/persist/block_file.hpp"

namespace qdrantd::segment {
namespace {

using index::QuantizedPages;

constexpr std::size_t kPagesPerFile = 32;
// This gives each page its own checksum in the manifest.
static_assert(QuantizedPages::kBytes == kBlockBytes);

}  // namespace

class QuantizedFiles::Saved final : public index::SavedQuantizedPages {
  public:
    Saved(std::string directory, std::vector<SegmentManifest::File> files)
        : directory_(std::move(directory)), files_(std::move(files)) {}

    [[nodiscard]] std::size_t count() const override { return files_.size() * kPagesPerFile; }
    [[nodiscard]] bool read(std::size_t number, std::span<std::byte> page) const override {
        const auto& file = files_[number / kPagesPerFile];
        const auto read = read_verified(directory_, file, page, number % kPagesPerFile);
        if (!read.ok() && !corrupt_.exchange(true)) {
            log_warn("engine", "quantized_vectors_discarded",
                     "file={}/{} reason=\"{}\"; the vectors will be quantized again", directory_,
                     file.name, describe(read.error()));
        }
        return read.ok();
    }
    [[nodiscard]] bool is_corrupt() const { return corrupt_.load(); }

  private:
    const std::string directory_;
    const std::vector<SegmentManifest::File> files_;
    mutable std::atomic<bool> corrupt_{false};
};

QuantizedFiles::QuantizedFiles(std::string directory, std::uint32_t number)
    : directory_(std::move(directory)), prefix_("codes-" + std::to_string(number) + "-") {}

std::shared_ptr<const index::SavedQuantizedPages> QuantizedFiles::load(
    const SegmentManifest& manifest) {
    for (const auto& file : manifest.files) {
        if (file.name.starts_with(prefix_) && file.bytes == kPagesPerFile * QuantizedPages::kBytes)
            files_.push_back(file);
    }
    if (!files_.empty()) loaded_ = std::make_shared<Saved>(directory_, files_);
    return loaded_;
}

Result<SegmentManifest::File> QuantizedFiles::write(const QuantizedPages& pages,
                                                    std::size_t first) {
    SegmentManifest::File file{unused_file_name(directory_, prefix_, last_number_), 0, {}};
    std::vector<std::byte> page(QuantizedPages::kBytes);
    for (std::size_t i = 0; i < kPagesPerFile; ++i) {
        pages.write(first + i, page);
        QD_TRY(append_blocks(directory_, file, page));
    }
    return file;
}

Status QuantizedFiles::save(const QuantizedPages& pages, Slot indexed_end) {
    if (loaded_ != nullptr && loaded_->is_corrupt()) files_.clear();
    loaded_.reset();
    const auto complete_files = pages.complete_pages(indexed_end) / kPagesPerFile;
    if (complete_files == 0) {
        files_.clear();
        return {};
    }
    if (!files_.empty()) {
        std::vector<std::byte> first(QuantizedPages::kBytes);
        pages.write(0, first);
        // A different first page means that the quantizer has changed.
        if (checksum64(first) != files_.front().checksums.front()) files_.clear();
    }
    while (files_.size() < complete_files) {
        QD_ASSIGN(auto file, write(pages, files_.size() * kPagesPerFile));
        files_.push_back(std::move(file));
    }
    return {};
}

void QuantizedFiles::list(SegmentManifest& manifest) const {
    manifest.files.insert(manifest.files.end(), files_.begin(), files_.end());
}

}  // namespace qdrantd::segment
