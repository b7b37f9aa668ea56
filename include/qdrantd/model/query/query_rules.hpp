// SPDX-License-Identifier: Apache-2.0
// The validation rules for queries that all API front ends share. The defaults are those of the
// structs in query.hpp and query_tree.hpp.
// How to use: a decoder calls validation_issue() for a value and prefixes the text with the field.
// Errors: kBadInput unless a function says otherwise.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/query/query_tree.hpp>

namespace qdrantd::model {

/// The allowed range of a number. Both ends are inclusive.
struct CountBounds {
    std::uint64_t min = 0;
    std::uint64_t max = std::numeric_limits<std::uint64_t>::max();
};
struct NumberBounds {
    double min = 0;
    double max = std::numeric_limits<double>::infinity();
};
/// Returns a text such as `value 0 invalid, must be 1 or larger`, or nullopt for a valid value.
std::optional<std::string> validation_issue(std::uint64_t value, const CountBounds& bounds);
std::optional<std::string> validation_issue(double value, const NumberBounds& bounds);

namespace bounds {

inline constexpr CountBounds kLimit{1};  // For points, groups, values and neighbours.
inline constexpr CountBounds kGroupSize{1};
inline constexpr CountBounds kMatrixSample{2};
inline constexpr CountBounds kHnswEf{1};
inline constexpr NumberBounds kOversampling{1};
inline constexpr NumberBounds kAcornSelectivity{0, 1};
inline constexpr NumberBounds kMmrDiversity{0, 1};
inline constexpr CountBounds kMmrCandidates{0, 16'384};
inline constexpr CountBounds kRrfK{1};
inline constexpr NumberBounds kFeedbackB{0};
inline constexpr NumberBounds kBm25K{0};
inline constexpr NumberBounds kBm25B{0, 1};

}  // namespace bounds

/// Returns an issue if the feedback list is empty.
std::optional<std::string> validation_issue(const std::vector<FeedbackInput::Item>& feedback);

/// Prefetches may nest at most kPrefetchDepthMax deep. REQUIRES: the decoder bounded its recursion.
Status check_prefetch_depth(const QueryStage& root);

/// Limits the number of prefetches in a request, because each takes far more memory than its text.
/// The same limit applies to the searches of a batch.
class SearchCountBudget {
  public:
    /// Errors: kFormat if the limit is exceeded. The caller adds the location.
    Status take(std::size_t count);

  private:
    static constexpr std::size_t kSearchesMax = 100'000;
    std::size_t remaining_ = kSearchesMax;
};

/// A scroll that is ordered by a field must start at a value, not at a point. Errors: kBadRequest.
Status check_scroll_offset(const ScrollRequest& request);

/// Applies the rules of the legacy recommend and discover endpoints: examples that lack the vector
/// are skipped, and examples from another collection use its unnamed vector unless `lookup_from`
/// names one. Call this after decoding the rest of the query.
void apply_legacy_example_rules(Query& query);

}  // namespace qdrantd::model
