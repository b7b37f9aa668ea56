// SPDX-License-Identifier: Apache-2.0
// Serves the web UI at /dashboard.
#include <filesystem>

#include <fmt/format.h>

#include <qdrantd/ui/web_assets.hpp>

#include "api/rest/handlers/routes.hpp"
#include "api/rest/http/error_response.hpp"

namespace qdrantd::rest {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view kDashboardPath = "/dashboard";
constexpr std::string_view kIndex = "index.html";
/// The web UI loads nothing from other origins and runs no inline scripts.
constexpr std::string_view kPolicy =
    "content-security-policy: default-src 'self'; style-src 'self' 'unsafe-inline'; "
    "img-src 'self' data: blob:; worker-src 'self' blob:; connect-src 'self'; "
    "frame-ancestors 'none'; base-uri 'none'; form-action 'none'\r\n"
    "referrer-policy: no-referrer\r\n";
constexpr std::string_view kNoSniff = "x-content-type-options: nosniff\r\n";

std::string_view type_of(std::string_view path) {
    struct Type {
        std::string_view end, name;
    };
    constexpr std::array kTypes{
        Type{".html", "text/html; charset=utf-8"},
        Type{".js", "text/javascript; charset=utf-8"},
        Type{".mjs", "text/javascript; charset=utf-8"},
        Type{".css", "text/css; charset=utf-8"},
        Type{".json", "application/json"},
        Type{".map", "application/json"},
        Type{".webmanifest", "application/manifest+json"},
        Type{".svg", "image/svg+xml"},
        Type{".png", "image/png"},
        Type{".jpg", "image/jpeg"},
        Type{".gif", "image/gif"},
        Type{".ico", "image/x-icon"},
        Type{".woff", "font/woff"},
        Type{".woff2", "font/woff2"},
        Type{".wasm", "application/wasm"},
        Type{".txt", "text/plain; charset=utf-8"},
    };
    for (const auto& type : kTypes) {
        if (path.ends_with(type.end)) return type.name;
    }
    return "application/octet-stream";
}

/// Returns the requested file relative to the web UI's root, or nullopt if the path would escape
/// it.
std::optional<std::string> requested_file(std::string_view subpath) {
    auto path = percent_decode(subpath);
    if (!path || path->find('\0') != std::string::npos) return std::nullopt;
    fs::path relative;
    for (const auto& part : fs::path(*path).relative_path()) {
        if (part == "..") return std::nullopt;
        if (!part.empty() && part != ".") relative /= part;
    }
    return relative.empty() ? std::string(kIndex) : relative.string();
}

/// Serves a file from the configured directory. Its ETag consists of its modification time and
/// size.
std::optional<Response> custom_file(const std::string& directory, const std::string& name) {
    std::error_code error;
    const auto path = fs::path(directory) / name;
    if (!fs::is_regular_file(path, error)) return std::nullopt;
    const auto size = fs::file_size(path, error);
    if (error) return std::nullopt;
    const auto modified = fs::last_write_time(path, error).time_since_epoch().count();
    Response response;
    response.file = FileBody{path.string(), 0, size, nullptr};
    response.headers = fmt::format("etag: \"{:x}-{:x}\"\r\n", modified, size);
    return response;
}

Response built_in_file(const ui::WebAsset& file) {
    Response response;
    response.body = std::string(file.content);
    response.headers = fmt::format("etag: \"{}\"\r\n{}", file.tag, kPolicy);
    return response;
}

Response web_ui_response(const std::string& directory, const Request& request) {
    const auto subpath = std::string_view(request.path)
                             .substr(request.path.find(kDashboardPath) + kDashboardPath.size());
    if (subpath.empty()) {
        // The web UI uses relative URLs, so it needs the trailing slash. The redirect is relative
        // too, because a proxy may serve the UI under another prefix.
        Response moved;
        moved.status = 302;
        moved.content_type = {};
        moved.headers = fmt::format("location: {}/\r\n", kDashboardPath.substr(1));
        return moved;
    }
    const auto name = requested_file(subpath);
    if (!name) return empty_not_found();
    std::error_code error;
    std::optional<Response> found;
    if (!directory.empty() && fs::is_regular_file(fs::path(directory) / kIndex, error)) {
        found = custom_file(directory, *name);
    } else if (const auto* file = ui::find_web_asset(*name)) {
        found = built_in_file(*file);
    }
    if (!found) return empty_not_found();
    found->content_type = type_of(*name);
    found->headers += kNoSniff;
    // Browsers must revalidate with the ETag on every use.
    found->headers += "cache-control: no-cache\r\n";
    const auto tag = std::string_view(found->headers).substr(6, found->headers.find('\r') - 6);
    if (request.if_none_match.find(tag) == std::string::npos) return *std::move(found);
    Response not_modified;
    not_modified.status = 304;
    not_modified.content_type = {};
    not_modified.headers = std::move(found->headers);
    return not_modified;
}

}  // namespace

void add_web_ui_routes(Router& router, const Services& services) {
    const Handler handler = [&services](Request& request, Responder responder) {
        responder.send(web_ui_response(services.options.web_ui_dir, request));
    };
    router.add_tree(Method::kGet, kDashboardPath, handler);
    router.add_tree(Method::kHead, kDashboardPath, handler);
}

}  // namespace qdrantd::rest
