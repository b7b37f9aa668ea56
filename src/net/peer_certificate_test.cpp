// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/net/peer_certificate.hpp>

#include <gtest/gtest.h>

#include "net/testing/test_certificate.hpp"

namespace qdrantd::net {
namespace {

PemBundle self_trusted(const CertificateExtensions& extensions, long valid_seconds = 3600) {
    const auto generated = make_certificate("common-name", valid_seconds, extensions);
    return {generated.certificate, generated.key, generated.certificate};
}

void expect_problem(const PemBundle& texts, std::string_view host, std::string_view part,
                    bool fatal) {
    const auto problems = check_peer_certificate(texts, host);
    ASSERT_EQ(problems.size(), 1U) << host << part;
    EXPECT_NE(problems[0].message.find(part), std::string::npos) << problems[0].message;
    EXPECT_EQ(problems[0].fatal, fatal);
}

TEST(PeerCertificate, MustNameTheHostThatPeersDial) {
    const auto texts =
        self_trusted({{NID_subject_alt_name, "DNS:Peer-1,DNS:*.db.test,IP:127.0.0.1,IP:::1"}});
    for (const auto* host : {"peer-1", "PEER-1.", "a_1.db.test", "127.0.0.1", "::1", ""})
        EXPECT_TRUE(check_peer_certificate(texts, host).empty()) << host;
    for (const auto* host : {"peer-2", "db.test", "a.b.db.test", "127.0.0.2", "common-name"})
        expect_problem(texts, host, "is valid for [Peer-1, *.db.test, 127.0.0.1, ::1]", true);
    EXPECT_TRUE(check_peer_certificate(self_trusted({}), "common-name").empty());
}

TEST(PeerCertificate, MustPermitBothRoles) {
    expect_problem(self_trusted({{NID_ext_key_usage, "serverAuth"}}), "", "permit clientAuth",
                   true);
    expect_problem(self_trusted({{NID_ext_key_usage, "clientAuth"}}), "", "permit serverAuth",
                   true);
    EXPECT_TRUE(
        check_peer_certificate(self_trusted({{NID_ext_key_usage, "serverAuth,clientAuth"}}), "")
            .empty());
}

TEST(PeerCertificate, VerificationFailuresAreNotFatal) {
    auto texts = self_trusted({});
    texts.ca_certificates = make_certificate("another").certificate;
    expect_problem(texts, "", "does not verify against tls.ca_cert", false);
    expect_problem(self_trusted({}, -60), "", "expired", false);
}

}  // namespace
}  // namespace qdrantd::net
