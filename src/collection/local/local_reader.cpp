// SPDX-License-Identifier: Apache-2.0
#include "collection/local/local_reader.hpp"

#include <array>
#include <thread>

#include <qdrantd/base/concurrency/event_thread.hpp>
#include <qdrantd/base/concurrency/fan_out.hpp>
#include <qdrantd/base/memory/out_of_memory.hpp>
#include <qdrantd/model/report/request_json.hpp>

namespace qdrantd::collection {

namespace {

/// A short search that takes this long has probably waited for the disk, and so will the next ones.
constexpr auto kStallThreshold = std::chrono::milliseconds(3);
constexpr auto kStallCooldown = std::chrono::seconds(1);

/// Names in the list of slow requests, by alternative of ShardRequest. Unnamed reads are not
/// metered.
constexpr std::array<std::string_view, std::variant_size_v<ShardRequest>> kReadNames{
    "query", "", "retrieve", "scroll", "count", "facet", "", ""};

/// Calls the method of the shard that serves a request.
struct ShardReadCall {
    const shard::Shard& shard;
    const ReadOptions& options;
    model::ReadReport* report;
    const Deadline& deadline = options.deadline;
    ResponseReservation* reservation = options.reservation.get();

    auto operator()(const model::QueryRequest& request) const {
        return shard.query(request, deadline, reservation, report);
    }
    auto operator()(const TermStatisticsRequest& request) const {
        return shard.term_statistics(request.query, deadline);
    }
    auto operator()(const model::RetrieveRequest& request) const {
        return shard.retrieve(request, deadline, reservation, options.include_deferred, report);
    }
    auto operator()(const model::ScrollRequest& request) const {
        return shard.scroll(request, deadline, reservation, options.include_deferred, report);
    }
    auto operator()(const model::CountRequest& request) const {
        return shard.count(request, deadline, options.include_deferred, report);
    }
    auto operator()(const model::FacetRequest& request) const {
        return shard.facet(request, deadline, reservation, report);
    }
    Result<shard::ShardInfo> operator()(InfoRequest /*request*/) const { return shard.info(); }
    auto operator()(SizesRequest /*request*/) const { return shard.sizes(); }
};

Result<ShardResponse> read_shard(const ShardReadCall& call, const ShardRequest& request) {
    return std::visit(
        [&call](const auto& typed) -> Result<ShardResponse> {
            QD_ASSIGN(auto response, call(typed));
            return ShardResponse(std::move(response));
        },
        request);
}

struct NeedsLoadingIndex {
    const shard::Shard& shard;

