// SPDX-License-Identifier: Apache-2.0
// One thread of the server with its io_context and its connections. A sweep a few times a second
// closes connections past their deadline: far cheaper than a timer for each operation.
// Thread safety: post(), live() and stop() from any thread; the rest on the worker's own thread.
// Ownership: shared with the replies in flight, which may come after the server has stopped.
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

#include "api/rest/server/decode_pool.hpp"
#include "api/rest/http/message.hpp"
#include "api/rest/http/router.hpp"
#include "api/rest/handlers/routes.hpp"

namespace qdrantd::rest {

/// Bytes of request bodies held at once by all connections.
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
    /// Ends the thread; open connections are dropped.
    void join();

    boost::asio::io_context& context() { return context_; }
    /// Runs `task` on the worker's thread. False, and `task` is destroyed, once it has ended.
    bool post(UniqueFunction<void()> task);

    /// Takes over a connection.
    void adopt(boost::asio::ip::tcp::socket socket);
    /// Connections end with their next answer, which says so.
    void part() { keep_alive_disabled_ = true; }
    /// Closes connections after their running request; idle ones at once, or in a moment if they
    /// were just used or are new. One whose request stands still is not waited for.
    void drain();
    /// Closes all connections.
    void close_all();

    [[nodiscard]] std::size_t live() const { return live_.load(); }
    /// Counts a connection on its way to adopt().
    void count_connection() { live_.fetch_add(1); }
    void uncount_connection();
    /// False when connections are left at the deadline.
    bool wait_until_empty(Deadline deadline);

    // For sessions.
    using Registration = std::list<Session*>::iterator;
    Registration register_session(Session* session);
    /// Also once the worker has ended, from any thread.
    void leave(Registration place);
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
    /// For what blocks on the disk.
    Executor& files() { return files_; }
    JsonParser& parser() { return parser_; }

  private:
    void sweep();

    const Services& services_;
    const Router& router_;
    /// Outlives the server for the sake of late replies, unlike services and router.
    const std::shared_ptr<BodyBudget> budget_;
    DecodePool& decoder_;
    Executor& files_;
    JsonParser parser_;
    std::atomic<std::size_t> live_{0};
    bool keep_alive_disabled_ = false;
    bool draining_ = false;
    std::mutex mutex_;
    std::condition_variable emptied_;  // live_ came down to 0
    std::list<Session*> sessions_;     // guarded by mutex_
    bool ended_ = false;               // guarded by mutex_
    // Destroyed before what sessions refer to, since it destroys those still waiting.
    boost::asio::io_context context_{1};
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_;
    boost::asio::steady_timer timer_;
    boost::asio::steady_timer client_timer_{context_};
    bool watching_clients_ = false;
    const Duration period_;
    std::thread thread_;
};

}  // namespace qdrantd::rest
