/*
 * router/dispatch/metrics -- the metrics of a router's core (lib/monitor/metrics.def). Every label comes from
 * this file, from a table of the router or from the stored users.
 */
#include "lib/monitor/clients.h"
#include "lib/monitor/failures.h"
#include "lib/monitor/page.h"
#include "router/cache/cache.h"
#include "router/command/command_int.h"
#include "router/command/users/users.h"
#include "router/connection/account.h"
#include "router/connection/throttle.h"
#include "router/courier/health.h"
#include "router/script/script.h"
#include "router/transaction/scheduler.h"

static void write_commands(const struct router_command_state *state, struct monitor_page *page)
{
    static const char *const classes[ROUTER_CLASS_COUNT] = {[ROUTER_CLASS_READ] = "read",
                                                            [ROUTER_CLASS_WRITE] = "write",
                                                            [ROUTER_CLASS_TRANSACTION] =
                                                                "transaction",
                                                            [ROUTER_CLASS_OTHER] = "other"};
    for (size_t i = 0; i < state->table->count; i++) {
        uint64_t count = router_latency_calls(&state->latency, i);
        if (count > 0)
            monitor_page_add_by(page, MONITOR_commands_total, state->table->rows[i].name, count);
    }
    for (size_t i = 0; i < ROUTER_CLASS_COUNT; i++)
        monitor_page_add_histogram(page, MONITOR_command_seconds, classes[i],
                                   &state->call_times[i]);
}

static uint64_t other_errors(const struct router_stats *stats)
{
    uint64_t named = stats->errors_timeout + stats->errors_unknown + stats->errors_misconf;
    return stats->errors > named ? stats->errors - named : 0;
}

static void write_errors(const struct router_stats *stats, struct monitor_page *page)
{
    monitor_page_add_by(page, MONITOR_command_errors_total, "TIMEOUT", stats->errors_timeout);
    monitor_page_add_by(page, MONITOR_command_errors_total, "UNKNOWN", stats->errors_unknown);
    monitor_page_add_by(page, MONITOR_command_errors_total, "MISCONF", stats->errors_misconf);
    monitor_page_add_by(page, MONITOR_command_errors_total, "other", other_errors(stats));
}

static void write_courier(const struct router_courier *courier, struct monitor_page *page)
{
    const struct router_courier_counters *counters = router_courier_counters(courier);
    const struct router_map *map = router_courier_map(courier);
    monitor_page_add(page, MONITOR_map_version, map == NULL ? 0 : map->version);
    monitor_page_add(page, MONITOR_groups, map == NULL ? 0 : map->group_count);
    monitor_page_add_by(page, MONITOR_retries_total, "not_leader", counters->not_leader);
    monitor_page_add_by(page, MONITOR_retries_total, "moved", counters->moved);
    monitor_page_add_by(page, MONITOR_retries_total, "busy", counters->busy);
    monitor_page_add(page, MONITOR_overload_refusals_total, counters->overload_refusals);
    monitor_page_add_by(page, MONITOR_messages_dropped_total, "rejected",
                        counters->messages_rejected);
    monitor_page_add_by(page, MONITOR_memory_bytes, "inflight",
                        router_courier_inflight_size(courier));
}

static void write_failures(const struct router_courier *courier, struct monitor_page *page)
{
    const struct router_map *map = router_courier_map(courier);
    uint64_t counts[MONITOR_FAILURE_COUNT] = {0};
    uint64_t proxied = 0;
    for (size_t i = 0; map != NULL && i < map->node_count; i++)
        proxied += router_health_is_proxied(courier, map->nodes[i].id);
    monitor_page_add(page, MONITOR_nodes_proxied, proxied);
    for (size_t i = 0; map != NULL && i < map->group_count; i++) {
        Torc__Wire__ShardFailures failures;
        if (router_health_failures(courier, i, &failures))
            counts[monitor_failure_kind(&failures)]++;
    }
    monitor_page_add_by(page, MONITOR_groups_failing, "unreachable",
                        counts[MONITOR_FAILURE_UNREACHABLE]);
    monitor_page_add_by(page, MONITOR_groups_failing, "timeouts", counts[MONITOR_FAILURE_TIMEOUTS]);
    monitor_page_add_by(page, MONITOR_groups_failing, "overload", counts[MONITOR_FAILURE_OVERLOAD]);
}

static void write_transactions(const struct router *router, struct monitor_page *page)
{
    const char *reason;
    uint64_t count;
    for (size_t i = 0; (reason = router_transactions_retries(router, i, &count)) != NULL; i++)
        monitor_page_add_by(page, MONITOR_transaction_retries_total, reason, count);
    monitor_page_add(page, MONITOR_returned_elements_total, router->stats.elements_returned);
}

