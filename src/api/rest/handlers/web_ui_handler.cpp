// SPDX-License-Identifier: Apache-2.0
// The web page at /dashboard (spec operations.md §6).
#include <filesystem>

#include <fmt/format.h>

#include <qdrantd/ui/web_assets.hpp>

#include "api/rest/http/error_response.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view kPlace = "/dashboard";
constexpr std::string_view kIndex = "index.html";
/// The page loads nothing from elsewhere and runs no script that is not a file of its own.
constexpr std::string_view kPolicy =
    "content-security-policy: default-src 'self'; style-src 'self' 'unsafe-inline'; "
    "img-src 'self' data: blob:; worker-src 'self' blob:; connect-src 'self'; "
    "frame-ancestors 'none'; base-uri 'none'; form-action 'none'\r\n"
    "referrer-policy: no-referrer\r\n";
constexpr std::string_view kNoGuess = "x-content-type-options: nosniff\r\n";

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

/// The file that is asked for, below the page's folder; nothing for a path that leads out of it.
std::optional<std::string> file_asked(std::string_view below) {
    auto path = percent_decode(below);
    if (!path || path->find('\0') != std::string::npos) return std::nullopt;
    fs::path relative;
    for (const auto& part : fs::path(*path).relative_path()) {
        if (part == "..") return std::nullopt;
        if (!part.empty() && part != ".") relative /= part;
    }
    return relative.empty() ? std::string(kIndex) : relative.string();
}

/// The operator's own files are told by their time and size.
std::optional<Response> operators_file(const std::string& directory, const std::string& name) {
    std::error_code error;
    const auto path = fs::path(directory) / name;
    if (!fs::is_regular_file(path, error)) return std::nullopt;
    const auto size = fs::file_size(path, error);
    if (error) return std::nullopt;
    const auto written = fs::last_write_time(path, error).time_since_epoch().count();
    Response response;
    response.file = FileBody{path.string(), 0, size, nullptr};
    response.headers = fmt::format("etag: \"{:x}-{:x}\"\r\n", written, size);
    return response;
}

Response built_in_file(const ui::WebAsset& file) {
    Response response;
    response.body = std::string(file.content);
    response.headers = fmt::format("etag: \"{}\"\r\n{}", file.tag, kPolicy);
    return response;
}

Response page_answer(const std::string& directory, const Request& request) {
    const auto below =
        std::string_view(request.path).substr(request.path.find(kPlace) + kPlace.size());
    if (below.empty()) {
        // The page names its files by where it is. Relative, for a proxy may serve it elsewhere.
        Response moved;
        moved.status = 302;
        moved.content_type = {};
        moved.headers = fmt::format("location: {}/\r\n", kPlace.substr(1));
        return moved;
    }
    const auto name = file_asked(below);
    if (!name) return empty_not_found();
    std::error_code error;
    std::optional<Response> found;
    if (!directory.empty() && fs::is_regular_file(fs::path(directory) / kIndex, error)) {
        found = operators_file(directory, *name);
    } else if (const auto* file = ui::find_web_asset(*name)) {
        found = built_in_file(*file);
    }
    if (!found) return empty_not_found();
    found->content_type = type_of(*name);
    found->headers += kNoGuess;
    // Always asked whether it is the newest one, which the tag answers.
    found->headers += "cache-control: no-cache\r\n";
    const auto tag = std::string_view(found->headers).substr(6, found->headers.find('\r') - 6);
    if (request.if_none_match.find(tag) == std::string::npos) return *std::move(found);
    Response same;
    same.status = 304;
    same.content_type = {};
    same.headers = std::move(found->headers);
    return same;
}

}  // namespace

void add_web_ui_routes(Router& router, const Services& services) {
    const Handler handler = [&services](Request& request, Responder responder) {
        responder.send(page_answer(services.options.web_ui_dir, request));
    };
    router.add_tree(Method::kGet, kPlace, handler);
    router.add_tree(Method::kHead, kPlace, handler);
}

}  // namespace qdrantd::rest
