// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/bench.hpp"

#include <atomic>
#include <thread>

#include <fmt/format.h>

#include <qdrantd/base/random.hpp>

#include "cli/client/collection_spec.hpp"
#include "cli/commands/latencies.hpp"
#include "cli/formats/filter_syntax.hpp"
#include "cli/formats/npy_file.hpp"
#include "cli/io/input_file.hpp"
#include "cli/io/terminal.hpp"
#include "cli/io/text_format.hpp"

namespace qdrantd::cli {

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t kQueries = 500;
constexpr std::size_t kRecallQueries = 100;
constexpr std::size_t kBatchPoints = 200;
constexpr std::chrono::milliseconds kIndexPollInterval{200};
constexpr std::chrono::minutes kIndexTimeout{10};
constexpr std::size_t kQueryFileBytes = std::size_t{1} << 20;
/// Generated vectors are clustered, like real embeddings. In uniform noise all points are almost
/// equidistant, so no graph index achieves a good recall.
constexpr std::uint64_t kClusters = 200;
constexpr float kSpread = 1.2F;

/// Sends requests from several concurrent clients. `body` maps a request number to its body. The
/// run ends at the first empty body, or at `until`.
Result<Measurement> run_load(const ServerAddress& address, const std::string& method,
                             const std::string& path, std::size_t clients, Clock::time_point until,
                             const std::function<std::string(std::uint64_t)>& body) {
    std::atomic<std::uint64_t> next{0};
    std::mutex mutex;
    std::optional<Error> error;
    Measurement measured;
    const auto work = [&] {
        RestClient server(address);
        std::vector<double> latencies;
        while (Clock::now() < until) {
            const auto request = body(next++);
            if (request.empty()) break;
            const auto started = Clock::now();
            const auto response = server.send(method, path, request);
            const std::chrono::duration<double> latency = Clock::now() - started;
            const auto status =
                response.ok() ? check_response(*response) : Status(response.error());
            if (!status.ok()) {
                const std::lock_guard lock(mutex);
                error = status.error();
                break;
            }
            latencies.push_back(latency.count());
        }
        const std::lock_guard lock(mutex);
        measured.latencies.insert(measured.latencies.end(), latencies.begin(), latencies.end());
    };
    const auto started = Clock::now();
    std::vector<std::thread> threads;
    for (std::size_t i = 0; i < clients; ++i)
        threads.emplace_back(work);
    for (auto& thread : threads)
        thread.join();
    if (error) return *error;
    measured.seconds = std::chrono::duration<double>(Clock::now() - started).count();
    return measured;
}

/// The centre depends only on the arguments.
std::vector<float> cluster_centre(std::uint64_t cluster_index, std::uint64_t size) {
    Random random(cluster_index + 1);
    std::vector<float> centre(size);
    for (auto& number : centre)
        number = static_cast<float>(random.unit() * 2 - 1);
    return centre;
}

std::string generated_vector(std::uint64_t number, std::uint64_t size) {
    Random random(number + kClusters + 1);
    const auto centre = cluster_centre(random.next() % kClusters, size);
    std::string json = "[";
    for (std::uint64_t i = 0; i < size; ++i) {
        const auto noise = static_cast<float>(random.unit() * 2 - 1);
        fmt::format_to(std::back_inserter(json), "{}{:.5f}", i == 0 ? "" : ",",
                       centre[i] + noise * kSpread);
    }
    return json + "]";
}

std::string generated_points(std::uint64_t batch, const BenchOptions& options) {
    const auto first = batch * kBatchPoints;
    if (first >= options.points) return {};
    JsonWriter body;
    body.begin_list_object("points");
    for (auto id = first; id < std::min(first + kBatchPoints, options.points); ++id)
        body.value({{"id", id}, {"vector", RawJson{generated_vector(id, options.size)}}});
    body.end_list_object();
    return body.take();
}

Result<std::vector<std::string>> queries_of_file(const std::string& path) {
    QD_ASSIGN(auto file, InputFile::open(path));
    QD_ASSIGN(auto reader,
              NpyReader::open([&](std::string& out) { return file.read(out, kQueryFileBytes); }));
    std::vector<std::string> queries;
    for (std::string vector; queries.size() < kQueries; queries.push_back(vector)) {
        QD_ASSIGN(const bool more, reader.next(vector));
        if (!more) break;
    }
    return queries;
}

/// Samples random points as queries. Each one is its own nearest neighbour.
Result<std::vector<std::string>> queries_of_points(RestClient& server,
                                                   const std::string& collection,
                                                   const std::string& name) {
    const auto body = json_text(
        {{"query", {{"sample", "random"}}},
         {"limit", kQueries},
         {"with_vector", RawJson{name.empty() ? "true" : json_array({json_text(name)})}}});
    QD_ASSIGN(const auto response,
              server.post(collection_path(collection) + "/points/query", body));
    std::vector<std::string> queries;
    for (const auto& point : response["result"]["points"].items()) {
        const auto vector = name.empty() ? point["vector"] : point["vector"][name];
        if (vector.is_object() && !vector["indices"].given())
            return Error{ErrorCode::kBadInput,
                         "the collection has several vectors; name one with --using"};
        if (vector.given()) queries.push_back(vector.dump());
    }
    return queries;
}

/// Whether smaller scores are better.
Result<bool> has_distances(RestClient& server, const std::string& collection,
                           const std::string& name) {
    QD_ASSIGN(const auto info, server.get(collection_path(collection)));
    const auto vectors = info["result"]["config"]["params"]["vectors"];
    const auto distance = (name.empty() ? vectors : vectors[name])["distance"].text();
    return distance == "Euclid" || distance == "Manhattan";
}

struct Search {
    std::string path;
    std::uint64_t limit = 0;
    std::string using_vector;
    std::string filter = {};  // JSON, or empty
    std::uint64_t ef = 0;     // 0: the server's default

