// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/net/peer_certificate.hpp>

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <memory>

#include <fmt/format.h>

namespace qdrantd::net {

namespace {

struct FreeCertificateList {
    void operator()(STACK_OF(X509) * list) const { sk_X509_pop_free(list, X509_free); }
};
using CertificateList = std::unique_ptr<STACK_OF(X509), FreeCertificateList>;

CertificateList parse_certificates(const std::string& pem) {
    CertificateList list(sk_X509_new_null());
    const std::unique_ptr<BIO, int (*)(BIO*)> input(
        BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
    while (auto* certificate = PEM_read_bio_X509_AUX(input.get(), nullptr, nullptr, nullptr)) {
        if (sk_X509_push(list.get(), certificate) <= 0) X509_free(certificate);
    }
    return list;
}

std::string asn1_bytes(const ASN1_STRING* text) {
    return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)),
            static_cast<std::size_t>(ASN1_STRING_length(text))};
}

std::string ip_address_text(const std::string& bytes) {
    std::array<char, INET6_ADDRSTRLEN> text{};
    if (bytes.size() == sizeof(in_addr) || bytes.size() == sizeof(in6_addr)) {
        ::inet_ntop(bytes.size() == sizeof(in_addr) ? AF_INET : AF_INET6, bytes.data(), text.data(),
                    text.size());
    }
    return text.data();
}

/// The subject alternative names, or the common name if there are none.
std::vector<std::string> certified_hosts(const X509* certificate) {
    const std::unique_ptr<GENERAL_NAMES, void (*)(GENERAL_NAMES*)> names(
        static_cast<GENERAL_NAMES*>(
            X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)),
        GENERAL_NAMES_free);
    std::vector<std::string> hosts;
    for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
        int type = 0;
        const auto* value = static_cast<const ASN1_STRING*>(
            GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type));
        if (type == GEN_DNS) hosts.push_back(asn1_bytes(value));
        if (type == GEN_IPADD) hosts.push_back(ip_address_text(asn1_bytes(value)));
    }
    const auto* subject = X509_get_subject_name(certificate);
    const int common_name = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    if (hosts.empty() && common_name >= 0)
        hosts.push_back(
            asn1_bytes(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, common_name))));
    return hosts;
}

/// Lowercase, and without a trailing dot or an IPv6 zone.
std::string canonical_host(std::string_view host) {
    std::string text(host.substr(0, host.find('%')));
    if (text.ends_with('.')) text.pop_back();
    for (auto& c : text) {
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    }
    return text;
}

/// Accepts whatever gRPC accepts. X509_check_host() does not: it rejects underscores under a
/// wildcard, for example, and would turn away a peer that works.
bool matches_host(std::string_view certified, std::string_view dialed) {
    const auto pattern = canonical_host(certified);
    const auto host = canonical_host(dialed);
    const auto dot = host.find('.');
    return pattern == host || (dot != std::string::npos && pattern == "*" + host.substr(dot));
}

/// Why the chain does not verify against the CAs; empty if it does.
std::string verification_error(const CertificateList& chain,
                               const CertificateList& ca_certificates) {
    const std::unique_ptr<X509_STORE_CTX, void (*)(X509_STORE_CTX*)> context(X509_STORE_CTX_new(),
                                                                             X509_STORE_CTX_free);
    if (!context || X509_STORE_CTX_init(context.get(), nullptr, sk_X509_value(chain.get(), 0),
                                        chain.get()) != 1)
        return "out of memory";
    X509_STORE_CTX_set0_trusted_stack(context.get(), ca_certificates.get());
    X509_STORE_CTX_set_flags(context.get(), X509_V_FLAG_PARTIAL_CHAIN);
    if (X509_verify_cert(context.get()) == 1) return {};
    return X509_verify_cert_error_string(X509_STORE_CTX_get_error(context.get()));
}

}  // namespace

std::vector<CertificateProblem> check_peer_certificate(const PemBundle& texts,
                                                       std::string_view host) {
    const auto chain = parse_certificates(texts.certificate);
    auto* own = sk_X509_value(chain.get(), 0);
    std::vector<CertificateProblem> problems;
    if (own == nullptr) {
        ERR_clear_error();
        problems.push_back({"is not in PEM format"});
        return problems;
    }
    for (const auto& [purpose, usage] : {std::pair(X509_PURPOSE_SSL_SERVER, "serverAuth"),
                                         std::pair(X509_PURPOSE_SSL_CLIENT, "clientAuth")}) {
        if (X509_check_purpose(own, purpose, 0) > 0) continue;
        problems.push_back(
            {fmt::format("does not permit {}; issue one with the key usage digitalSignature and "
                         "the extended key "
                         "usages serverAuth and clientAuth",
                         usage)});
    }
    const auto hosts = certified_hosts(own);
    const auto matches = [host](const std::string& name) { return matches_host(name, host); };
    if (!host.empty() && std::none_of(hosts.begin(), hosts.end(), matches)) {
        problems.push_back({fmt::format(
            "is valid for [{}], but other peers connect to {}; add that host to its subjectAltName "
            "or change --uri",
            fmt::join(hosts, ", "), host)});
    }
    const auto error = verification_error(chain, parse_certificates(texts.ca_certificates));
    if (!error.empty()) {
        problems.push_back(
            {fmt::format(
                 "does not verify against tls.ca_cert ({}); check its dates, its issuer, and that "
                 "intermediate certificates follow it in the file",
                 error),
             false});
    }
    ERR_clear_error();
    return problems;
}

}  // namespace qdrantd::net
