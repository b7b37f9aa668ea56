// SPDX-License-Identifier: Apache-2.0
// Locates the system's CA bundle at run time. libcurl's default path is fixed when it is built, and
// the portable packages carry Debian's build to distributions that keep the bundle elsewhere.
// Thread safety: free function.
#pragma once

#include <array>
#include <filesystem>
#include <string>
#include <system_error>

namespace qdrantd::net {

/// The first of the usual bundles that exists below `root`; empty if there is none.
inline std::string find_ca_bundle(const std::string& root = {}) {
    constexpr std::array kBundles{
        "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Arch, Gentoo
        "/etc/pki/tls/certs/ca-bundle.crt",                   // RHEL, Amazon Linux
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora
        "/etc/ssl/ca-bundle.pem",                             // SUSE
        "/etc/ssl/cert.pem",                                  // Alpine
    };
    for (const auto* bundle : kBundles) {
        std::error_code absent;
        if (std::filesystem::is_regular_file(root + bundle, absent)) return root + bundle;
    }
    return {};
}

}  // namespace qdrantd::net