    [[nodiscard]] std::string body(const std::string& vector, bool exact) const {
        return json_text(
            {{"query", RawJson{vector}},
             {"limit", limit},
             {"using", unless_empty(using_vector)},
             {"filter", raw_unless_empty(filter)},
             {"params", only_if(exact || ef > 0, {{"exact", only_if(exact, true)},
                                                  {"hnsw_ef", only_if(!exact, ef)}})}});
    }
};

Result<std::vector<double>> scores_of(RestClient& server, const Search& search,
                                      const std::string& body) {
    QD_ASSIGN(const auto response, server.post(search.path, body));
    std::vector<double> scores;
    for (const auto& point : response["result"]["points"].items())
        scores.push_back(point["score"].number());
    return scores;
}

std::string measured_text(std::string_view phase, const Measurement& measured,
                          std::string_view unit) {
    const auto requests = static_cast<double>(measured.latencies.size());
    const auto ms = [&](double fraction) {
        return percentile(measured.latencies, fraction) * 1000;
    };
    return fmt::format(
        "{:<9} {} {}/s   p50 {:.1f} ms   p95 {:.1f} ms   p99 {:.1f} ms\n", phase,
        format_count(static_cast<std::uint64_t>(
            requests * static_cast<double>(measured.units_per_request) / measured.seconds)),
        unit, ms(0.5), ms(0.95), ms(0.99));
}

void write_measurement(JsonWriter& out, const Measurement& measured) {
    const auto requests = static_cast<double>(measured.latencies.size());
    out.value({{"requests", measured.latencies.size()},
               {"requests_per_second", requests / measured.seconds},
               {"p50_ms", percentile(measured.latencies, 0.5) * 1000},
               {"p95_ms", percentile(measured.latencies, 0.95) * 1000},
               {"p99_ms", percentile(measured.latencies, 0.99) * 1000}});
}

class Bench {
  public:
    Bench(const Context& context, const BenchOptions& options)
        : server_(context.server), json_(context.json), options_(options) {}