static void write_caches(const struct router *router, struct monitor_page *page)
{
    const struct router_stats *stats = &router->stats;
    monitor_page_add_by(page, MONITOR_cache_reads_total, "hit", stats->cache_hits);
    monitor_page_add_by(page, MONITOR_cache_reads_total, "miss", stats->cache_misses);
    monitor_page_add_by(page, MONITOR_cache_reads_total, "shared_miss", stats->cache_joins);
    monitor_page_add_by(page, MONITOR_cache_reads_total, "prefetch", stats->cache_prefetches);
    monitor_page_add_by(page, MONITOR_cache_drops_total, "changed", stats->cache_invalidations);
    monitor_page_add_by(page, MONITOR_cache_drops_total, "memory", stats->cache_evictions);
    monitor_page_add(page, MONITOR_change_report_gaps_total, stats->feed_restarts);
    monitor_page_add(page, MONITOR_tracked_keys, router->tracked.topics[ROUTER_CHANNEL].count);
}

struct router_load router_load(const struct router *router)
{
    return (struct router_load){.clients = (uint32_t)router->connection_count,
                                .throttled_clients = router_throttle_overloaded_count(router),
                                .commands = router->stats.commands};
}

void router_client_counts(const struct router *router, struct monitor_client_counts *ret_counts)
{
    const struct router_stats *stats = &router->stats;
    *ret_counts =
        (struct monitor_client_counts){.commands = stats->commands,
                                       .errors = {[MONITOR_ERROR_TIMEOUT] = stats->errors_timeout,
                                                  [MONITOR_ERROR_UNKNOWN] = stats->errors_unknown,
                                                  [MONITOR_ERROR_DISK_FULL] = stats->errors_misconf,
                                                  [MONITOR_ERROR_OTHER] = other_errors(stats)}};
    for (size_t i = 0; i < ROUTER_CLASS_COUNT; i++) {
        const struct monitor_client_counts times = {.times = router->command_state->call_times[i]};
        monitor_client_counts_add(ret_counts, &times);
    }
}

/* The page would turn two names of other scripts into the same question marks. */
static void write_users(const struct router *router, struct monitor_page *page)
{
    const struct router_users *users = router_users_of(router);
    struct base_builder text = base_builder_empty(router->allocator);
    for (size_t i = 0; i < users->count; i++) {
        const struct router_account *account = users->accounts[i];
        struct base_bytes name = router_users_name(account->user);
        if (account->commands == 0)
            continue;
        text.size = 0;
        for (const uint8_t *at = name.data; at < name.data + name.size; at++)
            base_builder_format(&text, *at > ' ' && *at <= '~' && *at != '%' ? "%c" : "%%%02X",
                                *at);
        *base_builder_grow(&text, 1) = 0;
        const char *label = (const char *)text.data;
        monitor_page_add_by(page, MONITOR_user_clients, label, account->own.used[ACL_CONNECTIONS]);
        monitor_page_add_by(page, MONITOR_user_commands_total, label, account->commands);
        monitor_page_add_by(page, MONITOR_user_waits_total, label, account->waits);
        monitor_page_add_by_all(page, MONITOR_user_bytes_total, (const char *[]){label, "in"},
                                account->bytes_in);
        monitor_page_add_by_all(page, MONITOR_user_bytes_total, (const char *[]){label, "out"},
                                account->bytes_out);
    }
    base_builder_fini(&text);
}

void router_metrics(const struct router *router, struct monitor_page *page)
{
    write_commands(router->command_state, page);
    write_errors(&router->stats, page);
    write_courier(router->courier, page);
    write_failures(router->courier, page);
    write_transactions(router, page);
    write_caches(router, page);
    write_users(router, page);
    monitor_page_add(page, MONITOR_clients, router->connection_count);
    monitor_page_add(page, MONITOR_throttled_clients, router_throttle_overloaded_count(router));
    monitor_page_add_by(page, MONITOR_throttled_commands_total, "shard",
                        router->stats.throttled_for_shard);
    monitor_page_add_by(page, MONITOR_throttled_commands_total, "loop",
                        router->stats.throttled_for_loop);
    monitor_page_add(page, MONITOR_clients_max, router->config.clients_max);
    monitor_page_add_by(page, MONITOR_client_bytes_total, "in", router->stats.bytes_in);
    monitor_page_add_by(page, MONITOR_client_bytes_total, "out", router->stats.bytes_out);
    monitor_page_add_by(page, MONITOR_memory_bytes, "clients", router->clients_size);
    monitor_page_add_by(page, MONITOR_memory_bytes, "cache", router_cache_size(router->cache));
    monitor_page_add_by(page, MONITOR_memory_bytes, "scripts",
                        router_scripts_memory(router->command_state->scripts));
}
