// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/index/bounded_heap.hpp>

#include <gtest/gtest.h>

namespace qdrantd::index {
namespace {

TEST(BoundedHeapTest, KeepsTheBestEntriesInOrder) {
    BoundedHeap<int, std::greater<>> heap(3);
    for (const int value : {4, 9, 1})
        EXPECT_TRUE(heap.insert(value));
    EXPECT_TRUE(heap.full());
    EXPECT_FALSE(heap.insert(1));  // A tie does not displace an entry.
    EXPECT_TRUE(heap.insert(7));
    EXPECT_EQ(heap.worst(), 4);
    EXPECT_EQ(heap.release(), (std::vector<int>{9, 7, 4}));
    EXPECT_EQ(heap.size(), 0U);
}

TEST(BoundedHeapTest, AcceptsNothingWithoutCapacity) {
    BoundedHeap<int> heap;
    EXPECT_FALSE(heap.insert(1));
    heap.reset(1);
    EXPECT_TRUE(heap.insert(1));
}

}  // namespace
}  // namespace qdrantd::index
