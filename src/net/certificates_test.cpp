// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/net/certificates.hpp>

#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include "net/ca_bundle.hpp"
#include "net/testing/test_certificate.hpp"

namespace qdrantd::net {
namespace {

class CertificatesTest : public ::testing::Test {
  protected:
    CertificatesTest() { std::filesystem::create_directories(directory_); }
    ~CertificatesTest() override { std::filesystem::remove_all(directory_); }

    std::string write(const std::string& name, const std::string& text) const {
        std::ofstream(directory_ + name, std::ios::trunc) << text;
        return directory_ + name;
    }
    CertificateOptions files(const TestCertificate& generated) const {
        return {{"tls.cert", write("cert.pem", generated.certificate)},
                {"tls.key", write("key.pem", generated.key)},
                {"tls.ca_cert", write("ca.pem", generated.certificate)}};
    }
    static std::string rejection(const CertificateOptions& options) {
        const auto loaded = Certificates::load(options);
        EXPECT_FALSE(loaded.ok());
        return loaded.ok() ? "" : loaded.error().message;
    }

    const std::string directory_ =
        ::testing::TempDir() + "/certificates_test." + std::to_string(::getpid()) + "/";
};

TEST_F(CertificatesTest, NamesTheSettingAndTheFileThatCannotBeUsed) {
    const auto server_pair = make_certificate("mine");
    const auto good = files(server_pair);
    auto options = good;
    options.certificate.path = directory_ + "absent.pem";
    EXPECT_EQ(rejection(options), "tls.cert: no file " + directory_ + "absent.pem");
    options = good;
    options.key.path = write("text.pem", "no key");
    EXPECT_TRUE(rejection(options).starts_with("tls.key: " + directory_ +
                                               "text.pem holds no unencrypted private key"));
    options.key.path = write("other.pem", make_certificate("other").key);
    EXPECT_TRUE(rejection(options).starts_with("tls.key: " + directory_ +
                                               "other.pem is not the key of the certificate"));
    options = good;
    options.certificate.path = write("text.pem", server_pair.key);
    EXPECT_TRUE(rejection(options).starts_with("tls.cert: " + directory_ +
                                               "text.pem holds no certificate"));
    options = good;
    options.ca_certificates.path = write("text.pem", "");
    EXPECT_TRUE(rejection(options).starts_with("tls.ca_cert: " + directory_ +
                                               "text.pem holds no certificate"));
}

TEST_F(CertificatesTest, FindsTheCaBundleOfOtherDistributions) {
    std::filesystem::create_directories(directory_ + "etc/ssl/certs");
    EXPECT_EQ(find_ca_bundle(directory_), "");
    write("etc/ssl/ca-bundle.pem", "");
    EXPECT_EQ(find_ca_bundle(directory_), directory_ + "/etc/ssl/ca-bundle.pem");
    write("etc/ssl/certs/ca-certificates.crt", "");
    EXPECT_EQ(find_ca_bundle(directory_), directory_ + "/etc/ssl/certs/ca-certificates.crt");
}

TEST_F(CertificatesTest, ReloadsRenewedPairAndKeepsOldOneIfNewIsInvalid) {
    const auto first = make_certificate("first");
    const auto loaded = Certificates::load(files(first));
    ASSERT_TRUE(loaded.ok()) << loaded.error().message;
    auto& certificates = **loaded;
    const auto context = certificates.http_context();
    EXPECT_TRUE(certificates.reload().ok());
    EXPECT_EQ(certificates.http_context(), context) << "nothing had changed";

    // The certificate is replaced before its key.
    const auto second = make_certificate("second");
    write("cert.pem", second.certificate);
    EXPECT_FALSE(certificates.reload().ok());
    EXPECT_EQ(certificates.texts()->certificate, first.certificate);
    EXPECT_EQ(certificates.http_context(), context);
    write("key.pem", second.key);
    EXPECT_TRUE(certificates.reload().ok());
    EXPECT_EQ(certificates.texts()->certificate, second.certificate);
    EXPECT_NE(certificates.http_context(), context);
}

}  // namespace
}  // namespace qdrantd::net
