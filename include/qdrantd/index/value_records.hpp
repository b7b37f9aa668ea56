// SPDX-License-Identifier: Apache-2.0
// Encodes the values that payloads have at indexed paths, so that PayloadIndex::load_record() can
// fill an index without reading the payloads. A record holds the values of one path as of one
// mutation. It does not depend on the type or the options of the index, apart from `nested`.
// docs/formats/segment.md describes the format.
// Thread safety: none.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <qdrantd/index/payload_index.hpp>

namespace qdrantd::index {

class ValueRecordWriter {
  public:
    /// Appends records for `fields` to `out`, and borrows both. `seq` is the mutation as of which
    /// the payloads are read.
    ValueRecordWriter(const SlotsByField& fields, OpSeq seq, std::string& out);
    ~ValueRecordWriter();

    /// Adds the payload to the fields that list its slot, and returns their number. REQUIRES: the
    /// slots ascend.
    std::size_t add(Slot slot, std::string_view payload_json);
    /// Appends the records that are not full yet.
    void finish();

  private:
    struct State;
    std::unique_ptr<State> state_;
};

/// Removes the first record from `bytes` and returns it, or nullopt if it is incomplete.
std::optional<std::string_view> take_value_record(std::string_view& bytes);

}  // namespace qdrantd::index
