// SPDX-License-Identifier: Apache-2.0
#include "storage/rocksdb/rocksdb_options.hpp"

#include <algorithm>
#include <cstdarg>
#include <cstdio>

#include <rocksdb/filter_policy.h>
#include <rocksdb/table.h>

#include <qdrantd/base/log.hpp>
#include <qdrantd/base/process_limits.hpp>

#include "storage/rocksdb/disk_budget_file_system.hpp"
#include "storage/rocksdb/lazy_directory_file_system.hpp"
#include "storage/rocksdb/manifest_watermark.hpp"

namespace qdrantd::storage {

namespace {

constexpr std::size_t kKiB = 1024;
constexpr std::size_t kMiB = 1024 * kKiB;

/// The number of compaction threads that all stores share.
int compaction_threads() {
    static const int kThreads =
        static_cast<int>(std::clamp<std::size_t>(available_cpus() / 4, 2, 64));
    return kThreads;
}

/// Forwards RocksDB's log to ours, which saves a file and a descriptor per shard.
class ForwardingLogger final : public rocksdb::Logger {
  public:
    ForwardingLogger() : rocksdb::Logger(rocksdb::InfoLogLevel::WARN_LEVEL) {}
    using rocksdb::Logger::Logv;
    void Logv(const char* format, va_list arguments) override {
        forward(rocksdb::InfoLogLevel::INFO_LEVEL, format, arguments);
    }
    void Logv(const rocksdb::InfoLogLevel level, const char* format, va_list arguments) override {
        if (level >= GetInfoLogLevel()) forward(level, format, arguments);
    }

  private:
    static void forward(rocksdb::InfoLogLevel level, const char* format, va_list arguments) {
        const auto our_level =
            level >= rocksdb::InfoLogLevel::ERROR_LEVEL ? LogLevel::kWarn : LogLevel::kDebug;
        if (!log_enabled(our_level)) return;
        char line[1024];
        std::vsnprintf(line, sizeof line, format, arguments);
        log_at(our_level, "rocksdb", "rocksdb_message", "text={:?}", std::string_view(line));
    }
};

std::size_t write_buffer_bytes(ColumnFamilyKind kind) {
    switch (kind) {
        case ColumnFamilyKind::kLog:
            return 8 * kMiB;
        case ColumnFamilyKind::kPayload:
            return 16 * kMiB;
        case ColumnFamilyKind::kPoints:
            return 8 * kMiB;
        case ColumnFamilyKind::kSmall:
            return 2 * kMiB;
    }
    return 2 * kMiB;
}

rocksdb::BlockBasedTableOptions table_options(ColumnFamilyKind kind,
                                              const SharedResources::Rep& shared) {
    rocksdb::BlockBasedTableOptions table;
    table.checksum = rocksdb::kXXH3;
    table.format_version = 5;
    table.block_cache = shared.block_cache;
    // Index and filter blocks live in the shared cache, so memory stays bounded with many shards.
    table.cache_index_and_filter_blocks = true;
    table.cache_index_and_filter_blocks_with_high_priority = true;
    table.pin_l0_filter_and_index_blocks_in_cache = false;
    table.block_size = kind == ColumnFamilyKind::kLog ? 64 * kKiB : 16 * kKiB;
    table.whole_key_filtering = true;
    if (kind == ColumnFamilyKind::kPoints) {
        table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10.0));
    }
    return table;
}

}  // namespace

