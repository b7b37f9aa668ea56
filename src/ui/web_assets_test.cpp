// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/ui/web_assets.hpp>

#include <gtest/gtest.h>

namespace qdrantd::ui {
namespace {

TEST(WebAssets, FindsEveryAssetByPath) {
    ASSERT_FALSE(web_assets().empty());
    for (const auto& file : web_assets()) {
        EXPECT_EQ(find_web_asset(file.path), &file) << file.path;
        EXPECT_EQ(file.tag.size(), 16U) << file.path;
    }
    EXPECT_EQ(find_web_asset("no such file"), nullptr);
    EXPECT_EQ(find_web_asset(""), nullptr);
}

TEST(WebAssets, ContainsCompleteIndexPage) {
    const auto* index = find_web_asset("index.html");
    ASSERT_NE(index, nullptr);
    EXPECT_TRUE(index->content.starts_with("<!doctype html>")) << index->content.substr(0, 40);
    EXPECT_NE(index->content.find("</html>"), std::string_view::npos);
}

}  // namespace
}  // namespace qdrantd::ui
