// SPDX-License-Identifier: Apache-2.0
#include "shard/replica/tick_clock.hpp"

#include <vector>

#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>

namespace qdrantd::shard {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kTick = milliseconds(100);
constexpr Duration kPhase = milliseconds(37);

TimePoint at(Duration time) { return TimePoint(seconds(1000) + time); }

TEST(TickClock, ShardsTickAtTheSameInstants) {
    for (const auto began : {5, 20, 44}) {
        TickClock clock(kTick, kPhase);
        clock.start(at(milliseconds(began)));
        EXPECT_EQ(clock.finish_step(at(milliseconds(began)), 1), at(milliseconds(137)));
        EXPECT_EQ(clock.finish_step(at(milliseconds(began)), 10), at(milliseconds(1037)));
    }
}

TEST(TickClock, TicksOnTimeWhenProcessedPromptly) {
    TickClock clock(kTick, kPhase);
    clock.start(at(kPhase));
    auto when = at(kPhase);
    for (int i = 1; i <= 50; ++i) {
        when = clock.finish_step(when, 1);
        when += milliseconds(i % 10);
        EXPECT_EQ(clock.take(when), 1U);
        EXPECT_EQ(clock.take(when), 0U);
    }
    EXPECT_EQ(clock.finish_step(when, 1), at(kPhase + 51 * kTick));
}

TEST(TickClock, QuiescentReplicaReceivesItsTicksOnWakeUp) {
    TickClock clock(kTick, kPhase);
    clock.start(at(kPhase));
    EXPECT_EQ(clock.finish_step(at(kPhase), 10), at(seconds(1) + kPhase));
    EXPECT_EQ(clock.take(at(kPhase + milliseconds(350))), 3U);
    // It sleeps on until the same instant. The next tick is not due within 50 ms.
    EXPECT_EQ(clock.finish_step(at(kPhase + milliseconds(350)), 10), at(seconds(1) + kPhase));
    EXPECT_EQ(clock.take(at(seconds(1) + kPhase)), 6U);
}

TEST(TickClock, SkipsMissedTicks) {
    TickClock clock(kTick, kPhase);
    clock.start(at(kPhase));
    clock.finish_step(at(kPhase), 1);
    EXPECT_EQ(clock.take(at(seconds(3))), 1U);
    // After a long stall, it receives at most the ticks of one quiescent period.
    clock.finish_step(at(seconds(3)), 10);
    EXPECT_EQ(clock.take(at(seconds(60))), 10U);
}

/// Fences and leases depend on this property.
TEST(TickClock, TicksAreEarlyByAtMostMaxEarlyInTotal) {
    Random random(4711);
    const auto random_ms = [&](std::uint64_t bound) {
        return milliseconds(static_cast<int>(random.below(bound)));
    };
    struct Event {
        TimePoint when;
        std::uint32_t ticks;
        std::uint32_t periods_less;
    };
    for (int run = 0; run < 200; ++run) {
        TickClock clock(kTick, kPhase);
        auto now = at(random_ms(100));
        clock.start(now);
        auto due = clock.finish_step(now, 1);
        std::vector<Event> events;
        std::uint32_t ticks = 0;
        for (int step = 0; step < 60; ++step) {
            // Either an input arrives or the timer fires, possibly late.
            now = random.below(2) == 0 ? now + random_ms(150) : std::max(now, due + random_ms(30));
            if (const auto more = clock.take(now); more > 0) {
                ticks += more;
                for (const auto& event : events) {
                    const auto periods = ticks - event.ticks - event.periods_less;
                    EXPECT_GE(now - event.when, periods * kTick - TickClock::max_early(kTick));
                }
                events.push_back({now, ticks, 0});
            }
            now += random_ms(random.below(8) == 0 ? 700 : 20);
            // An input is handled at the end of a long step, when the next tick may be due.
            events.push_back({now, ticks, 1});
            due = clock.finish_step(now, random.below(3) == 0 ? 1 : 10);
        }
    }
}

}  // namespace
}  // namespace qdrantd::shard