rocksdb::DBOptions database_options(const SharedResources::Rep& shared) {
    rocksdb::DBOptions options;
    options.env = shared.env.get();
    options.info_log = shared.logger;
    options.info_log_level = rocksdb::InfoLogLevel::WARN_LEVEL;
    options.write_buffer_manager = shared.write_buffers;
    options.create_missing_column_families = false;
    // Report corruption instead of working around it.
    options.paranoid_checks = true;
    options.flush_verify_memtable_count = true;
    options.fail_if_options_file_error = true;
    options.track_and_verify_wals_in_manifest = true;
    options.verify_sst_unique_id_in_manifest = true;
    options.skip_checking_sst_file_sizes_on_db_open = false;
    options.best_efforts_recovery = false;
    // A power loss may leave garbage after the last sync, so recovery must stop at the first bad
    // record instead of failing. It also stops at corruption before the last sync; the durable
    // watermark outside the WAL distinguishes the two (shard/log/durable_watermark.hpp).
    options.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
    options.recycle_log_file_num = 0;
    // Flush all column families together, so that their tables always reach the same position.
    options.atomic_flush = true;
    options.manual_wal_flush = false;
    options.use_fsync = false;
    // Thousands of small stores would preallocate space that they never use.
    options.allow_fallocate = false;
    options.avoid_flush_during_recovery = false;
    options.max_total_wal_size = 96 * kMiB;
    options.bytes_per_sync = 1 * kMiB;
    options.wal_bytes_per_sync = 0;
    options.max_open_files = kOpenTablesMax;
    options.table_cache_numshardbits = 1;               // few threads share the table cache
    options.writable_file_max_buffer_size = 16 * kKiB;  // allocated up front per WAL and manifest
    options.max_file_opening_threads = 1;
    // RocksDB gives a quarter of the jobs, and at least one, to flushes.
    options.max_background_jobs = compaction_threads();
    options.max_subcompactions = static_cast<std::uint32_t>(compaction_threads() / 2);
    // When RocksDB 7.8 switches to a new manifest, it may list a WAL that it then deletes (upstream
    // issue 10892, fixed in 7.10), and the store no longer opens although nothing is lost. This
    // size avoids a switch for several TB of writes, and every open starts a new manifest.
    options.max_manifest_file_size = 512 * kMiB;
    options.stats_dump_period_sec = 0;
    options.stats_persist_period_sec = 0;
    options.skip_stats_update_on_db_open = true;
    options.allow_concurrent_memtable_write = false;  // one writer per shard
    options.enable_write_thread_adaptive_yield = false;
    options.max_bgerror_resume_count = 0;  // the next write() resumes instead
    return options;
}

rocksdb::ColumnFamilyOptions family_options(ColumnFamilyKind kind,
                                            const SharedResources::Rep& shared) {
    rocksdb::ColumnFamilyOptions options;
    options.write_buffer_size = write_buffer_bytes(kind);
    options.arena_block_size = kind == ColumnFamilyKind::kSmall ? 8 * kKiB : 32 * kKiB;
    options.max_write_buffer_number = 8;
    options.min_write_buffer_number_to_merge = 1;
    options.compaction_style = rocksdb::kCompactionStyleLevel;
    options.num_levels = 7;
    options.level0_file_num_compaction_trigger = 16;
    options.level0_slowdown_writes_trigger = 48;
    options.level0_stop_writes_trigger = 80;
    options.target_file_size_base = 32 * kMiB;
    options.max_bytes_for_level_base = 256 * kMiB;
    options.level_compaction_dynamic_level_bytes = true;
    options.force_consistency_checks = true;
    options.paranoid_file_checks = false;  // blocks are checked when read
    options.ttl = 0;
    options.periodic_compaction_seconds = 0;
    options.compression =
        kind == ColumnFamilyKind::kPayload ? rocksdb::kLZ4Compression : rocksdb::kNoCompression;
    options.bottommost_compression = rocksdb::kDisableCompressionOption;
    options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table_options(kind, shared)));
    return options;
}

rocksdb::ColumnFamilyOptions unused_family_options(const SharedResources::Rep& shared) {
    auto options = family_options(ColumnFamilyKind::kSmall, shared);
    options.write_buffer_size = 64 * kKiB;
    options.arena_block_size = 4 * kKiB;
    return options;
}

SharedResources::SharedResources(Options options) : rep_(std::make_unique<Rep>()) {
    auto* base_env = options.env != nullptr ? options.env : rocksdb::Env::Default();
    const auto files =
        with_manifest_watermark(with_disk_budget(base_env->GetFileSystem(), disk_budget_));
    rep_->env = rocksdb::NewCompositeEnv(std::make_shared<LazyDirectoryFileSystem>(files));
    rocksdb::LRUCacheOptions cache;
    cache.capacity = options.block_cache_bytes;
    cache.num_shard_bits = 4;
    cache.strict_capacity_limit = false;
    cache.high_pri_pool_ratio = 0.5;
    rep_->block_cache = rocksdb::NewLRUCache(cache);
    rep_->write_buffers = std::make_shared<rocksdb::WriteBufferManager>(options.write_buffer_bytes);
    rep_->cached.emplace("block_cache", [cache = rep_->block_cache] { return cache->GetUsage(); });
    rep_->buffered.emplace("write_buffers",
                           [buffers = rep_->write_buffers] { return buffers->memory_usage(); });
    rep_->logger = std::make_shared<ForwardingLogger>();
    // Compactions keep the normal CPU priority. At RocksDB's lowered one, a busy machine starves
    // them, so that deleted data stays on the disk and writes stall.
    rep_->env->SetBackgroundThreads(compaction_threads(), rocksdb::Env::LOW);
    rep_->env->SetBackgroundThreads(compaction_threads() / 2, rocksdb::Env::HIGH);
}

SharedResources::~SharedResources() = default;

void SharedResources::resize_block_cache(std::size_t bytes) {
    rep_->block_cache->SetCapacity(bytes);
}

}  // namespace qdrantd::storage
