// SPDX-License-Identifier: Apache-2.0
// From method and path to a handler. Literal segments win over parameters; a literal without a
// handler for the method falls back to a parameter (`GET /collections/aliases` is the collection of
// that name). Empty segments are skipped, so trailing and doubled slashes do not matter.
// Thread safety: add() before use, match() from any thread afterwards.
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
/// Of a body that is a file.
struct UploadTarget {
    /// Whether the request, without its body, is one to be served.
    std::function<Status(const Request&)> check;
    /// A new name for the file that the body is written to. May block on the disk.
    std::function<Result<std::string>()> path;
};

class Router {
  public:
    struct Match {
        const Handler* handler = nullptr;  // null: unknown path or wrong method
        const Route* route = nullptr;      // null as well where the table of routes lacks it
        std::vector<std::string> params;
        const UploadTarget* upload = nullptr;  // the body goes into a file
    };

    Router();
    ~Router();

    /// Pattern such as `/collections/{collection_name}/points`.
    void add(Method method, std::string_view pattern, Handler handler);
    /// Serves all paths below the pattern, too, as long as no other one fits.
    void add_tree(Method method, std::string_view pattern, const Handler& handler);
    /// A GET that monitors also send as HEAD.
    void add_probe(std::string_view pattern, const Handler& handler);
    /// A POST whose body is a file.
    void add_upload(std::string_view pattern, UploadTarget target, Handler handler);
    /// Errors: kFormat when a parameter's percent-encoding is broken, kValidation when it is no
    /// possible name.
    [[nodiscard]] Result<Match> match(Method method, std::string_view path) const;
    /// Routes with a handler that the table of routes lacks.
    [[nodiscard]] const std::vector<std::string>& unlisted() const { return unlisted_; }

  private:
    struct Node;
    Node& node_of(std::string_view pattern);
    std::unique_ptr<Node> root_;
    std::vector<std::string> unlisted_;
};

}  // namespace qdrantd::rest
