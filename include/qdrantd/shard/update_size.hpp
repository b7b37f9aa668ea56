// SPDX-License-Identifier: Apache-2.0
// About how many bytes an update takes in memory; what the bound of the queue counts. Thread
// safety: free function.
#pragma once

#include <cstddef>

#include <qdrantd/model/report/read_report.hpp>
#include <qdrantd/model/point/update.hpp>

namespace qdrantd::shard {

std::size_t update_bytes(const model::UpdateOperation& operation);
/// The same of vectors alone.
std::size_t vectors_bytes(const model::NamedVectors& vectors);
std::size_t vector_bytes(const model::VectorValue& vector);
/// What writing it takes. `indexed`: the collection has payload indexes, which read what is
/// written.
model::HardwareUsage write_usage(const model::UpdateOperation& operation, bool indexed);

}  // namespace qdrantd::shard
