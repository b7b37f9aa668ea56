// SPDX-License-Identifier: Apache-2.0
// What the parts of a query may be, whichever door it comes through (spec search.md §1.2, §1.5,
// §2). Defaults are those of the structs in query.hpp and query_tree.hpp. How to use: a decoder
// asks validation_issue() about a value and puts the field in front of the text. Thread safety: free
// functions. Errors: kBadInput of stages, as each function says of others.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>

#include <qdrantd/base/result.hpp>
#include <qdrantd/model/query/query_tree.hpp>

namespace qdrantd::model {

/// What a number may be, both ends included.
struct CountBounds {
    std::uint64_t min = 0;
    std::uint64_t max = std::numeric_limits<std::uint64_t>::max();
};
struct NumberBounds {
    double min = 0;
    double max = std::numeric_limits<double>::infinity();
};
/// `value 0 invalid, must be 1 or larger`, and the like; nothing within the bounds.
std::optional<std::string> validation_issue(std::uint64_t value, const CountBounds& bounds);
std::optional<std::string> validation_issue(double value, const NumberBounds& bounds);

namespace bounds {

inline constexpr CountBounds kLimit{1};  // of points, groups, values and neighbours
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

/// Why there is no feedback to learn from, if so.
std::optional<std::string> validation_issue(const std::vector<FeedbackInput::Item>& feedback);

/// Prefetches nest at most kPrefetchDepthMax deep. REQUIRES: the decoder bounded its recursion.
Status check_prefetch_depth(const QueryStage& root);

/// How many more prefetches a request may have: each takes far more memory than its text. The same
/// number bounds the searches of a batch.
class SearchCountBudget {
  public:
    /// kFormat without the place when there are too many.
    Status take(std::size_t count);

  private:
    static constexpr std::size_t kSearchesMax = 100'000;
    std::size_t remaining_ = kSearchesMax;
};

/// A page that is ordered by a field starts at a value, not at a point. kBadRequest.
Status check_scroll_offset(const ScrollRequest& request);

/// In the older calls for recommendations and discovery, examples without the vector are left out,
/// and those of another collection have the unnamed one unless `lookup_from` names one. Call it
/// last.
void apply_legacy_example_rules(Query& query);

}  // namespace qdrantd::model