    bool operator()(InfoRequest /*request*/) const { return false; }
    bool operator()(SizesRequest /*request*/) const { return false; }
    bool operator()(const TermStatisticsRequest& request) const { return (*this)(request.query); }
    bool operator()(const auto& request) const {
        return shard.needs_loading_index(model::referenced_fields(request));
    }
};

SlowOperation describe_slow_read(const ShardRequest& request, const model::FieldSchemas& indexes,
                                 Duration took) {
    SlowOperation slow{kReadNames.at(request.index()), {}, took, {}};
    std::visit(
        [&](const auto& typed) {
            if constexpr (requires { model::request_json(typed); })
                slow.body = model::request_json(typed);
            if constexpr (requires { typed.filter; }) {
                if (typed.filter) slow.missing = model::missing_indexes(indexes, *typed.filter);
            }
        },
        request);
    return slow;
}

/// Distinguishes a failed replica from one that is merely behind and is worth waiting for.
Error barrier_error(const shard::Shard& shard) {
    if (auto sizes = shard.sizes(); !sizes.ok()) return std::move(sizes).error();
    return {ErrorCode::kPreconditionFailed,
            "this replica cannot confirm that it has every acknowledged write"};
}

}  // namespace

void LocalReader::read(SharedRequest request, ReadOptions options, Reply<ShardResponse> reply) {
    if (std::holds_alternative<InfoRequest>(*request)) {
        const auto info = handle_.evicted_info();
        if (info && (options.stale_allowed || is_leased())) return reply(ShardResponse(*info));
    }
    const auto pending =
        std::make_shared<Read>(Read{std::move(request), std::move(options), std::move(reply)});
    if (!try_inline(pending)) enqueue(pending);
}

void LocalReader::count_affected(const model::Filter& filter, Deadline deadline,
                                 Reply<std::uint64_t> reply) {
    enqueue(std::make_shared<Read>(Read{share_request(model::CountRequest{filter, false}),
                                        {.deadline = deadline, .include_deferred = true},
                                        typed_reply(std::move(reply)),
                                        true}));
}

bool LocalReader::is_leased() const {
    const auto current = handle_.replication();
    return !current || current->port->lease_valid();
}

bool LocalReader::try_inline(const ReadPtr& read) {
    const auto* query = std::get_if<model::QueryRequest>(read->request.get());
    if (query == nullptr || !read->options.may_run_inline || !EventThread::is_current())
        return false;
    const auto started_at = SystemClock::instance().now();
    if (started_at < stalled_until_.load() || read->options.deadline.passed()) return false;
    const auto pin = handle_.if_open();  // keeps this object alive beyond the reply
    auto shard = handle_.if_serving();
    if (!pin || !shard || !shard->is_cheap(*query)) return false;
    start(read, std::move(shard));
    const auto now = SystemClock::instance().now();
    if (now - started_at > kStallThreshold) stalled_until_.store(now + kStallCooldown);
    return true;
}

void LocalReader::enqueue(const ReadPtr& read) {
    // The read barrier checks the deadline itself.
    handle_.acquire_in_pool(needs_barrier(*read) ? Deadline::never() : read->options.deadline,
                            [this, read](Result<PinnedShard> shard) {
                                if (!shard.ok()) return read->reply(std::move(shard).error());
                                start(read, *std::move(shard));
                            });
}

void LocalReader::start(const ReadPtr& read, PinnedShard shard) {
    read->shard = shard.shard;
    read->reply = holding(std::move(shard.pass), std::move(read->reply));
    if (needs_barrier(*read)) return pass_barrier(read);
    wait_for_indexes(read);
}

/// Confirms that the replica has every acknowledged write.
void LocalReader::pass_barrier(const ReadPtr& read) {
    const auto caller = std::this_thread::get_id();
    read->shard->wait_until_applied(
        read->options.deadline, [this, read, caller](const Result<bool>& current) {
            const bool is_inline = std::this_thread::get_id() == caller;
            // A read that arrives after its deadline says nothing about the replica; it times out
            // below.
            const bool arrived_late = is_inline && read->options.deadline.passed();
            if (!arrived_late && (!current.ok() || !*current))
                return read->reply(barrier_error(*read->shard));
            const auto proceed = [this, read](Status posted) {
                if (!posted.ok()) return read->reply(std::move(posted).error());
                if (!read->options.deadline.passed()) return wait_for_indexes(read);
                read->reply(Error{ErrorCode::kTimeout,
                                  "the request waited for the replica past its deadline"});
            };
            if (is_inline) return proceed({});
            resume_on(handle_.searchers(), proceed);
        });
}

/// While a payload index is loading, the thread is free for other searches.
void LocalReader::wait_for_indexes(const ReadPtr& read) {
    if (!std::visit(NeedsLoadingIndex{*read->shard}, *read->request)) return finish(*read);
    read->shard->when_loaded(read->options.deadline, [this, read](Status loaded) {
        if (!loaded.ok()) return read->reply(std::move(loaded).error());
        resume_on(handle_.searchers(), [this, read](Status posted) {
            if (!posted.ok()) return read->reply(std::move(posted).error());
            wait_for_indexes(read);
        });
    });
}

void LocalReader::finish(Read& read) {
    read.reply(catch_out_of_memory([&] { return execute(read); }));
}

Result<ShardResponse> LocalReader::execute(const Read& read) {
    const auto& request = *read.request;
    // Charge after the read barrier, so that an attempt that moves to another replica is free.
    if (!read.is_free && rates_.limits_reads()) QD_TRY(rates_.charge_read(read_cost(request)));
    if (read.is_free || kReadNames.at(request.index()).empty())
        return read_shard({*read.shard, read.options, nullptr}, request);
    model::ReadReport report;
    report.detailed = read.options.report && read.options.report->detailed();
    const auto started_at = SystemClock::instance().now();
    auto response = read_shard({*read.shard, read.options, &report}, request);
    report_usage(read, std::move(report), SystemClock::instance().now() - started_at);
    return response;
}

void LocalReader::report_usage(const Read& read, model::ReadReport report, Duration took) {
    report.microseconds = static_cast<std::uint64_t>(
        std::chrono::duration_cast<std::chrono::microseconds>(took).count());
    if (observer_) {
        observer_->add(report.usage());
        if (took >= observer_->slow_threshold())
            observer_->slow(describe_slow_read(*read.request, handle_.schema(), took));
    }
    if (!read.options.report) return;
    const auto current = handle_.replication();
    const auto peer = current ? std::optional(current->self) : std::nullopt;
    read.options.report->add({peer, handle_.id(), std::move(report)});
}

}  // namespace qdrantd::collection
