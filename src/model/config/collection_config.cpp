// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/model/config/collection_config.hpp>

namespace qdrantd::model {

namespace {

template <typename T, typename U>
void assign_if_set(T& target, const std::optional<U>& given) {
    // NOLINTNEXTLINE(bugprone-optional-value-conversion): not every target is an optional.
    if (given) target = *given;
}

}  // namespace

text::AnalyzerOptions TextIndexParams::analyzer() const {
    text::AnalyzerOptions options;
    assign_if_set(options.tokenizer, tokenizer);
    assign_if_set(options.lowercase, lowercase);
    assign_if_set(options.ascii_folding, ascii_folding);
    assign_if_set(options.stopwords, stopwords);
    assign_if_set(options.stemmer, stemmer);
    options.min_token_len = min_token_len;
    options.max_token_len = max_token_len;
    return options;
}

HnswConfig HnswConfigDiff::applied_to(HnswConfig base) const {
    assign_if_set(base.m, m);
    assign_if_set(base.ef_construct, ef_construct);
    assign_if_set(base.full_scan_threshold, full_scan_threshold);
    assign_if_set(base.max_indexing_threads, max_indexing_threads);
    assign_if_set(base.on_disk, on_disk);
    assign_if_set(base.memory, memory);
    assign_if_set(base.payload_m, payload_m);
    assign_if_set(base.inline_storage, inline_storage);
    return base;
}

void HnswConfigDiff::merge(const HnswConfigDiff& later) {
    assign_if_set(m, later.m);
    assign_if_set(ef_construct, later.ef_construct);
    assign_if_set(full_scan_threshold, later.full_scan_threshold);
    assign_if_set(max_indexing_threads, later.max_indexing_threads);
    assign_if_set(on_disk, later.on_disk);
    assign_if_set(memory, later.memory);
    assign_if_set(payload_m, later.payload_m);
    assign_if_set(inline_storage, later.inline_storage);
}

void OptimizersConfigDiff::apply_to(OptimizersConfig& config) const {
    assign_if_set(config.deleted_threshold, deleted_threshold);
    assign_if_set(config.vacuum_min_vector_number, vacuum_min_vector_number);
    assign_if_set(config.default_segment_number, default_segment_number);
    assign_if_set(config.max_segment_size, max_segment_size);
    assign_if_set(config.memmap_threshold, memmap_threshold);
    assign_if_set(config.indexing_threshold, indexing_threshold);
    assign_if_set(config.flush_interval_sec, flush_interval_sec);
    assign_if_set(config.max_optimization_threads, max_optimization_threads);
    assign_if_set(config.prevent_unoptimized, prevent_unoptimized);
}

}  // namespace qdrantd::model
