// SPDX-License-Identifier: Apache-2.0
#include "cluster/node/lifecycle.hpp"

#include <string>

#include <gtest/gtest.h>

namespace qdrantd::cluster {
namespace {

struct TracedComponent {
    std::string name;
    std::string& trace;
    void start() const { trace += "+" + name; }
    void stop() const { trace += "-" + name; }
};

TEST(Lifecycle, StartsByStageAndStopsInReverse) {
    std::string trace;
    const TracedComponent a{"a", trace}, b{"b", trace}, c{"c", trace}, d{"d", trace};
    Lifecycle lifecycle;
    lifecycle.run(LifecycleStage::kConsensus, c);
    lifecycle.run(LifecycleStage::kJobs, a);
    lifecycle.stop_later(LifecycleStage::kCancellation, d);
    lifecycle.run(LifecycleStage::kJobs, b);
    lifecycle.start();
    lifecycle.stop();
    EXPECT_EQ(trace, "+a+b+c-d-c-b-a");
}

TEST(Lifecycle, StopsOnceEvenWithoutStart) {
    std::string trace;
    const TracedComponent a{"a", trace};
    Lifecycle lifecycle;
    lifecycle.run(LifecycleStage::kExecutors, a);
    lifecycle.stop();
    lifecycle.stop();
    EXPECT_EQ(trace, "-a");
}

}  // namespace
}  // namespace qdrantd::cluster
