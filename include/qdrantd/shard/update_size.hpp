// SPDX-License-Identifier: Apache-2.0
// Estimates the memory that an update occupies, which is what the update queue limits.
#pragma once

#include <cstddef>

#include <qdrantd/model/point/update.hpp>
#include <qdrantd/model/report/read_report.hpp>

namespace qdrantd::shard {

/// Returns false for operations that only delete points, vectors or payloads.
bool adds_data(const model::UpdateOperation& operation);
std::size_t update_bytes(const model::UpdateOperation& operation);
/// These estimate the vectors alone.
std::size_t vectors_bytes(const model::NamedVectors& vectors);
std::size_t vector_bytes(const model::VectorValue& vector);
/// Returns the hardware usage to report for an update. `indexed` is whether the collection has
/// payload indexes.
model::HardwareUsage write_usage(const model::UpdateOperation& operation, bool indexed);

}  // namespace qdrantd::shard
