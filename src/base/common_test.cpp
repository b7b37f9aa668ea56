// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <qdrantd/base/bytes.hpp>
#include <qdrantd/base/concurrency/executor.hpp>
#include <qdrantd/base/concurrency/gate.hpp>
#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/metrics.hpp>
#include <qdrantd/base/random.hpp>
#include <qdrantd/base/result.hpp>

namespace qdrantd {
namespace {

Result<int> half(int n) {
    if (n % 2) return Error{ErrorCode::kBadInput, "odd"};
    return n / 2;
}
Result<int> quarter(int n) {
    QD_ASSIGN(const auto first, half(n));
    return half(first);
}

TEST(Result, ContextPreservesEverythingButTheMessage) {
    Error error{
        ErrorCode::kUnavailable, "label: cause", 3, ErrorReason::kWriteRejected, 7, PeerId(5)};
    const auto wrapped = with_context("shard 2", error);
    EXPECT_EQ(cause_of(wrapped), "cause");
    error.message = "shard 2: label: cause";
    error.cause_offset = 16;
    EXPECT_EQ(wrapped, error);
    EXPECT_EQ(with_context("a", {ErrorCode::kIo, "b"}), (Error{ErrorCode::kIo, "a: b"}));
}

TEST(Result, PropagatesErrors) {
    EXPECT_EQ(*quarter(8), 2);
    EXPECT_EQ(quarter(6).error().message, "odd");
    EXPECT_EQ(describe(quarter(7).error()), "bad_input: odd");
}

TEST(Random, SameSeedGivesSameNumbers) {
    Random a(7);
    Random b(7);
    for (int i = 0; i < 100; ++i)
        EXPECT_EQ(a.next(), b.next());
    for (int i = 0; i < 1000; ++i) {
        EXPECT_LT(a.below(3), 3U);
        const auto n = a.between(-2, 2);
        EXPECT_TRUE(n >= -2 && n <= 2);
    }
}

TEST(Bytes, RoundTripsAndStopsAtTheEnd) {
    std::string out;
    ByteWriter w(out);
    w.u8(1);
    w.u32_be(2);
    w.varint(300);
    w.str("abc");
    w.floats(std::array{1.5F, -2.0F});
    ByteReader r(out);
    EXPECT_EQ(r.u8(), 1);
    EXPECT_EQ(r.u32_be(), 2U);
    EXPECT_EQ(r.varint(), 300U);
    EXPECT_EQ(r.str(), "abc");
    std::array<float, 2> floats{};
    r.floats(floats);
    EXPECT_EQ(floats[1], -2.0F);
    EXPECT_TRUE(r.ok() && r.at_end());
    EXPECT_EQ(r.u64(), 0U);
    EXPECT_FALSE(r.ok());
}

TEST(ThreadPool, RejectsTasksWhenFullOrStopped) {
    ThreadPool pool({.name = "test", .threads = 1, .queue_capacity = 1});
    std::mutex hold;
    hold.lock();
    std::atomic<bool> started{false};
    ASSERT_TRUE(pool.post([&] {
        started = true;
        const std::lock_guard wait(hold);
    }));
    while (!started)
        std::this_thread::yield();
    EXPECT_TRUE(pool.post([] {}).ok());
    const auto rejected = pool.post([] {});
    ASSERT_FALSE(rejected.ok());
    EXPECT_EQ(rejected.error().code, ErrorCode::kUnavailable);
    hold.unlock();
    pool.stop();
    EXPECT_FALSE(pool.post([] {}).ok());
}

TEST(Gate, RejectsEntryAfterClose) {
    Gate gate;
    { EXPECT_TRUE(gate.enter()); }
    gate.close();
    EXPECT_FALSE(gate.enter());
}

TEST(Deadline, ExpiresByTheGivenClock) {
    ManualClock clock;
    const auto deadline = Deadline::after(std::chrono::seconds(1), clock);
    EXPECT_FALSE(deadline.passed(clock));
    clock.advance(std::chrono::seconds(2));
    EXPECT_TRUE(deadline.passed(clock));
    EXPECT_FALSE(Deadline::never().passed(clock));
}

TEST(Metrics, RendersText) {
    counter("qdrantd_test_things_total", "Things.").add(3);
    EXPECT_NE(render_metrics("x_").find("x_qdrantd_test_things_total 3\n"), std::string::npos);
}

TEST(Metrics, EscapesOnlyBackslashQuoteAndLineFeed) {
    std::string out;
    append_labels(out, {{"id", "a\"b\\c\nd\te"}, {"none", ""}, {"kind", "x"}});
    EXPECT_EQ(out, "{id=\"a\\\"b\\\\c\\nd\te\",kind=\"x\"}");
}

TEST(Metrics, GroupsSamplesAndOmitsEmptyFamilies) {
    MetricText text("p_");
    text.begin("none", "gauge", "Nothing.");
    text.begin("some", "gauge", "Some.");
    text.add({{"of", "a"}}, 1);
    text.add({{"of", "b"}}, 2.5);
    EXPECT_EQ(
        text.text(),
        "# HELP p_some Some.\n# TYPE p_some gauge\np_some{of=\"a\"} 1\np_some{of=\"b\"} 2.5\n");
}

TEST(Metrics, SumsCallbackGaugesWithEqualLabels) {
    const auto length = [](std::uint64_t value) { return [value] { return value; }; };
    {
        const CallbackGauge first("qdrantd_test_length", "Length.", {{"queue", "a"}}, length(2));
        const CallbackGauge second("qdrantd_test_length", "Length.", {{"queue", "a"}}, length(3));
        const CallbackGauge other("qdrantd_test_length", "Length.", {{"queue", "b"}}, length(7));
        const auto text = render_metrics();
        EXPECT_NE(text.find("qdrantd_test_length{queue=\"a\"} 5\n"), std::string::npos) << text;
        EXPECT_NE(text.find("qdrantd_test_length{queue=\"b\"} 7\n"), std::string::npos) << text;
    }
    EXPECT_EQ(render_metrics().find("qdrantd_test_length"), std::string::npos);
}

}  // namespace
}  // namespace qdrantd
