// SPDX-License-Identifier: Apache-2.0
#include "cluster/usage/usage_tracker.hpp"

#include <algorithm>
#include <atomic>

#include <qdrantd/meta/restore.hpp>

namespace qdrantd::cluster {

namespace {

/// Returns pointers to the counters, in the order of HardwareUsage.
auto counters_of(auto& usage) {
    return std::array{&usage.cpu,
                      &usage.payload_io_read,
                      &usage.payload_io_write,
                      &usage.payload_index_io_read,
                      &usage.payload_index_io_write,
                      &usage.vector_io_read,
                      &usage.vector_io_write};
}

bool is_slower(const SlowRequest& a, const SlowRequest& b) { return a.took > b.took; }

}  // namespace

class UsageTracker::CollectionObserver final : public collection::UsageObserver {
  public:
    CollectionObserver(std::string collection, Duration slow_query, const Clock& clock)
        : collection_(std::move(collection)), slow_query_(slow_query), clock_(clock) {}

    [[nodiscard]] const std::string& collection() const { return collection_; }

    void add(const model::HardwareUsage& usage) override {
        const auto counters = counters_of(usage);
        for (std::size_t i = 0; i < counters.size(); ++i) {
            if (*counters[i] > 0) sums_[i].fetch_add(*counters[i], std::memory_order_relaxed);
        }
    }
    [[nodiscard]] Duration slow_threshold() const override {
        return std::min(kSlowThreshold, slow_query_);
    }
    void slow(collection::SlowOperation operation) override {
        const auto now = clock_.wall_micros();
        if (operation.took >= slow_query_) record_fields(operation.missing, now);
        if (operation.took >= kSlowThreshold) record_request(std::move(operation), now);
    }
    void set_indexes(const model::FieldSchemas& fields) override {
        const auto locked = fields_.lock();
        std::erase_if(*locked, [&](const auto& entry) { return fields.contains(entry.first); });
    }

    [[nodiscard]] model::HardwareUsage usage() const {
        model::HardwareUsage usage;
        const auto counters = counters_of(usage);
        for (std::size_t i = 0; i < counters.size(); ++i)
            *counters[i] = sums_[i].load(std::memory_order_relaxed);
        return usage;
    }
    void add_slow(std::vector<SlowRequest>& out) const {
        const auto locked = requests_.read();
        for (const auto& [name, requests] : *locked)
            out.insert(out.end(), requests.begin(), requests.end());
    }
    void add_fields(std::vector<UnindexedField>& out) const {
        const auto locked = fields_.read();
        for (const auto& [path, field] : *locked)
            out.push_back(field);
    }
    void clear_fields() { fields_.lock()->clear(); }

  private:
    void record_fields(const std::vector<model::MissingIndex>& missing, std::int64_t now) {
        const auto locked = fields_.lock();
        for (const auto& entry : missing) {
            if (locked->size() < kUnindexedFieldsMax || locked->contains(entry.field))
                (*locked)[entry.field] = {collection_, entry.field, entry.choices, now};
        }
    }

    void record_request(collection::SlowOperation operation, std::int64_t now) {
        const auto locked = requests_.lock();
        auto& requests = (*locked)[std::string(operation.name)];
        const auto same = std::find_if(
            requests.begin(), requests.end(),
            [&](const SlowRequest& request) { return request.body == operation.body; });
        if (same != requests.end()) {
            ++same->count;
            if (operation.took <= same->took) return;
            same->took = operation.took;
            same->at = now;
        } else {
            requests.push_back({collection_, std::string(operation.name), std::move(operation.body),
                                operation.took, now});
        }
        std::sort(requests.begin(), requests.end(), is_slower);
        if (requests.size() > kSlowRequestsMax) requests.pop_back();
    }

    const std::string collection_;
    const Duration slow_query_;
    const Clock& clock_;
    std::array<std::atomic<std::uint64_t>, 7> sums_{};
    Guarded<std::map<std::string, std::vector<SlowRequest>>> requests_;  // by name, slowest first
    Guarded<std::map<model::JsonPath, UnindexedField>> fields_;
};

std::shared_ptr<collection::UsageObserver> UsageTracker::observer_for(
    const std::string& collection) {
    auto observer = std::make_shared<CollectionObserver>(
        std::string(meta::published_name(collection)), slow_query_, clock_);
    const auto locked = observers_.lock();
    std::erase_if(*locked, [](const auto& entry) { return entry.second.expired(); });
    (*locked)[collection] = observer;
    return observer;
}

std::vector<std::shared_ptr<UsageTracker::CollectionObserver>> UsageTracker::observers() const {
    std::vector<std::shared_ptr<CollectionObserver>> observers;
    const auto locked = observers_.read();
    for (const auto& [name, weak] : *locked) {
        if (auto observer = weak.lock()) observers.push_back(std::move(observer));
    }
    return observers;
}

std::map<std::string, model::HardwareUsage> UsageTracker::usage() const {
    std::map<std::string, model::HardwareUsage> usage;
    for (const auto& observer : observers())
        usage.emplace(observer->collection(), observer->usage());
    return usage;
}

std::vector<SlowRequest> UsageTracker::slow_requests() const {
    std::vector<SlowRequest> requests;
    for (const auto& observer : observers())
        observer->add_slow(requests);
    std::sort(requests.begin(), requests.end(), is_slower);
    // Apply the per-collection limit for each kind to the combined list as well.
    std::map<std::string, std::size_t> kept;
    std::erase_if(requests,
                  [&](const auto& request) { return ++kept[request.name] > kSlowRequestsMax; });
    return requests;
}

std::vector<UnindexedField> UsageTracker::unindexed_fields() const {
    std::vector<UnindexedField> fields;
    for (const auto& observer : observers())
        observer->add_fields(fields);
    return fields;
}

void UsageTracker::clear_unindexed_fields() {
    for (const auto& observer : observers())
        observer->clear_fields();
}

}  // namespace qdrantd::cluster
