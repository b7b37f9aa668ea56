// SPDX-License-Identifier: Apache-2.0
#include "cli/uploader.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "cli/collection_recipe.hpp"

namespace qdrantd::cli {

namespace {

/// The fault is in what was sent, perhaps in a single point of it.
bool blames_points(long status) { return status == 400 || status == 413 || status == 422; }

/// Of a point as PointText and PagePoint write it: the id comes first.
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
                   std::size_t connections, OnRefused on_refused)
    : server_(server),
      path_(collection_path(collection) + "/points?wait=true"),
      on_refused_(std::move(on_refused)),
      most_waiting_(connections) {
    for (std::size_t i = 0; i < connections; ++i)
        threads_.emplace_back([this] { work(); });
}

Uploader::~Uploader() { ignore_result(finish(), "who wants to know calls it himself"); }

Status Uploader::outcome() const {
    if (error_) return *error_;
    return {};
}

Status Uploader::add(Batch batch) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] {
        return error_ || (waiting_.size() < most_waiting_ &&
                          std::none_of(batch.ids().begin(), batch.ids().end(),
                                       [this](auto id) { return ids_on_their_way_.contains(id); }));
    });
    if (error_) return *error_;
    ids_on_their_way_.insert(batch.ids().begin(), batch.ids().end());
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

std::uint64_t Uploader::settled() const {
    const std::lock_guard lock(mutex_);
    return settled_records_;
}

void Uploader::settle(std::uint64_t number, std::uint64_t records) {
    settled_early_.emplace(number, records);
    for (auto at = settled_early_.begin(); at != settled_early_.end() && at->first == next_settled_;
         ++next_settled_) {
        settled_records_ = at->second;
        at = settled_early_.erase(at);
    }
}

void Uploader::work() {
    Server server(server_);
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
            settle(job.number, job.batch.records);
            for (const auto id : job.batch.ids())
                ids_on_their_way_.erase(id);
        } else if (!error_) {
            error_ = written.error();
        }
        changed_.notify_all();
    }
}

Status Uploader::write(Server& server, const Batch& batch, std::size_t first, std::size_t last) {
    std::string body = R"({"points":[)";
    body += batch.text(first, last);
    body += "]";
    if (!batch.shard_key.empty()) body += fmt::format(R"(,"shard_key":{})", batch.shard_key);
    body += "}";
    QD_ASSIGN(const auto answer, server.send_patiently("PUT", path_, body));
    auto refusal = refusal_of(answer);
    if (refusal.ok()) {
        points_ += last - first;
        return {};
    }
    if (!blames_points(answer.status)) return refusal;
    if (last - first > 1) {
        // One of them is wrong: by halves it is found, and the others are written.
        const auto middle = first + (last - first) / 2;
        QD_TRY(write(server, batch, first, middle));
        return write(server, batch, middle, last);
    }
    const std::lock_guard lock(refusing_);
    return on_refused_(batch.line(first), refusal.error()) ? Status() : refusal;
}

}  // namespace qdrantd::cli
