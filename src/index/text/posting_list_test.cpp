// SPDX-License-Identifier: Apache-2.0
#include "index/text/posting_list.hpp"

#include <cstdlib>
#include <map>

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <qdrantd/base/random.hpp>

#include "index/text/document_lengths.hpp"

namespace qdrantd::index {
namespace {

TEST(PostingList, BehavesLikeAMapOfCounts) {
    const char* given = std::getenv("QDRANTD_SEED");
    const auto seed = given ? std::strtoull(given, nullptr, 10) : Random::entropy();
    SCOPED_TRACE(fmt::format("replay: QDRANTD_SEED={}", seed));
    Random random(seed);
    PostingList postings;
    std::map<Document, std::uint32_t> counts;
    for (int step = 0; step < 20'000; ++step) {
        // Most documents are dense, and the others have gaps that take two or four bytes.
        const auto document = static_cast<Document>(
            random.chance(0.6) ? random.below(1500)
                               : random.below(50) * (random.chance(0.5) ? 1000 : 80'000'000));
        if (random.chance(step < 12'000 ? 0.9 : 0.2)) {
            const auto count = static_cast<std::uint32_t>(
                random.chance(0.7) ? 1 : 1 + random.below(random.chance(0.9) ? 20 : 100'000));
            postings.add(document, count, 10);
            counts[document] = std::min(count, PostingList::kCountMax);
        } else {
            postings.remove(document);
            counts.erase(document);
        }
        ASSERT_EQ(postings.size(), counts.size());
    }
    Roaring all;
    for (const auto& [document, count] : counts) {
        all.add(document);
        ASSERT_EQ(postings.count_of(document), count);
    }
    EXPECT_EQ(postings.to_bitmap(), all);
    Roaring subset;
    for (int i = 0; i < 800; ++i)
        subset.add(static_cast<Document>(random.below(3000)));
    EXPECT_EQ(postings.common_with(subset), all & subset);
    EXPECT_EQ(postings.count_in(subset), all.and_cardinality(subset));
    for (const auto& [document, count] : counts)
        postings.remove(document);
    EXPECT_EQ(postings.size(), 0U);
    EXPECT_EQ(postings.blocks(), 0U);
}

TEST(PostingList, BoundsHoldForEveryDocumentOfABlock) {
    PostingList postings;
    for (Document document = 0; document < 1000; ++document)
        postings.add(document * 3, 1 + document % 7, 5 + document % 11);
    PostingList::Unpacked block;
    for (std::size_t at = 0; at < postings.blocks(); ++at) {
        postings.unpack(at, block);
        const auto& bounds = postings.bounds(at);
        ASSERT_EQ(bounds.first, block.documents[0]);
        ASSERT_EQ(bounds.last, block.documents[block.size - 1]);
        for (std::size_t i = 0; i < block.size; ++i) {
            ASSERT_LE(block.counts[i], bounds.count_max);
            ASSERT_GE(5 + block.documents[i] / 3 % 11, bounds.shortest);
        }
    }
}

TEST(DocumentLengths, KeepTheirLeadingDigits) {
    DocumentLengths lengths;
    for (const std::uint32_t exact : {0U, 1U, 4095U, 8191U, 8192U, 16'382U, 16'384U, 1U << 20}) {
        lengths.set(3, exact);
        EXPECT_EQ(lengths.of(3), exact);
    }
    lengths.set(3, 8193);
    EXPECT_EQ(lengths.of(3), 8192U);
    lengths.set(3, 16'387);
    EXPECT_EQ(lengths.of(3), 16'384U);
    lengths.set(3, UINT32_MAX);
    EXPECT_EQ(lengths.of(3), DocumentLengths::kLongest);
    EXPECT_EQ(lengths.of(4), 0U);
}

}  // namespace
}  // namespace qdrantd::index
