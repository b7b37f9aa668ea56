// SPDX-License-Identifier: Apache-2.0
#include <qdrantd/api/rest/server.hpp>

#include <future>
#include <utility>

#include <boost/asio/post.hpp>

#include <qdrantd/base/assert.hpp>
#include <qdrantd/base/concurrency/task_queue.hpp>
#include <qdrantd/base/log.hpp>
#include <qdrantd/base/process_limits.hpp>
#include <qdrantd/net/listener.hpp>

#include "api/rest/handlers/routes.hpp"
#include "api/rest/http/router.hpp"
#include "api/rest/server/worker.hpp"

namespace qdrantd::rest {

namespace asio = boost::asio;

struct Server::Impl {
    Impl(Options server_options, cluster::PointService& points, cluster::QueryService& queries,
         cluster::CollectionService& collections, cluster::ClusterService& cluster,
         cluster::SnapshotService* snapshots, cluster::HealthService* health,
         cluster::BackupService* backups, cluster::UsageService* usage_service)
        : options(std::move(server_options)),
          response_budget(options.response_budget),
          services{points,          queries,   collections, cluster, options,
                   response_budget, snapshots, health,      backups, usage_service},
          budget(std::make_shared<BodyBudget>(options.max_buffered_bytes)) {
        if (options.threads == 0) {
            options.threads = available_cpus();
        }
        add_metrics_routes(router, services);
        if (!options.metrics_only) add_routes();
        QD_ASSERT(router.unlisted().empty());  // every route must be in route_table.cpp
    }

    void add_routes() {
        add_unimplemented_routes(router);
        add_service_routes(router, services);
        add_telemetry_routes(router, services);
        add_audit_routes(router, services);
        add_diagnostics_routes(router, services);
        add_cluster_routes(router, services);
        add_placement_routes(router, services);
        add_collection_routes(router, services);
        add_optimization_routes(router, services);
        add_memory_routes(router, services);
        add_memory_budget_routes(router, services);
        add_truncate_routes(router, services);
        add_collection_cluster_routes(router, services);
        add_point_read_routes(router, services);
        add_query_routes(router, services);
        add_point_update_routes(router, services);
        if (services.snapshots != nullptr) {
            add_snapshot_routes(router, services);
            add_partial_snapshot_routes(router, services);
        }
        if (options.enable_web_ui) add_web_ui_routes(router, services);
        if (services.backups != nullptr) add_backup_routes(router, services);
        if (services.usage_service != nullptr) add_profiler_routes(router, services);
        if (services.cluster.quotas() != nullptr) add_quota_routes(router, services);
    }

    [[nodiscard]] std::size_t live() const {
        std::size_t sum = 0;
        for (const auto& worker : workers)
            sum += worker->live();
        return sum;
    }

    /// Picks the worker with the fewest connections. Returns null at the connection limit.
    asio::io_context* choose() {
        if (live() >= options.max_connections) return nullptr;
        auto* best = workers.front().get();
        for (const auto& worker : workers) {
            if (worker->live() < best->live()) best = worker.get();
        }
        return &best->context();
    }

    void accepted(asio::ip::tcp::socket socket, const asio::io_context* context) {
        for (const auto& worker : workers) {
            if (&worker->context() != context) continue;
            worker->count_connection();
            auto* target = worker.get();
            if (!worker->post([target, connection = std::move(socket)]() mutable {
                    target->adopt(std::move(connection));
                })) {
                worker->uncount_connection();
            }
            return;
        }
    }

    void on_each(void (Worker::*method)()) {
        for (const auto& worker : workers)
            worker->post([target = worker.get(), method] { (target->*method)(); });
    }

    /// Returns false if connections remain after `timeout`.
    bool wait_until_empty(Duration timeout) {
        const auto deadline = Deadline::after(timeout);
        while (live() > 0) {
            for (const auto& worker : workers) {
                if (!worker->wait_until_empty(deadline)) return false;
            }
        }
        return true;
    }

    void stop_listening() {
        if (!std::exchange(listening, false)) return;
        std::promise<void> closed;
        workers.front()->post([&] {
            listener->stop();
            // Posting again lets an accept that has already completed run first.
            workers.front()->post([&] { closed.set_value(); });
        });
        closed.get_future().wait();
    }

    void stop(Duration drain) {
        if (!running) return;
        running = false;
        stop_listening();
        on_each(&Worker::drain);
        if (!wait_until_empty(drain)) {
            if (drain > Duration::zero()) {
                log_warn("rest", "connections_aborted", "count={}", live());
            }
            on_each(&Worker::close_all);
            // The remaining sessions are waiting for a service, which will respond on its own.
            wait_until_empty(std::chrono::seconds(1));
        }
        // Stop the decode pool here, because its tasks use the router.
        decoder->stop();
        files->stop();
        for (const auto& worker : workers)
            worker->join();
        listener.reset();
        workers.clear();
    }

    Options options;
    const ResponseBudget response_budget;
    Services services;
    Router router;
    std::shared_ptr<BodyBudget> budget;
    std::optional<DecodePool> decoder;
    std::optional<TaskQueue> files;  // file I/O of uploads and downloads
    std::vector<std::shared_ptr<Worker>> workers;
    std::optional<net::Listener> listener;
    std::uint16_t port = 0;
    bool running = false;
    bool listening = false;
};

Server::Server(Options options, cluster::PointService& points, cluster::QueryService& queries,
               cluster::CollectionService& collections, cluster::ClusterService& cluster,
               cluster::SnapshotService* snapshots, cluster::HealthService* health,
               cluster::BackupService* backups, cluster::UsageService* usage_service)
    : impl_(std::make_unique<Impl>(std::move(options), points, queries, collections, cluster,
                                   snapshots, health, backups, usage_service)) {}

Server::~Server() { stop(); }

Status Server::start() {
    auto& impl = *impl_;
    impl.decoder.emplace(impl.options);
    impl.files.emplace(
        TaskQueue::Options{.name = "rest-files", .concurrency = 16, .queue_capacity = 1000});
    for (std::size_t i = 0; i < impl.options.threads; ++i) {
        impl.workers.push_back(std::make_shared<Worker>(impl.services, impl.router, impl.budget,
                                                        *impl.decoder, *impl.files));
    }
    impl.listener.emplace(
        impl.workers.front()->context(),
        net::Listener::Options{.host = impl.options.host, .port = impl.options.port},
        net::Listener::Callbacks{
            .choose = [&impl] { return impl.choose(); },
            .accepted =
                [&impl](asio::ip::tcp::socket socket, asio::io_context* context) {
                    impl.accepted(std::move(socket), context);
                }});
    auto opened = impl.listener->open();
    if (opened.ok()) opened = impl.listener->start();
    if (!opened.ok()) {
        impl.listener.reset();
        impl.workers.clear();
        return opened;
    }
    impl.port = impl.listener->port();
    for (const auto& worker : impl.workers)
        worker->start();
    impl.running = impl.listening = true;
    log_debug("rest", "listening", "host={} port={}", impl.options.host, impl.port);
    return {};
}

std::uint16_t Server::port() const { return impl_->port; }

void Server::part() {
    if (!impl_->running) return;
    // Stop listening first, while clients still have connections. A client that connects just as
    // the port closes gets no reply for a second.
    impl_->stop_listening();
    impl_->on_each(&Worker::disable_keep_alive);
}

void Server::stop() { impl_->stop(impl_->options.drain_timeout); }

void Server::stop_now() { impl_->stop(Duration::zero()); }

}  // namespace qdrantd::rest
