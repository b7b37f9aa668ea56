// SPDX-License-Identifier: Apache-2.0
// With random payloads, indexes, changes and filters, the index must give the same result as
// evaluating every payload, or a superset if it does not claim to be exact.
#include <cstdlib>

#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>
#include <qdrantd/index/payload_index.hpp>
#include <qdrantd/index/value_records.hpp>
#include <qdrantd/model/filter/filter_eval.hpp>
#include <qdrantd/model/point/payload.hpp>

namespace qdrantd::index {
namespace {

using model::Condition;
using model::FieldType;
using model::Filter;
using model::JsonPath;
using model::PointId;

constexpr const char* kPaths[] = {"a",         "b", "a[]",  "o[].x", "o[].y",
                                  "o[].p[].q", "o", "a[0]", "b.x"};
constexpr const char* kNestedKeys[] = {"x", "y", "p[].q", "x[]"};
constexpr const char* kTexts[] = {"1",
                                  "u",
                                  "v w",
                                  "w, V",
                                  "2024-01-02",
                                  "2024-01-03T04:05:06Z",
                                  "550e8400-e29b-41d4-a716-446655440000",
                                  "550E8400E29B41D4A716446655440000"};
constexpr const char* kQueries[] = {"w", "V w", "v", "w v", "u w", "", "55"};

/// Generates payloads and filters from a vocabulary so small that they often match.
class Generator {
  public:
    explicit Generator(std::uint64_t seed) : random(seed) {}

    /// Returns one of several integers that doubles cannot distinguish.
    std::uint64_t large() {
        return (std::uint64_t{1} << (random.chance(0.5) ? 54 : 63)) + random.below(3);
    }
    std::string scalar() {
        switch (random.below(9)) {
            case 0:
                return "null";
            case 8:
                return fmt::format(R"({{"lon":{},"lat":{}}})", random.between(-3, 3) * 60,
                                   random.between(-3, 4) * 30);
            case 1:
                return random.chance(0.5) ? "true" : "false";
            case 2:
                return random.chance(0.5) ? "1.0" : "1.5";
            case 3:
                return random.chance(0.5) ? "2.0" : fmt::format("{}", large());
            case 4:
            case 5:
                return fmt::format("\"{}\"", kTexts[random.below(std::size(kTexts))]);
            default:
                return fmt::format("{}", random.between(-1, 3));
        }
    }
    std::string value(int depth) {
        if (depth > 0 && random.chance(0.3)) {
            return list(3, [&] { return value(depth - 1); });
        }
        if (depth > 0 && random.chance(0.1)) return fmt::format(R"({{"x":{}}})", value(depth - 1));
        return scalar();
    }
    std::string payload() {
        std::string fields;
        const auto add = [&](const char* key, double probability, const std::string& text) {
            if (!random.chance(probability)) return;
            fields += fmt::format("{}\"{}\":{}", fields.empty() ? "" : ",", key, text);
        };
        add("a", 0.8, value(2));
        add("b", 0.6, value(2));
        add("o", 0.7, random.chance(0.9) ? list(3, [&] { return element(); }) : value(1));
        return "{" + fields + "}";
    }

    Filter filter(int depth, bool nested) {
        Filter f;
        if (random.chance(0.5)) f.must = conditions(depth, nested);
        if (random.chance(0.3)) f.should = conditions(depth, nested);
        if (random.chance(0.3)) f.must_not = conditions(depth, nested);
        if (random.chance(0.15)) {
            f.min_should = model::MinShould{conditions(depth, nested), 1 + random.below(3)};
        }
        return f;
    }

    model::FieldSchema schema(const JsonPath& path) {
        model::FieldSchema schema{static_cast<FieldType>(random.below(8)), true};
        schema.prefix = random.chance(0.5);
        schema.text.phrase_matching = random.chance(0.5);
        schema.text.scoring = random.chance(0.5);
        const auto array = *JsonPath::parse("o[]");
        if (path.inside(array) && random.chance(0.6)) schema.nested = array;
        return schema;
    }

    Random random;

  private:
    template <typename Make>
    std::string list(std::uint64_t size_max, Make make) {
        std::string items;
        for (auto n = random.below(size_max + 1); n > 0; --n)
            items += (items.empty() ? "" : ",") + make();
        return "[" + items + "]";
    }
    std::string element() {
        if (random.chance(0.1)) return scalar();
        std::string fields = fmt::format(R"("x":{})", value(1));
        if (random.chance(0.7)) fields += fmt::format(R"(,"y":{})", value(1));
        if (random.chance(0.4)) {
            fields += R"(,"p":)" + list(2, [&] { return fmt::format(R"({{"q":{}}})", value(1)); });
        }
        return "{" + fields + "}";
    }

