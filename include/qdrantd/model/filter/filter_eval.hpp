// SPDX-License-Identifier: Apache-2.0
// Evaluates a filter on a point without using indexes. This is the reference that every index must
// agree with.
// How to use: create one FilterEvaluator per filter and thread, then call matches() for each point.
// In a large payload, only the keys that the filter names are parsed. If those are large too,
// matches() waits for space in a process-wide memory budget.
// Thread safety: none, but an evaluator is cheap to create for each thread.
// Ownership: borrows the filter, which must outlive the evaluator.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/model/filter/filter.hpp>
#include <qdrantd/model/filter/indexed_fields.hpp>

namespace qdrantd::model {

/// The properties of a point that conditions can test.
struct PointView {
    PointId id;
    std::string_view payload_json;  // The bytes of a Payload.
    /// Returns whether the point has the named vector. If null, has_vector conditions are false.
    const std::function<bool(std::string_view name)>* has_vector = nullptr;
};

class FilterEvaluator {
  public:
    /// `deadline` ends an evaluation, including the wait for memory to parse a large payload.
    /// `indexed` lists the fields whose index affects the meaning of conditions.
    explicit FilterEvaluator(const Filter& filter, Deadline deadline = Deadline::never(),
                             const std::shared_ptr<const IndexedFields>& indexed = nullptr);
    ~FilterEvaluator();
    FilterEvaluator(FilterEvaluator&&) noexcept;

    [[nodiscard]] bool matches(const PointView& point);
    /// Whether the deadline passed during the last call, whose result is then meaningless.
    [[nodiscard]] bool timed_out() const;
    /// If false, no condition reads the payload, and payload_json may be empty.
    [[nodiscard]] bool needs_payload() const;

  private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

/// Returns SipHash-2-4 (Aumasson and Bernstein, 2012) of an id with a zero key. This is the public
/// contract of `slice` conditions.
std::uint64_t slice_hash(const PointId& id);

}  // namespace qdrantd::model
