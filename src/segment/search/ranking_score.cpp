// SPDX-License-Identifier: Apache-2.0
#include "segment/search/ranking_score.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include <qdrantd/vector/distance.hpp>

namespace qdrantd::segment {
namespace {

using Similarities = RankingScore::Similarities;

constexpr float kEpsilon = std::numeric_limits<float>::epsilon();
/// A larger penalty cuts the paths between the regions on the positive side. With a smaller one,
/// points on the negative side crowd those regions out of a graph search.
constexpr float kPenalty = 3;
/// Computing the weights is quadratic in the number of feedback items.
constexpr std::size_t kFeedbackMax = 4096;

/// Maps a value to (-1, 1).
float fast_sigmoid(float x) { return x / (1.0F + std::fabs(x)); }
/// Maps a value to (0, 1).
float scaled_sigmoid(float x) { return 0.5F * (fast_sigmoid(x) + 1.0F); }

float best_of(const Similarities& examples, Slot slot) {
    float best = -std::numeric_limits<float>::infinity();
    for (const auto& example : examples)
        best = std::max(best, example->of(slot));
    return best;
}

std::size_t cost_of(const Similarities& examples) {
    std::size_t sum = 0;
    for (const auto& example : examples)
        sum += example->cost();
    return sum;
}

class BestExample final : public RankingScore {
  public:
    BestExample(Similarities positive, Similarities negative)
        : positive_(std::move(positive)), negative_(std::move(negative)) {}
    [[nodiscard]] float of(Slot slot) const noexcept override {
        const float best_positive = best_of(positive_, slot);
        const float best_negative = best_of(negative_, slot);
        return best_positive > best_negative ? scaled_sigmoid(best_positive)
                                             : -scaled_sigmoid(best_negative);
    }
    [[nodiscard]] std::size_t cost() const noexcept override {
        return cost_of(positive_) + cost_of(negative_);
    }
    [[nodiscard]] float upper_bound(float raw) const noexcept override {
        return scaled_sigmoid(raw);
    }
    [[nodiscard]] float guide(Slot slot) const noexcept override {
        const float best_positive = best_of(positive_, slot);
        const float best_negative = best_of(negative_, slot);
        return vec::clamp_similarity(best_positive +
                                     kPenalty * std::min(best_positive - best_negative, 0.0F));
    }

  private:
    const Similarities positive_, negative_;
};

/// A weighted sum of similarities.
class WeightedSum final : public RankingScore {
  public:
    struct Term {
        std::unique_ptr<RawSimilarity> similarity;
        float weight = 1;
    };
    explicit WeightedSum(std::vector<Term> terms) : terms_(std::move(terms)) {}
    [[nodiscard]] float of(Slot slot) const noexcept override {
        float sum = 0;
        for (const auto& term : terms_)
            sum += term.weight * term.similarity->of(slot);
        return vec::clamp_similarity(sum);
    }
    [[nodiscard]] std::size_t cost() const noexcept override {
        std::size_t sum = 0;
        for (const auto& term : terms_)
            sum += term.similarity->cost();
        return sum;
    }

  private:
    const std::vector<Term> terms_;
};

struct Pair {
    std::unique_ptr<RawSimilarity> positive, negative;
    /// How much closer the positive example is than the negative one.
    [[nodiscard]] float margin(Slot slot) const {
        return vec::clamp_similarity(positive->of(slot) - negative->of(slot));
    }
};

class Discovery final : public RankingScore {
  public:
    Discovery(std::unique_ptr<RawSimilarity> target, std::vector<Pair> pairs)
        : target_(std::move(target)), pairs_(std::move(pairs)) {}
    [[nodiscard]] float of(Slot slot) const noexcept override {
        float rank = 0;
        for (const auto& pair : pairs_) {
            const float margin = pair.margin(slot);
            rank += static_cast<float>((margin > 0) - (margin < 0));
        }
        return rank + scaled_sigmoid(target_->of(slot));
    }
    [[nodiscard]] std::size_t cost() const noexcept override {
        return target_->cost() * (1 + 2 * pairs_.size());
    }
    [[nodiscard]] float upper_bound(float raw) const noexcept override {
        return static_cast<float>(pairs_.size()) + scaled_sigmoid(raw);
    }
    [[nodiscard]] float guide(Slot slot) const noexcept override {
        float loss = 0;
        for (const auto& pair : pairs_)
            loss += std::min(pair.margin(slot), 0.0F);
        return vec::clamp_similarity(target_->of(slot) + kPenalty * loss);
    }

