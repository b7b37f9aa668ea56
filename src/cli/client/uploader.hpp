// SPDX-License-Identifier: Apache-2.0
// Writes points to a collection over several connections at once. How to use: add() batches in
// their order, then finish(). It holds back the caller while all connections are busy, and waits
// longer and longer where the server is. Thread safety: one caller; the counters may be read
// anywhere. Errors: the first that ends the work; a point that the server refuses is told to
// `on_refused`.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <unordered_set>
#include <vector>

#include <qdrantd/base/result.hpp>

#include "cli/client/rest_client.hpp"

namespace qdrantd::cli {

/// Points as JSON. Its records are counted from the first of the file on, with those that were left
/// out.
class Batch {
  public:
    void add(std::string_view point, std::uint64_t line);
    [[nodiscard]] std::size_t points() const { return ends_.size(); }
    [[nodiscard]] std::size_t bytes() const { return text_.size(); }
    /// Points `first` to `last` - 1, with commas between.
    [[nodiscard]] std::string_view text(std::size_t first, std::size_t last) const;
    [[nodiscard]] std::uint64_t line(std::size_t point) const { return lines_[point]; }
    /// Hashes of the ids.
    [[nodiscard]] const std::vector<std::size_t>& ids() const { return ids_; }

    std::uint64_t records = 0;  // of the file, up to the end of this batch
    std::string shard_key;      // JSON; empty: none

  private:
    std::string text_;
    std::vector<std::size_t> ends_;
    std::vector<std::uint64_t> lines_;
    std::vector<std::size_t> ids_;
};

class Uploader {
  public:
    /// True: go on without this point. Called by one thread at a time.
    using RejectionHandler = std::function<bool(std::uint64_t line, const Error& why)>;

    Uploader(const ServerAddress& server, const std::string& collection, std::size_t connections,
             RejectionHandler on_refused);
    ~Uploader();
    Uploader(const Uploader&) = delete;
    Uploader& operator=(const Uploader&) = delete;

    Status add(Batch batch);
    Status finish();

    /// Points that the server has acknowledged.
    [[nodiscard]] std::uint64_t points() const { return points_; }
    /// All records up to this one are settled: a later run may begin behind it.
    [[nodiscard]] std::uint64_t completed_records() const;

  private:
    struct Job {
        std::uint64_t number;
        Batch batch;
    };

    void work();
    Status write(RestClient& server, const Batch& batch, std::size_t first, std::size_t last);
    void mark_completed(std::uint64_t number, std::uint64_t records);
    [[nodiscard]] Status outcome() const;

    ServerAddress server_;
    std::string path_;
    RejectionHandler on_rejected_;
    std::atomic<std::uint64_t> points_{0};
    mutable std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<Job> waiting_;  // at most one for each connection
    /// Of batches that are not written yet: a later record of a point waits for the earlier one.
    std::unordered_set<std::size_t> ids_in_flight_;
    std::size_t waiting_max_;
    std::uint64_t next_number_ = 0;
    std::uint64_t next_completed_ = 0;
    std::uint64_t completed_records_ = 0;
    std::map<std::uint64_t, std::uint64_t> completed_out_of_order_;  // records, by number of the batch
    std::optional<Error> error_;
    bool closed_ = false;
    std::mutex rejection_mutex_;
    std::vector<std::thread> threads_;
};

}  // namespace qdrantd::cli
