// SPDX-License-Identifier: Apache-2.0
// Authentication and authorization, which run before the request body is read.
#include <boost/asio/use_awaitable.hpp>

#include <qdrantd/audit/completed_request.hpp>
#include <qdrantd/cluster/services/required_point.hpp>

#include "api/rest/server/request_record.hpp"
#include "api/rest/server/session.hpp"

namespace qdrantd::rest {

namespace asio = boost::asio;
namespace http = boost::beast::http;

asio::awaitable<Status> Session::admit(Request& request, bool has_handler) {
    const auto& authenticator = worker_.options().authenticator;
    if (!authenticator || !authenticator->is_enabled()) co_return Status();
    const auto permission =
        request.route != nullptr ? request.route->permission : access::Permission::kManage;
    if (permission == access::Permission::kOpen || is_preflight(request)) co_return Status();
    auto caller = authenticator->admit({header("api-key"), header(http::field::authorization)});
    if (!caller.ok()) co_return std::move(caller).error();
    request.caller = *std::move(caller);
    // Any authenticated caller may learn that a route does not exist.
    if (!has_handler) co_return Status();
    auto allowed = access::check(*request.caller, permission, collection_of(request));
    if (allowed.ok() && request.caller->required)
        co_return co_await verify_required_point(request.caller);
    co_return allowed;
}

void Session::add_origin(RequestRecord& record) const {
    const auto first = [this](const auto& names) {
        for (const std::string_view name : names) {
            if (const auto value = header(name); !value.empty()) return std::string(value);
        }
        return std::string();
    };
    record.tracing_id = first(audit::kTracingHeaders);
    record.forwarded = first(audit::kForwardedHeaders);
}

bool Session::is_preflight(const Request& request) const {
    return worker_.options().enable_cors && request.method == Method::kOptions &&
           !header(http::field::access_control_request_method).empty();
}

bool Session::accepts_body(const Request& request) const {
    const bool open =
        request.route != nullptr && request.route->permission == access::Permission::kOpen;
    return !open && !is_preflight(request) && !worker_.options().metrics_only;
}

asio::awaitable<Status> Session::verify_required_point(access::CallerPtr caller) {
    deadline_ = TimePoint::max();
    auto initiate = [&](auto completion) {
        // As in handle(), the result may arrive after the server has stopped.
        struct Waiting {
            std::shared_ptr<Worker> worker;
            decltype(completion) resume;
        };
        auto waiting =
            std::make_shared<Waiting>(Waiting{worker_.shared_from_this(), std::move(completion)});
        cluster::ensure_required_point_exists(
            worker_.services().points, *caller, Deadline::after(worker_.options().read_timeout),
            [waiting = std::move(waiting)](Status verified) mutable {
                auto* worker = waiting->worker.get();
                worker->post(
                    [waiting = std::move(waiting), verified = std::move(verified)]() mutable {
                        auto resume = std::move(waiting->resume);
                        waiting.reset();
                        std::move(resume)(std::move(verified));
                    });
            });
    };
    auto verified = co_await asio::async_initiate<decltype(asio::use_awaitable), void(Status)>(
        std::move(initiate), asio::use_awaitable);
    deadline_ = SystemClock::instance().now() + worker_.options().header_timeout;
    co_return verified;
}

}  // namespace qdrantd::rest
