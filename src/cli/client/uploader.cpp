// SPDX-License-Identifier: Apache-2.0
#include "cli/client/uploader.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "cli/client/collection_spec.hpp"

namespace qdrantd::cli {

namespace {

/// Whether the status blames the request body, possibly only one of its points.
bool is_point_error(long status) { return status == 400 || status == 413 || status == 422; }

/// Relies on PointJsonBuilder and ScrolledPoint writing the ID first.
std::string_view id_of(std::string_view point) {
    const auto begin = std::min(point.find(':'), point.size());
    return point.substr(begin, point.find_first_of(",}", begin) - begin);
}

}  // namespace

void Batch::add(std::string_view point, std::uint64_t line) {
    if (!text_.empty()) text_.push_back(',');
    text_ += point;
    ends_.push_back(text_.size());
    lines_.push_back(line);
    ids_.push_back(std::hash<std::string_view>()(id_of(point)));
}

std::string_view Batch::text(std::size_t first, std::size_t last) const {
    const auto begin = first == 0 ? 0 : ends_[first - 1] + 1;
    return std::string_view(text_).substr(begin, ends_[last - 1] - begin);
}

Uploader::Uploader(const ServerAddress& server, const std::string& collection,
                   std::size_t connections, RejectionHandler on_rejected)
    : server_(server),
      path_(collection_path(collection) + "/points?wait=true"),
      on_rejected_(std::move(on_rejected)),
      waiting_max_(connections) {
    for (std::size_t i = 0; i < connections; ++i)
        threads_.emplace_back([this] { work(); });
}

Uploader::~Uploader() {
    ignore_result(finish(), "callers that need the result call finish() themselves");
}

Status Uploader::outcome() const {
    if (error_) return *error_;
    return {};
}

Status Uploader::add(Batch batch) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] {
        return error_ || (waiting_.size() < waiting_max_ &&
                          std::none_of(batch.ids().begin(), batch.ids().end(),
                                       [this](auto id) { return ids_in_flight_.contains(id); }));
    });
    if (error_) return *error_;
    ids_in_flight_.insert(batch.ids().begin(), batch.ids().end());
    waiting_.push_back({next_number_++, std::move(batch)});
    lock.unlock();
    changed_.notify_all();
    return {};
}

Status Uploader::finish() {
    {
        const std::lock_guard lock(mutex_);
        closed_ = true;
    }
    changed_.notify_all();
    for (auto& thread : threads_)
        thread.join();
    threads_.clear();
    return outcome();
}

std::uint64_t Uploader::completed_records() const {
    const std::lock_guard lock(mutex_);
    return completed_records_;
}

void Uploader::mark_completed(std::uint64_t number, std::uint64_t records) {
    completed_out_of_order_.emplace(number, records);
    for (auto at = completed_out_of_order_.begin();
         at != completed_out_of_order_.end() && at->first == next_completed_; ++next_completed_) {
        completed_records_ = at->second;
        at = completed_out_of_order_.erase(at);
    }
}

void Uploader::work() {
    RestClient server(server_);
    for (std::unique_lock lock(mutex_);;) {
        changed_.wait(lock, [this] { return error_ || closed_ || !waiting_.empty(); });
        if (error_ || waiting_.empty()) return;
        const auto job = std::move(waiting_.front());
        waiting_.pop_front();
        lock.unlock();
        changed_.notify_all();
        const auto written =
            job.batch.points() == 0 ? Status() : write(server, job.batch, 0, job.batch.points());
        lock.lock();
        if (written.ok()) {
            mark_completed(job.number, job.batch.records);
            for (const auto id : job.batch.ids())
                ids_in_flight_.erase(id);
        } else if (!error_) {
            error_ = written.error();
        }
        changed_.notify_all();
    }
}

Status Uploader::write(RestClient& server, const Batch& batch, std::size_t first,
                       std::size_t last) {
    std::string body = R"({"points":[)";
    body += batch.text(first, last);
    body += "]";
    if (!batch.shard_key.empty()) body += fmt::format(R"(,"shard_key":{})", batch.shard_key);
    body += "}";
    QD_ASSIGN(const auto response, server.send_with_retries("PUT", path_, body));
    auto rejection = check_response(response);
    if (rejection.ok()) {
        points_ += last - first;
        return {};
    }
    if (!is_point_error(response.status)) return rejection;
    if (last - first > 1) {
        // Bisect the batch to isolate the invalid points and write all others.
        const auto middle = first + (last - first) / 2;
        QD_TRY(write(server, batch, first, middle));
        return write(server, batch, middle, last);
    }
    const std::lock_guard lock(rejection_mutex_);
    return on_rejected_(batch.line(first), rejection.error()) ? Status() : rejection;
}

}  // namespace qdrantd::cli