    Result<int> run();

  private:
    Status upload(const std::string& collection);
    Status search(const std::string& collection);

    RestClient server_;
    bool json_;
    BenchOptions options_;
    JsonWriter report_;
};

Status Bench::upload(const std::string& collection) {
    QD_TRY(
        server_.put(collection_path(collection),
                    json_text({{"vectors", {{"size", options_.size}, {"distance", "Cosine"}}}})));
    QD_ASSIGN(auto measured,
              run_load(server_.address(), "PUT", collection_path(collection) + "/points?wait=true",
                       options_.clients, Clock::time_point::max(), [this](std::uint64_t number) {
                           return generated_points(number, options_);
                       }));
    measured.units_per_request = kBatchPoints;
    write_measurement(report_.key("upload"), measured);
    if (!json_) print(measured_text("upload", measured, "points"));
    // Search is measured only once the index is complete.
    for (const auto until = Clock::now() + kIndexTimeout; Clock::now() < until;) {
        QD_ASSIGN(const auto info, server_.get(collection_path(collection)));
        if (info["result"]["status"].text() == "green") return {};
        std::this_thread::sleep_for(kIndexPollInterval);
    }
    return Error{ErrorCode::kTimeout, "the index was not built within 10 minutes"};
}

Status Bench::search(const std::string& collection) {
    auto queries = options_.queries.empty()
                       ? queries_of_points(server_, collection, options_.using_vector)
                       : queries_of_file(options_.queries);
    if (!queries.ok()) return queries.error();
    if (queries->empty()) return Error{ErrorCode::kBadInput, "there are no vectors to search with"};
    Search search{collection_path(collection) + "/points/query", options_.limit,
                  options_.using_vector};
    search.ef = options_.ef;
    if (!options_.filter.empty()) {
        QD_ASSIGN(search.filter, filter_json(fmt::format("{}", fmt::join(options_.filter, " "))));
    }
    const auto until = Clock::now() + std::chrono::seconds(options_.seconds);
    QD_ASSIGN(const auto measured, run_load(server_.address(), "POST", search.path,
                                            options_.clients, until, [&](std::uint64_t number) {
                                                return search.body(
                                                    (*queries)[number % queries->size()], false);
                                            }));
    QD_ASSIGN(const bool distances, has_distances(server_, collection, options_.using_vector));
    double sum = 0;
    const auto recall_queries = std::min(queries->size(), kRecallQueries);
    for (std::size_t i = 0; i < recall_queries; ++i) {
        const auto& query = (*queries)[i];
        QD_ASSIGN(const auto exact_scores, scores_of(server_, search, search.body(query, true)));
        QD_ASSIGN(const auto scores, scores_of(server_, search, search.body(query, false)));
        sum += recall(exact_scores, scores, distances);
    }
    const auto mean_recall = sum / static_cast<double>(recall_queries);
    write_measurement(report_.key("search"), measured);
    report_.member("recall", mean_recall);
    if (!json_) {
        print(measured_text("search", measured, "requests"));
        print(fmt::format("{:<9} {:.3f} (recall@{} against exact search, {} queries)\n", "recall",
                          mean_recall, options_.limit, recall_queries));
    }
    return {};
}

Result<int> Bench::run() {
    report_.begin_object();
    if (!options_.collection.empty()) {
        QD_TRY(search(options_.collection));
    } else {
        const auto temporary = fmt::format("qdrantd_bench_{:08x}", Random::entropy() & 0xFFFFFFFF);
        auto status = upload(temporary);
        if (status.ok()) status = search(temporary);
        const auto removed = server_.remove(collection_path(temporary));
        if (!status.ok()) return status.error();
        QD_TRY(removed);
    }
    report_.end_object();
    if (json_) print(report_.take() + "\n");
    return kDone;
}

}  // namespace

Result<int> run_bench(const Context& context, const BenchOptions& options) {
    return Bench(context, options).run();
}

}  // namespace qdrantd::cli
