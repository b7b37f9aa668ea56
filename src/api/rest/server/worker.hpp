// SPDX-License-Identifier: Apache-2.0
// One server thread with its io_context and its connections. A sweep closes expired connections a
// few times per second, which is far cheaper than a timer per operation.
// Thread safety: post(), live() and join() are safe from any thread; other methods run on the
// worker's thread.
// Ownership: shared with the pending responses, which may arrive after the server has stopped.
#pragma once

#include <atomic>
#include <condition_variable>
#include <list>
#include <memory>
#include <mutex>
#include <thread>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include <qdrantd/base/deadline.hpp>
#include <qdrantd/base/unique_function.hpp>

#include "api/rest/handlers/routes.hpp"
#include "api/rest/http/message.hpp"
#include "api/rest/http/router.hpp"
#include "api/rest/server/decode_pool.hpp"

namespace qdrantd::rest {

/// Limits the total size of the request bodies that all connections hold.
class BodyBudget {
  public:
    explicit BodyBudget(std::size_t limit) : limit_(limit) {}

    bool take(std::size_t bytes) {
        if (used_.fetch_add(bytes) + bytes <= limit_) return true;
        used_.fetch_sub(bytes);
        return false;
    }
    void release(std::size_t bytes) { used_.fetch_sub(bytes); }
    [[nodiscard]] std::size_t used() const { return used_.load(); }

  private:
    const std::size_t limit_;
    std::atomic<std::size_t> used_{0};
};

class Session;

class Worker : public std::enable_shared_from_this<Worker> {
  public:
    Worker(const Services& services, const Router& router, std::shared_ptr<BodyBudget> budget,
           DecodePool& decoder, Executor& files);
    ~Worker();

    void start();
    /// Stops the thread and drops the open connections.
    void join();

    boost::asio::io_context& context() { return context_; }
    /// Runs `task` on the worker's thread. After join(), destroys `task` and returns false.
    bool post(UniqueFunction<void()> task);

    /// Starts serving an accepted connection.
    void adopt(boost::asio::ip::tcp::socket socket);
    /// Makes the next response on each connection carry `connection: close`.
    void disable_keep_alive() { keep_alive_disabled_ = true; }
    /// Closes each connection after its current request. Idle connections close immediately, or
    /// after a grace period if they are new or recently used. Stalled requests are not awaited.
    void drain();
    /// Closes all connections.
    void close_all();

    [[nodiscard]] std::size_t live() const { return live_.load(); }
    /// Counts a connection that has been accepted but has not reached adopt() yet.
    void count_connection() { live_.fetch_add(1); }
    void uncount_connection();
    /// Returns false if connections remain at the deadline.
    bool wait_until_empty(Deadline deadline);

    // The rest of the interface is for Session.
    using Registration = std::list<Session*>::iterator;
    Registration register_session(Session* session);
    /// Safe from any thread, even after the worker has stopped.
    void unregister_session(Registration registration);
    /// Checks periodically for disconnected clients, for as long as any request is being handled.
    void watch_clients();
    [[nodiscard]] const Options& options() const { return services_.options; }
    [[nodiscard]] const Services& services() const { return services_; }
    [[nodiscard]] const Router& router() const { return router_; }
    [[nodiscard]] bool draining() const { return draining_; }
    [[nodiscard]] bool keep_alive_disabled() const { return keep_alive_disabled_ || draining_; }
    BodyBudget& budget() { return *budget_; }
    const std::shared_ptr<BodyBudget>& shared_budget() { return budget_; }
    DecodePool& decoder() { return decoder_; }
    /// Returns the pool for blocking file I/O.
    Executor& files() { return files_; }
    JsonParser& parser() { return parser_; }

  private:
    void sweep();

    const Services& services_;
    const Router& router_;
    /// Unlike the services and the router, the budget outlives the server for late responses.
    const std::shared_ptr<BodyBudget> budget_;
    DecodePool& decoder_;
    Executor& files_;
    JsonParser parser_;
    std::atomic<std::size_t> live_{0};
    bool keep_alive_disabled_ = false;
    bool draining_ = false;
    std::mutex mutex_;
    std::condition_variable emptied_;  // signalled when live_ drops to 0
    std::list<Session*> sessions_;     // guarded by mutex_
    bool ended_ = false;               // guarded by mutex_
    // The context destroys the suspended sessions, so it must be destroyed before the members that
    // they use.
    boost::asio::io_context context_{1};
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_;
    boost::asio::steady_timer timer_;
    boost::asio::steady_timer client_timer_{context_};
    bool watching_clients_ = false;
    const Duration period_;
    std::thread thread_;
};

}  // namespace qdrantd::rest
