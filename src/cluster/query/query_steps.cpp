// SPDX-License-Identifier: Apache-2.0
#include "cluster/query/query_steps.hpp"

#include <algorithm>
#include <map>
#include <tuple>

#include <qdrantd/query/formula.hpp>
#include <qdrantd/query/mmr.hpp>

namespace qdrantd::cluster {

namespace {

Status check_query_deadline(const Deadline& deadline) {
    if (!deadline.passed()) return {};
    return Error{ErrorCode::kTimeout, "Timeout error: Operation 'Query' timed out"};
}

model::Distance distance_of(const model::CollectionParams& params, const std::string& name) {
    const auto found = params.vectors.by_name.find(name);
    return found == params.vectors.by_name.end() ? model::Distance::kDot : found->second.distance;
}

/// For each point of the sources, its first hit and its score in each source.
struct Candidates {
    struct Entry {
        const model::ScoredPoint* hit = nullptr;
        std::vector<std::optional<float>> scores;
    };
    std::unordered_map<model::PointKey, Entry> by_key;

    explicit Candidates(const std::vector<Hits>& sources) {
        for (std::size_t source = 0; source < sources.size(); ++source) {
            for (const auto& hit : sources[source]) {
                auto& entry = by_key[model::point_key(hit)];
                if (entry.hit == nullptr) entry = {&hit, {}};
                entry.scores.resize(sources.size());
                if (!entry.scores[source]) entry.scores[source] = hit.score;
            }
        }
    }
};

}  // namespace

model::IdsByShardKey union_of(const std::vector<Hits>& sources) {
    std::vector<model::PointKey> points;
    for (const auto& hits : sources) {
        for (const auto& hit : hits)
            points.push_back(model::point_key(hit));
    }
    return model::ids_by_shard_key(std::move(points));
}

Hits apply_threshold_and_page(const query::Step& step, Hits hits) {
    if (step.score_threshold) {
        std::erase_if(hits, [threshold = *step.score_threshold](const auto& hit) {
            return !(hit.score >= threshold);
        });
    }
    if (step.offset >= hits.size()) return {};
    hits.erase(hits.begin(), hits.begin() + static_cast<std::ptrdiff_t>(step.offset));
    if (hits.size() > step.limit) hits.resize(step.limit);
    return hits;
}

Hits draw(const query::SampleStep& work, std::vector<Hits> sources) {
    std::map<std::pair<std::uint64_t, model::PointKey>, model::ScoredPoint*> by_hash;
    for (auto& hits : sources) {
        for (auto& hit : hits) {
            const auto hash =
                model::sample_hash(model::sample_seed(work.seed, hit.shard_key), hit.id);
            by_hash.try_emplace({hash, model::point_key(hit)}, &hit);
        }
    }
    Hits drawn;
    drawn.reserve(by_hash.size());
    for (const auto& [hash, hit] : by_hash) {
        hit->score = 1;
        hit->version = 0;
        hit->order_value.reset();
        drawn.push_back(std::move(*hit));
    }
    return drawn;
}

Result<Hits> diversify(const query::Step& step, const model::CollectionParams& params,
                       Hits candidates, Deadline deadline) {
    const auto& work = std::get<query::MmrStep>(step.work);
    const auto& name = work.candidates.using_vector;
    query::PairwiseScorer vectors(distance_of(params, name));
    QD_TRY(vectors.add(std::get<model::VectorValue>(work.candidates.nearest->target)));
    std::erase_if(candidates, [&name](const auto& hit) {
        return !hit.vectors || model::find_vector(*hit.vectors, name) == nullptr;
    });
    for (auto& hit : candidates) {
        QD_TRY(check_query_deadline(deadline));
        QD_TRY(vectors.add(*model::find_vector(*hit.vectors, name)));
        hit.vectors.reset();
    }
    QD_ASSIGN(
        const auto picked,
        query::select_mmr(vectors, work.diversity, query::saturating_sum(step.offset, step.limit),
                          [deadline] { return check_query_deadline(deadline); }));
    Hits hits;
    hits.reserve(picked.size());
    for (const auto index : picked)
        hits.push_back(std::move(candidates[index]));
    return hits;
}

Result<Hits> evaluate(const model::Formula& formula, const model::FieldSchemas& schema,
                      const std::vector<Hits>& sources, const std::vector<model::Record>& records,
                      Deadline deadline) {
    const Candidates candidates(sources);
    query::FormulaEvaluator evaluator(formula, schema, deadline);
    // Points are ranked before their scores are rounded: a float cannot tell Unix times apart that
    // are less than two minutes from each other.
    std::vector<std::pair<double, const model::ScoredPoint*>> ranked;
    ranked.reserve(records.size());
    for (const auto& record : records) {
        const std::function<bool(std::string_view)> has_vector = [&record](std::string_view name) {
            return record.vectors && model::find_vector(*record.vectors, name) != nullptr;
        };
        const auto& candidate = candidates.by_key.at(model::point_key(record));
        const std::string_view payload =
            record.payload_json ? std::string_view(*record.payload_json) : "{}";
        QD_ASSIGN(const double score,
                  evaluator.score({record.id, payload, &has_vector}, candidate.scores));
        ranked.emplace_back(score, candidate.hit);
    }
    QD_TRY(check_query_deadline(deadline));
    std::sort(ranked.begin(), ranked.end(), [](const auto& a, const auto& b) {
        return std::tie(a.first, a.second->id, a.second->shard_key) >
               std::tie(b.first, b.second->id, b.second->shard_key);
    });
    Hits hits;
    hits.reserve(ranked.size());
    for (const auto& [score, hit] : ranked)
        hits.push_back(
            {hit->id, hit->version, static_cast<float>(score), {}, {}, {}, hit->shard_key});
    return hits;
}

}  // namespace qdrantd::cluster
