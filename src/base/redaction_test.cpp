// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/base/redaction.hpp>

#include <gtest/gtest.h>

namespace qdrantd {
namespace {

TEST(Redaction, RemovesCredentialsFromUrls) {
    EXPECT_EQ(redact_credentials("b of https://ann:a@b@one:6333/x to http://two/y@z?u=@"),
              "b of https://one:6333/x to http://two/y@z?u=@");
    EXPECT_EQ(redact_credentials("ann@host, and no URL"), "ann@host, and no URL");
    EXPECT_EQ(redact_credentials("http://ann:secret@"), "http://");
}

}  // namespace
}  // namespace qdrantd
