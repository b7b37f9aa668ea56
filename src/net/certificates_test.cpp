// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/net/certificates.hpp>

#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include "net/ca_bundle.hpp"
#include "net/made_certificate.hpp"

namespace qdrantd::net {
namespace {

class CertificatesTest : public ::testing::Test {
  protected:
    CertificatesTest() { std::filesystem::create_directories(folder_); }
    ~CertificatesTest() override { std::filesystem::remove_all(folder_); }

    std::string write(const std::string& name, const std::string& text) const {
        std::ofstream(folder_ + name, std::ios::trunc) << text;
        return folder_ + name;
    }
    CertificateOptions files(const MadeCertificate& made) const {
        return {{"tls.cert", write("cert.pem", made.certificate)},
                {"tls.key", write("key.pem", made.key)},
                {"tls.ca_cert", write("ca.pem", made.certificate)}};
    }
    static std::string refusal(const CertificateOptions& options) {
        const auto loaded = Certificates::load(options);
        EXPECT_FALSE(loaded.ok());
        return loaded.ok() ? "" : loaded.error().message;
    }

    const std::string folder_ =
        ::testing::TempDir() + "/certificates_test." + std::to_string(::getpid()) + "/";
};

TEST_F(CertificatesTest, NamesTheSettingAndTheFileThatCannotBeUsed) {
    const auto mine = make_certificate("mine");
    const auto good = files(mine);
    auto options = good;
    options.certificate.path = folder_ + "absent.pem";
    EXPECT_EQ(refusal(options), "tls.cert: no file " + folder_ + "absent.pem");
    options = good;
    options.key.path = write("text.pem", "no key");
    EXPECT_TRUE(refusal(options).starts_with("tls.key: " + folder_ + "text.pem holds no key"));
    options.key.path = write("other.pem", make_certificate("other").key);
    EXPECT_TRUE(refusal(options).starts_with("tls.key: " + folder_ +
                                             "other.pem is not the key of the certificate"));
    options = good;
    options.certificate.path = write("text.pem", mine.key);
    EXPECT_TRUE(
        refusal(options).starts_with("tls.cert: " + folder_ + "text.pem holds no certificate"));
    options = good;
    options.authorities.path = write("text.pem", "");
    EXPECT_TRUE(
        refusal(options).starts_with("tls.ca_cert: " + folder_ + "text.pem holds no certificate"));
}

TEST_F(CertificatesTest, FindsTheCaBundleOfOtherDistributions) {
    std::filesystem::create_directories(folder_ + "etc/ssl/certs");
    EXPECT_EQ(find_ca_bundle(folder_), "");
    write("etc/ssl/ca-bundle.pem", "");
    EXPECT_EQ(find_ca_bundle(folder_), folder_ + "/etc/ssl/ca-bundle.pem");
    write("etc/ssl/certs/ca-certificates.crt", "");
    EXPECT_EQ(find_ca_bundle(folder_), folder_ + "/etc/ssl/certs/ca-certificates.crt");
}

TEST_F(CertificatesTest, TakesARenewedPairAndKeepsTheOldOneWhereTheNewIsBroken) {
    const auto first = make_certificate("first");
    const auto loaded = Certificates::load(files(first));
    ASSERT_TRUE(loaded.ok()) << loaded.error().message;
    auto& certificates = **loaded;
    const auto context = certificates.for_http();
    EXPECT_TRUE(certificates.renew().ok());
    EXPECT_EQ(certificates.for_http(), context) << "nothing had changed";

    // The certificate is there before its key.
    const auto second = make_certificate("second");
    write("cert.pem", second.certificate);
    EXPECT_FALSE(certificates.renew().ok());
    EXPECT_EQ(certificates.texts()->certificate, first.certificate);
    EXPECT_EQ(certificates.for_http(), context);
    write("key.pem", second.key);
    EXPECT_TRUE(certificates.renew().ok());
    EXPECT_EQ(certificates.texts()->certificate, second.certificate);
    EXPECT_NE(certificates.for_http(), context);
}

}  // namespace
}  // namespace qdrantd::net