  private:
    const std::unique_ptr<RawSimilarity> target_;
    const std::vector<Pair> pairs_;
};

class Context final : public RankingScore {
  public:
    explicit Context(std::vector<Pair> pairs) : pairs_(std::move(pairs)) {}
    [[nodiscard]] float of(Slot slot) const noexcept override {
        float sum = 0;
        for (const auto& pair : pairs_)
            sum +=
                fast_sigmoid(std::min(vec::clamp_similarity(pair.margin(slot) - kEpsilon), 0.0F));
        return sum;
    }
    [[nodiscard]] std::size_t cost() const noexcept override {
        return pairs_.empty() ? 1 : pairs_.front().positive->cost() * 2 * pairs_.size();
    }

  private:
    const std::vector<Pair> pairs_;
};

/// Folds the pairwise terms `(si - sj)^b * c` into one weight per item, so that scoring a point is
/// linear rather than quadratic in the number of items.
std::vector<float> feedback_weights(const model::FeedbackScore& feedback) {
    const auto& items = feedback.items;
    std::vector<double> sums(items.size());
    for (std::size_t i = 0; i < items.size(); ++i) {
        for (std::size_t j = 0; j < items.size(); ++j) {
            if (!(items[i].score > items[j].score)) continue;
            const double margin = static_cast<double>(items[i].score) - items[j].score;
            const double weight = std::pow(margin, static_cast<double>(feedback.b)) * feedback.c;
            sums[i] += weight;
            sums[j] -= weight;
        }
    }
    std::vector<float> weights;
    weights.reserve(sums.size());
    for (const double sum : sums)
        weights.push_back(vec::clamp_similarity(static_cast<float>(sum)));
    return weights;
}

/// Creates the RankingScore for each kind of ranking.
struct ScoreFactory {
    using ScoreResult = Result<std::unique_ptr<RankingScore>>;
    const RankingScore::Compare& compare;

    [[nodiscard]] Result<Similarities> all(const std::vector<model::VectorValue>& examples) const {
        Similarities out;
        out.reserve(examples.size());
        for (const auto& example : examples) {
            QD_ASSIGN(auto example_similarity, compare(example));
            out.push_back(std::move(example_similarity));
        }
        return out;
    }
    [[nodiscard]] Result<std::vector<Pair>> all(const std::vector<model::VectorPair>& pairs) const {
        std::vector<Pair> out;
        out.reserve(pairs.size());
        for (const auto& pair : pairs) {
            Pair similarities;
            QD_ASSIGN(similarities.positive, compare(pair.positive));
            QD_ASSIGN(similarities.negative, compare(pair.negative));
            out.push_back(std::move(similarities));
        }
        return out;
    }

    ScoreResult operator()(const model::ExampleScore& examples) const {
        QD_ASSIGN(auto positive, all(examples.positive));
        QD_ASSIGN(auto negative, all(examples.negative));
        if (!examples.sum) {
            return ScoreResult(
                std::make_unique<BestExample>(std::move(positive), std::move(negative)));
        }
        std::vector<WeightedSum::Term> terms;
        for (auto& example_similarity : positive)
            terms.push_back({std::move(example_similarity), 1.0F});
        for (auto& example_similarity : negative)
            terms.push_back({std::move(example_similarity), -1.0F});
        return ScoreResult(std::make_unique<WeightedSum>(std::move(terms)));
    }
    ScoreResult operator()(const model::ContextScore& context) const {
        QD_ASSIGN(auto pairs, all(context.pairs));
        if (!context.target) return ScoreResult(std::make_unique<Context>(std::move(pairs)));
        QD_ASSIGN(auto target, compare(*context.target));
        return ScoreResult(std::make_unique<Discovery>(std::move(target), std::move(pairs)));
    }
    ScoreResult operator()(const model::FeedbackScore& feedback) const {
        if (feedback.items.size() > kFeedbackMax) {
            return Error{ErrorCode::kBadInput, "more than " + std::to_string(kFeedbackMax) +
                                                   " feedback elements cannot be compared"};
        }
        std::vector<WeightedSum::Term> terms;
        QD_ASSIGN(auto target, compare(feedback.target));
        terms.push_back({std::move(target), feedback.a});
        const auto weights = feedback_weights(feedback);
        for (std::size_t i = 0; i < weights.size(); ++i) {
            QD_ASSIGN(auto example, compare(feedback.items[i].example));
            if (weights[i] != 0) terms.push_back({std::move(example), weights[i]});
        }
        return ScoreResult(std::make_unique<WeightedSum>(std::move(terms)));
    }
    ScoreResult operator()(const auto& /*other*/) const { return ScoreResult(nullptr); }
};

}  // namespace

Result<std::unique_ptr<RankingScore>> RankingScore::make(const model::Ranking& ranking,
                                                         const Compare& compare) {
    return std::visit(ScoreFactory{compare}, ranking);
}

}  // namespace qdrantd::segment
