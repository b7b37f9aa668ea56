// SPDX-License-Identifier: Apache-2.0
// Who calls, and whether he may: asked before the body is read.
#include <boost/asio/use_awaitable.hpp>

#include <qdrantd/audit/completed_request.hpp>
#include <qdrantd/cluster/services/required_point.hpp>

#include "api/rest/server/request_record.hpp"
#include "api/rest/server/session.hpp"

// As in session.cpp.
#pragma GCC diagnostic ignored "-Wmismatched-new-delete"

namespace qdrantd::rest {

namespace asio = boost::asio;
namespace http = boost::beast::http;

asio::awaitable<Status> Session::admit(Request& request, bool is_served) {
    const auto& authenticator = worker_.options().authenticator;
    if (!authenticator || !authenticator->is_enabled()) co_return Status();
    const auto right = request.route != nullptr ? request.route->right : access::Permission::kManage;
    if (right == access::Permission::kOpen || is_preflight(request)) co_return Status();
    auto caller = authenticator->admit({header("api-key"), header(http::field::authorization)});
    if (!caller.ok()) co_return std::move(caller).error();
    request.caller = *std::move(caller);
    // What is not there is told to whoever has a credential.
    if (!is_served) co_return Status();
    auto allowed = access::check(*request.caller, right, collection_of(request));
    if (allowed.ok() && request.caller->required) co_return co_await verify_required_point(request.caller);
    co_return allowed;
}

void Session::add_origin(RequestRecord& served) const {
    const auto first = [this](const auto& names) {
        for (const std::string_view name : names) {
            if (const auto value = header(name); !value.empty()) return std::string(value);
        }
        return std::string();
    };
    served.tracing_id = first(audit::kTracingHeaders);
    served.forwarded = first(audit::kForwardedHeaders);
}

bool Session::is_preflight(const Request& request) const {
    return worker_.options().enable_cors && request.method == Method::kOptions &&
           !header(http::field::access_control_request_method).empty();
}

bool Session::accepts_body(const Request& request) const {
    const bool open = request.route != nullptr && request.route->right == access::Permission::kOpen;
    return !open && !is_preflight(request) && !worker_.options().metrics_only;
}

asio::awaitable<Status> Session::verify_required_point(access::CallerPtr caller) {
    deadline_ = TimePoint::max();
    auto initiate = [&](auto completion) {
        // As in handle(): the reply may come after the server has stopped.
        struct Waiting {
            std::shared_ptr<Worker> worker;
            decltype(completion) resume;
        };
        auto waiting =
            std::make_shared<Waiting>(Waiting{worker_.shared_from_this(), std::move(completion)});
        cluster::ensure_required_point_exists(
            worker_.services().points, *caller, Deadline::after(worker_.options().read_timeout),
            [waiting = std::move(waiting)](Status found) mutable {
                auto* worker = waiting->worker.get();
                worker->post([waiting = std::move(waiting), found = std::move(found)]() mutable {
                    auto resume = std::move(waiting->resume);
                    waiting.reset();
                    std::move(resume)(std::move(found));
                });
            });
    };
    auto found = co_await asio::async_initiate<decltype(asio::use_awaitable), void(Status)>(
        std::move(initiate), asio::use_awaitable);
    deadline_ = SystemClock::instance().now() + worker_.options().header_timeout;
    co_return found;
}

}  // namespace qdrantd::rest
