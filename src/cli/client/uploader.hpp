// SPDX-License-Identifier: Apache-2.0
// Upserts batches of points over several concurrent connections.
// How to use: add() the batches in order, then call finish(). add() blocks while all connections
// are busy, and requests back off exponentially while the server is overloaded.
// Thread safety: one thread calls add() and finish(); any thread may read the counters.
// Errors: the first fatal error is returned. A point that the server rejects is reported to
// `on_rejected`.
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

/// A batch of points, serialized as JSON.
class Batch {
  public:
    void add(std::string_view point, std::uint64_t line);
    [[nodiscard]] std::size_t points() const { return ends_.size(); }
    [[nodiscard]] std::size_t bytes() const { return text_.size(); }
    /// Returns the points in [first, last), separated by commas.
    [[nodiscard]] std::string_view text(std::size_t first, std::size_t last) const;
    [[nodiscard]] std::uint64_t line(std::size_t point) const { return lines_[point]; }
    /// The hashes of the point IDs.
    [[nodiscard]] const std::vector<std::size_t>& ids() const { return ids_; }

    std::uint64_t records = 0;  // input records up to the end of this batch, including skipped ones
    std::string shard_key;      // JSON; empty: none

  private:
    std::string text_;
    std::vector<std::size_t> ends_;
    std::vector<std::uint64_t> lines_;
    std::vector<std::size_t> ids_;
};

class Uploader {
  public:
    /// Returns true to skip the point and continue. Calls are serialized.
    using RejectionHandler = std::function<bool(std::uint64_t line, const Error& error)>;

    Uploader(const ServerAddress& server, const std::string& collection, std::size_t connections,
             RejectionHandler on_rejected);
    ~Uploader();
    Uploader(const Uploader&) = delete;
    Uploader& operator=(const Uploader&) = delete;

    Status add(Batch batch);
    Status finish();

    /// The number of points that the server has acknowledged.
    [[nodiscard]] std::uint64_t points() const { return points_; }
    /// The length of the input prefix that is fully processed. A later run may resume after it.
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
    /// The IDs in unfinished batches. A later record for the same point waits for the earlier one.
    std::unordered_set<std::size_t> ids_in_flight_;
    std::size_t waiting_max_;
    std::uint64_t next_number_ = 0;
    std::uint64_t next_completed_ = 0;
    std::uint64_t completed_records_ = 0;
    /// Maps a batch number to its `records`.
    std::map<std::uint64_t, std::uint64_t> completed_out_of_order_;
    std::optional<Error> error_;
    bool closed_ = false;
    std::mutex rejection_mutex_;
    std::vector<std::thread> threads_;
};

}  // namespace qdrantd::cli
