// SPDX-License-Identifier: Apache-2.0
#include "api/rest/http/router.hpp"

#include <fmt/core.h>

#include <qdrantd/model/config/config_checks.hpp>

#include "api/rest/http/query_params.hpp"

namespace qdrantd::rest {

namespace {

constexpr std::size_t kMethods = static_cast<std::size_t>(Method::kOther) + 1;
/// No route has this many segments, so deeper paths need no lookup.
constexpr std::size_t kSegmentsMax = 16;

std::vector<std::string_view> split(std::string_view path) {
    std::vector<std::string_view> segments;
    while (!path.empty() && segments.size() <= kSegmentsMax) {
        const auto end = std::min(path.find('/'), path.size());
        if (end > 0) segments.push_back(path.substr(0, end));
        path.remove_prefix(std::min(end + 1, path.size()));
    }
    return segments;
}

}  // namespace

struct Router::Node {
    std::map<std::string, std::unique_ptr<Node>, std::less<>> literals;
    std::unique_ptr<Node> parameter;
    std::array<Handler, kMethods> handlers;
    std::array<const Route*, kMethods> routes{};
    UploadTarget upload;  // applies to POST only
    bool is_tree = false;
    /// The name of the parameter that leads to this node, or empty for a literal.
    std::string name;

    struct Found {
        const Handler* handler = nullptr;
        const Route* route = nullptr;
        const UploadTarget* upload = nullptr;
        std::vector<std::pair<const Node*, std::string_view>> params;
    };

    // NOLINTNEXTLINE(misc-no-recursion): bounded by kSegmentsMax.
    bool find(Method method, std::span<const std::string_view> segments, Found& found) const {
        if (segments.empty()) {
            const auto& handler = handlers[static_cast<std::size_t>(method)];
            if (handler) found.handler = &handler;
            if (handler) found.route = routes[static_cast<std::size_t>(method)];
            if (handler && upload.path && method == Method::kPost) found.upload = &upload;
            return found.handler != nullptr;
        }
        const auto rest = segments.subspan(1);
        const auto literal = literals.find(segments.front());
        if (literal != literals.end() && literal->second->find(method, rest, found)) return true;
        if (parameter) {
            found.params.emplace_back(parameter.get(), segments.front());
            if (parameter->find(method, rest, found)) return true;
            found.params.pop_back();
        }
        return is_tree && find(method, {}, found);
    }
};

Router::Router() : root_(std::make_unique<Node>()) {}
Router::~Router() = default;

Router::Node& Router::node_of(std::string_view pattern) {
    auto* node = root_.get();
    for (const auto segment : split(pattern)) {
        const bool parameter = segment.front() == '{';
        auto& next = parameter ? node->parameter : node->literals[std::string(segment)];
        if (!next) next = std::make_unique<Node>();
        if (parameter) next->name = std::string(segment.substr(1, segment.size() - 2));
        node = next.get();
    }
    return *node;
}

void Router::add(Method method, std::string_view pattern, Handler handler) {
    auto& node = node_of(pattern);
    const auto* route = find_route(method, pattern);
    if (route == nullptr) unlisted_.emplace_back(pattern);
    node.routes[static_cast<std::size_t>(method)] = route;
    node.handlers[static_cast<std::size_t>(method)] = std::move(handler);
}

void Router::add_tree(Method method, std::string_view pattern, const Handler& handler) {
    add(method, pattern, handler);
    node_of(pattern).is_tree = true;
}

void Router::add_probe(std::string_view pattern, const Handler& handler) {
    add(Method::kGet, pattern, handler);
    add(Method::kHead, pattern, handler);
}

void Router::add_upload(std::string_view pattern, UploadTarget target, Handler handler) {
    add(Method::kPost, pattern, std::move(handler));
    node_of(pattern).upload = std::move(target);
}

Result<Router::Match> Router::match(Method method, std::string_view path) const {
    Match match;
    const auto segments = split(path);
    if (segments.size() > kSegmentsMax) return match;
    Node::Found found;
    if (!root_->find(method, segments, found)) return match;
    for (const auto& [node, text] : found.params) {
        auto decoded = percent_decode(text);
        if (!decoded) {
            return make_error(ErrorCode::kFormat, ErrorReason::kPreformatted,
                              fmt::format("Deserialize error in path parameters: `{}` is not valid "
                                          "percent-encoded UTF-8",
                                          node->name));
        }
        if (node->name == "collection_name") QD_TRY(model::check_collection_name(*decoded));
        match.params.push_back(*std::move(decoded));
    }
    match.handler = found.handler;
    match.route = found.route;
    match.upload = found.upload;
    return match;
}

}  // namespace qdrantd::rest