    std::vector<Condition> conditions(int depth, bool nested) {
        std::vector<Condition> all;
        for (auto n = 1 + random.below(3); n > 0; --n)
            all.push_back(condition(depth, nested));
        return all;
    }
    JsonPath key(bool nested) {
        const auto* text = nested ? kNestedKeys[random.below(std::size(kNestedKeys))]
                                  : kPaths[random.below(std::size(kPaths))];
        return *JsonPath::parse(text);
    }
    Condition condition(int depth, bool nested) {
        const auto kind = random.below(20);
        if (depth > 0 && kind < 3) {
            return model::SubFilter{std::make_shared<const Filter>(filter(depth - 1, nested))};
        }
        if (depth > 0 && kind < 6) {
            const auto outer = *JsonPath::parse(nested               ? "p[]"
                                                : random.chance(0.9) ? "o[]"
                                                                     : "a[]");
            return model::NestedCondition{outer,
                                          std::make_shared<const Filter>(filter(depth - 1, true))};
        }
        if (kind == 6) return model::IsEmptyCondition{key(nested)};
        if (kind == 7) return model::IsNullCondition{key(nested)};
        if (kind == 8) {
            std::vector<PointId> ids;
            for (std::uint64_t id = 0; id < 40; ++id) {
                if (random.chance(0.5)) ids.emplace_back(id);
            }
            return model::HasIdCondition{ids};
        }
        if (kind == 9) return model::HasVectorCondition{"v"};
        if (kind == 10) return model::SliceCondition{3, random.below(3)};
        return field(key(nested));
    }
    Condition field(const JsonPath& at) {
        switch (random.below(10)) {
            case 0:
                return model::FieldCondition{at, model::FieldIsEmpty{random.chance(0.5)}};
            case 1:
                return model::FieldCondition{at, model::FieldIsNull{random.chance(0.5)}};
            case 2: {
                model::ValuesCount count;
                if (random.chance(0.5)) count.gte = random.below(3);
                if (random.chance(0.5)) count.lt = random.below(4);
                return model::FieldCondition{at, count};
            }
            case 3: {
                model::Range range;
                if (random.chance(0.5)) range.gt = static_cast<double>(random.between(-2, 6)) / 2;
                if (random.chance(0.5)) range.lte = static_cast<double>(random.between(-2, 6)) / 2;
                return model::FieldCondition{at, range};
            }
            case 4: {
                model::ExactRange range;
                if (random.chance(0.7)) range.gt = large();
                if (random.chance(0.5)) range.lte = static_cast<std::int64_t>(large() / 2);
                return model::FieldCondition{at, range};
            }
            case 5:
                return model::FieldCondition{at,
                                             model::DatetimeRange{.gte = 1'704'153'600'000'001}};
            case 6:
                return area(at);
            default:
                return model::FieldCondition{at, match()};
        }
    }
    model::GeoPoint geo_point() {
        return {static_cast<double>(random.between(-18, 18)) * 10,
                static_cast<double>(random.between(-9, 9)) * 10};
    }
    Condition area(const JsonPath& at) {
        switch (random.below(3)) {
            case 0:
                return model::FieldCondition{
                    at, model::GeoRadius{geo_point(), static_cast<double>(random.below(20)) * 1e6}};
            case 1:
                return model::FieldCondition{at, model::GeoBoundingBox{geo_point(), geo_point()}};
            default: {
                model::GeoPolygon triangle{{geo_point(), geo_point(), geo_point()}, {}};
                triangle.exterior.push_back(triangle.exterior.front());
                return model::FieldCondition{at, triangle};
            }
        }
    }
    model::Match match() {
        const bool texts = random.chance(0.5);
        std::variant<std::vector<std::string>, std::vector<std::int64_t>> list;
        if (!texts) list.emplace<1>();
        for (auto n = random.below(3); n > 0; --n) {
            if (texts) {
                std::get<0>(list).emplace_back(kTexts[random.below(std::size(kTexts))]);
            } else {
                std::get<1>(list).push_back(random.between(-1, 3));
            }
        }
        switch (random.below(5)) {
            case 0:
                return model::MatchAny{list};
            case 1:
                return model::MatchExcept{list};
            case 2:
                return model::MatchText{static_cast<model::MatchText::Kind>(random.below(5)),
                                        kQueries[random.below(std::size(kQueries))]};
            case 3:
                return model::MatchValue{random.chance(0.5)};
            default:
                if (texts) return model::MatchValue{kTexts[random.below(std::size(kTexts))]};
                return model::MatchValue{random.between(-1, 3)};
        }
    }
};

/// A few slots with their payloads, and the index over them.
struct World {
    explicit World(Generator& g) {
        for (const auto* path : kPaths) {
            if (g.random.chance(0.3)) continue;
            const auto parsed = *JsonPath::parse(path);
            EXPECT_TRUE(index.add_field(parsed, g.schema(parsed)).ok());
            if (g.random.chance(0.9)) index.mark_ready(parsed);
        }
        if (g.random.chance(0.5)) {
            load(g);
        } else {
            for (Slot slot = 0; slot < 40; ++slot)
                put(g, slot);
        }
        for (int step = 0; step < 20; ++step)
            change(g);
    }
    /// Simulates opening a segment: two loaders interleave with writes, index builds and drops.
    void load(Generator& g) {
        std::vector<Slot> slots;
        for (Slot slot = 0; slot < 40; ++slot) {
            if (g.random.chance(0.1)) continue;
            slots.push_back(slot);
            payloads[slot] = g.payload();
        }
        index.begin_loading(slots);
        const auto opened = payloads;
        if (g.random.chance(0.7)) load_records(g, opened);
        PayloadLoader loaders[2] = {PayloadLoader(index), PayloadLoader(index)};
        for (const auto slot : slots) {
            if (g.random.chance(0.3)) change(g);
            if (g.random.chance(0.02)) build(g);
            if (g.random.chance(0.01))
                index.remove_field(*JsonPath::parse(kPaths[g.random.below(std::size(kPaths))]));
            auto& loader = loaders[g.random.below(2)];
            loader.put(slot, opened.at(slot));
            if (g.random.chance(0.1)) loader.flush();
        }
        for (auto& loader : loaders)
            loader.flush();
        index.end_loading();
    }
    /// Loads records in which some slots are missing, and some have been written since.
    void load_records(Generator& g, const std::map<Slot, std::string>& opened) {
        SlotsByField fields;
        for (const auto* path : kPaths) {
            const auto parsed = *JsonPath::parse(path);
            fields[{parsed, g.schema(parsed).nested}].addRange(g.random.below(5), 40);
        }
        std::string bytes;
        ValueRecordWriter writer(fields, OpSeq(7), bytes);
        Roaring stale;
        for (const auto& [slot, json] : opened) {
            if (g.random.chance(0.2)) stale.add(slot);
            writer.add(slot, stale.contains(slot) ? g.payload() : json);
        }
        writer.finish();
        const auto last_write = [&](Slot slot) { return OpSeq(stale.contains(slot) ? 8 : 7); };
        std::string_view rest = bytes;
        while (const auto record = take_value_record(rest)) {
            change(g);
            EXPECT_TRUE(index.load_record(*record, last_write).ok());
        }
        EXPECT_TRUE(rest.empty());
    }
    void build(Generator& g) {
        const auto path = *JsonPath::parse(kPaths[g.random.below(std::size(kPaths))]);
        EXPECT_TRUE(index.add_field(path, g.schema(path)).ok());
        for (const auto& [slot, json] : payloads)
            index.put_field(path, slot, json);
        index.mark_ready(path);
    }
    void change(Generator& g) {
        const auto slot = static_cast<Slot>(g.random.below(40));
        const auto found = payloads.find(slot);
        if (found == payloads.end()) {
            put(g, slot);
        } else if (g.random.chance(0.5)) {
            index.remove(slot, found->second);
            payloads.erase(found);
        } else {
            auto updated = g.payload();
            index.replace(slot, found->second, updated);
            found->second = std::move(updated);
        }
    }
    void put(Generator& g, Slot slot) {
        payloads[slot] = g.payload();
        index.put(slot, payloads[slot]);
    }

    PayloadIndex index;
    std::map<Slot, std::string> payloads;
};

TEST(PayloadIndexProperty, AgreesWithFilterEvaluation) {
    const char* given = std::getenv("QDRANTD_SEED");
    const auto seed = given ? std::strtoull(given, nullptr, 10) : Random::entropy();
    SCOPED_TRACE(fmt::format(
        "replay: QDRANTD_SEED={} index_test --gtest_filter=PayloadIndexProperty.*", seed));
    Generator g(seed);
    const std::function<bool(std::string_view)> has_vector = [](std::string_view) { return true; };
    int exact = 0;
    int narrowed = 0;
    for (int round = 0; round < 150; ++round) {
        World world(g);
        const auto to_slot = [&](const PointId& id) {
            const auto slot = static_cast<Slot>(id.number());
            return world.payloads.contains(slot) ? slot : kNoSlot;
        };
        for (int query = 0; query < 40; ++query) {
            const auto filter = g.filter(2, false);
            const auto found = world.index.candidates(filter, to_slot);
            model::FilterEvaluator evaluator(filter, Deadline::never(),
                                             world.index.indexed_fields());
            std::uint64_t matches = 0;
            for (const auto& [slot, json] : world.payloads) {
                const bool is_match = evaluator.matches({PointId(slot), json, &has_vector});
                matches += is_match ? 1 : 0;
                if (!found) continue;
                const bool is_candidate = found->slots.contains(slot);
                ASSERT_TRUE(is_candidate || !is_match)
                    << "missed " << json << " in round " << round << ", query " << query;
                ASSERT_TRUE(!found->exact || is_candidate == is_match)
                    << "wrong " << json << " in round " << round << ", query " << query;
            }
            exact += found && found->exact ? 1 : 0;
            narrowed += found ? 1 : 0;
            const auto estimate = world.index.estimate(filter, world.payloads.size());
            ASSERT_LE(estimate.min, matches) << "round " << round << ", query " << query;
            ASSERT_GE(estimate.max, matches) << "round " << round << ", query " << query;
            ASSERT_LE(estimate.min, estimate.expected);
            ASSERT_LE(estimate.expected, estimate.max);
        }
    }
    // The test is meaningful only if the index narrows many of the filters.
    EXPECT_GT(exact, 500);
    EXPECT_GT(narrowed, exact);
}

}  // namespace
}  // namespace qdrantd::index
