// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/p2p/peer_uri.hpp>

#include <algorithm>
#include <charconv>

#include <fmt/core.h>

#include <qdrantd/base/url_scheme.hpp>

namespace qdrantd::p2p {

namespace {

constexpr std::size_t kHostMax = 253;

bool take_prefix(std::string_view& text, std::string_view prefix) {
    if (!text.starts_with(prefix)) return false;
    text.remove_prefix(prefix.size());
    return true;
}

bool is_host_character(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '.' || c == '_';
}

bool is_address_character(char c) {
    return (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F') || (c >= '0' && c <= '9') || c == ':' ||
           c == '.' || c == '%';
}

std::string lower(std::string_view text) {
    std::string out(text);
    for (auto& c : out) {
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    }
    return out;
}

bool is_ipv4(std::string_view host) {
    return std::all_of(host.begin(), host.end(),
                       [](char c) { return (c >= '0' && c <= '9') || c == '.'; }) &&
           std::count(host.begin(), host.end(), '.') == 3;
}

bool is_ipv6(std::string_view host) { return host.find(':') != std::string_view::npos; }

bool read_port(std::string_view text, std::uint16_t& port) {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), port);
    return error == std::errc() && end == text.data() + text.size() && port != 0;
}

}  // namespace

Result<PeerUri> PeerUri::parse(std::string_view text) {
    const auto invalid = [&](std::string_view problem) {
        return Error{ErrorCode::kBadInput,
                     fmt::format("peer URI '{}' {}", text.substr(0, 300), problem)};
    };
    auto rest = text;
    PeerUri uri;
    if (const auto end = rest.find("://"); end != std::string_view::npos) {
        const auto scheme = url_scheme(rest);
        uri.tls = scheme == "https";
        if (!uri.tls && scheme != "http") return invalid("must begin with http:// or https://");
        rest.remove_prefix(end + 3);
    }
    if (rest.ends_with('/')) rest.remove_suffix(1);
    if (take_prefix(rest, "[")) {
        const auto end = rest.find(']');
        if (end == std::string_view::npos) return invalid("lacks the closing bracket");
        uri.host = rest.substr(0, end);
        rest.remove_prefix(end + 1);
        if (!is_ipv6(uri.host) ||
            !std::all_of(uri.host.begin(), uri.host.end(), is_address_character)) {
            return invalid("has no IPv6 address between its brackets");
        }
    } else {
        const auto end = std::min(rest.find(':'), rest.size());
        uri.host = rest.substr(0, end);
        rest.remove_prefix(end);
        if (!std::all_of(uri.host.begin(), uri.host.end(), is_host_character)) {
            return invalid("has an invalid character in its host name");
        }
    }
    if (uri.host.empty()) return invalid("names no host");
    if (uri.host.size() > kHostMax) return invalid("has a host name that is too long");
    if (!rest.empty() && (!take_prefix(rest, ":") || !read_port(rest, uri.port))) {
        return invalid("has no valid port");
    }
    return uri;
}

std::string PeerUri::text() const {
    return fmt::format("{}://{}{}{}:{}/", tls ? "https" : "http", is_ipv6(host) ? "[" : "", host,
                       is_ipv6(host) ? "]" : "", port);
}

std::string PeerUri::target() const {
    if (is_ipv6(host)) return fmt::format("ipv6:[{}]:{}", host, port);
    if (is_ipv4(host)) return fmt::format("ipv4:{}:{}", host, port);
    return fmt::format("dns:///{}:{}", host, port);
}

Result<std::string> caller_host(std::string_view grpc_peer) {
    auto rest = grpc_peer;
    const auto unknown = [&] {
        return Error{
            ErrorCode::kBadInput,
            fmt::format("cannot determine the address of caller '{}'", grpc_peer.substr(0, 100))};
    };
    if (take_prefix(rest, "ipv4:")) {
        const auto host = rest.substr(0, rest.rfind(':'));
        if (!is_ipv4(host)) return unknown();
        return std::string(host);
    }
    if (!take_prefix(rest, "ipv6:")) return unknown();
    std::string_view end = "]";
    if (take_prefix(rest, "%5B")) {
        end = "%5D";
    } else if (!take_prefix(rest, "[")) {
        return unknown();
    }
    auto host = lower(rest.substr(0, rest.find(end)));
    // The zone of a link-local address means nothing elsewhere.
    host.resize(std::min(host.find('%'), host.size()));
    if (host.starts_with("::ffff:") && is_ipv4(std::string_view(host).substr(7))) {
        return host.substr(7);
    }
    if (!is_ipv6(host) || !std::all_of(host.begin(), host.end(), is_address_character)) {
        return unknown();
    }
    return host;
}

}  // namespace qdrantd::p2p
