// SPDX-License-Identifier: Apache-2.0
// Maps a method and a path to a handler. Literal segments take precedence over parameters, but a
// literal without a handler for the method falls back to a parameter: `GET /collections/aliases`
// gets the collection named `aliases`. Empty segments are skipped, so trailing and doubled slashes
// do not matter.
// Thread safety: finish all add() calls first; match() is then safe from any thread.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <qdrantd/base/result.hpp>

#include "api/rest/http/message.hpp"
#include "api/rest/route_table.hpp"

namespace qdrantd::rest {

using Handler = std::function<void(Request&, Responder)>;
/// The callbacks of a route whose body is streamed to a file.
struct UploadTarget {
    /// Validates the request before its body is read.
    std::function<Status(const Request&)> check;
    /// Returns a new path for the uploaded file. It may block on disk I/O.
    std::function<Result<std::string>()> path;
};

class Router {
  public:
    struct Match {
        const Handler* handler = nullptr;  // null: unknown path or wrong method
        const Route* route = nullptr;      // also null for an unlisted route
        std::vector<std::string> params;
        const UploadTarget* upload = nullptr;  // set if the body is streamed to a file
    };

    Router();
    ~Router();

    /// `pattern` has the form `/collections/{collection_name}/points`.
    void add(Method method, std::string_view pattern, Handler handler);
    /// Also serves every path below the pattern that matches no other route.
    void add_tree(Method method, std::string_view pattern, const Handler& handler);
    /// Adds a route for both GET and HEAD, because monitoring probes use either.
    void add_probe(std::string_view pattern, const Handler& handler);
    /// Adds a POST route whose body is streamed to a file.
    void add_upload(std::string_view pattern, UploadTarget target, Handler handler);
    /// Errors: kFormat if a parameter's percent-encoding is malformed, and kValidation for an
    /// invalid collection name.
    [[nodiscard]] Result<Match> match(Method method, std::string_view path) const;
    /// Returns the patterns that have a handler but are missing from the route table.
    [[nodiscard]] const std::vector<std::string>& unlisted() const { return unlisted_; }

  private:
    struct Node;
    Node& node_of(std::string_view pattern);
    std::unique_ptr<Node> root_;
    std::vector<std::string> unlisted_;
};

}  // namespace qdrantd::rest
