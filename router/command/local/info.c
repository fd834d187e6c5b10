/*
 * router/command/local/info -- INFO describes this router, and shows its counters.
 */
#include <string.h>

#include "lib/base/hex.h"
#include "lib/base/word.h"
#include "router/cache/cache.h"
#include "router/command/handlers.h"
#include "router/command/local/info_commands.h"
#include "router/command/local/local.h"
#include "router/command/local/time.h"
#include "router/command/share.h"
#include "router/resp/reply.h"
#include "router/script/script.h"

/* Amounts that INFO measures when it writes their section. */
/* clang-format off */
#define INFO_GAUGES(X)                                                                             \
    X(uptime_s, "uptime_in_seconds", TOTAL, "seconds", "Time since the router started.")           \
    X(uptime_days, "uptime_in_days", TOTAL, "days", "The same in whole days.")                     \
    X(clients, "connected_clients", GAUGE, "connections", "Open connections of clients.")          \
    X(clients_max, "maxclients", GAUGE, "connections",                                             \
      "The setting clients_max, or less if the limit on open files is lower.")                     \
    X(paused, "blocked_clients", GAUGE, "connections", "Clients in a blocking command, or held by CLIENT PAUSE.")    \
    X(trackers, "tracking_clients", GAUGE, "connections", "Clients with CLIENT TRACKING.")         \
    X(clients_size, "clients_size", GAUGE, "bytes", "Commands and unread replies of all clients.") \
    X(clients_size_max, "clients_size_max", GAUGE, "bytes", "The setting of this name.")           \
    X(memory, "used_memory", GAUGE, "bytes",                                                       \
      "Memory of all connections, and of the operations that wait for an answer.")                 \
    X(memory_peak, "used_memory_peak", GAUGE, "bytes", "The highest used_memory so far.")          \
    X(resident, "used_memory_rss", GAUGE, "bytes", "Resident memory of the router's process.")     \
    X(system_memory, "total_system_memory", GAUGE, "bytes", "Memory of the router's machine.")     \
    X(scripts_memory, "used_memory_lua", GAUGE, "bytes", "Memory of Lua.")                         \
    X(scripts, "number_of_cached_scripts", GAUGE, "scripts", "Scripts in the router's cache.")     \
    X(clients_memory, "mem_clients_normal", GAUGE, "bytes", "The same as clients_size.")           \
    X(channels, "pubsub_channels", GAUGE, "channels",                                              \
      "Channels to which clients of this router subscribe.")                                       \
    X(patterns, "pubsub_patterns", GAUGE, "patterns", "Patterns to which they subscribe.")         \
    X(shard_channels, "pubsubshard_channels", GAUGE, "channels",                                   \
      "Shard channels to which they subscribe.")                                                   \
    X(tracked_keys, "tracking_total_keys", GAUGE, "keys",                                          \
      "Keys that clients of this router have read, and want to hear of.")                          \
    X(tracked_items, "tracking_total_items", GAUGE, "keys", "The same, counted for each client.")  \
    X(prefixes, "tracking_total_prefixes", GAUGE, "prefixes", "Prefixes that they have given to BCAST.") \
    X(rate, "instantaneous_ops_per_sec", GAUGE, "commands",                                        \
      "Commands in a second: the mean of the last one or two seconds.")                            \
    X(evicted, "evicted_keys", TOTAL, "keys", "Always 0: torc evicts no keys.")                    \
    X(output_closes, "client_output_buffer_limit_disconnections", TOTAL, "connections",            \
      "The same as clients_closed_for_output.")                                                    \
    X(call_us_average, "key_command_us_average", GAUGE, "microseconds",                            \
      "The average time that the key_commands took.")                                              \
    X(map_version, "map_version", GAUGE, "version",                                                \
      "The version of the router's copy of the cluster map. 0: it has none yet.")                  \
    X(nodes, "nodes", GAUGE, "nodes", "Nodes in that map.")                                        \
    X(groups, "groups", GAUGE, "shards", "Shards in that map, with shard 0.")                      \
    X(vnodes, "vnodes", GAUGE, "vnodes", "Vnodes in that map.")                                    \
    X(cached, "cache_results", GAUGE, "results", "Results of reads in the router's cache.")        \
    X(cache_size, "cache_size", GAUGE, "bytes", "Their memory.")                                   \
    X(inflight, "inflight", GAUGE, "operations", "Operations that wait for an answer.")
/* clang-format on */

struct gauges {
    INFO_GAUGES(BASE_COUNTER_FIELD)
};

static const struct base_counter gauge_rows[] = {INFO_GAUGES(BASE_COUNTER_ROW)};
static const struct base_counter stats_rows[] = {ROUTER_STATS(BASE_COUNTER_ROW)};
static const struct base_counter relay_rows[] = {ROUTER_RELAY_COUNTERS(BASE_COUNTER_ROW)};
static const struct base_counter courier_rows[] = {ROUTER_COURIER_COUNTERS(BASE_COUNTER_ROW)};

#define GAUGE_AT(field) BASE_COUNTER_INDEX(gauges, field)
#define STAT_AT(field)  BASE_COUNTER_INDEX(router_stats, field)
#define END_OF(rows)    (sizeof(rows) / sizeof((rows)[0]))

/* The order of the lines: each part is the rows of one table from `first` to before `end`. */
static const struct part {
    const char *section;
    const struct base_counter *rows;
    size_t first, end;
} parts[] = {
    {"Server", gauge_rows, 0, GAUGE_AT(clients)},
    {"Clients", gauge_rows, GAUGE_AT(clients), GAUGE_AT(memory)},
    {"Memory", gauge_rows, GAUGE_AT(memory), GAUGE_AT(channels)},
    {"Stats", stats_rows, 0, STAT_AT(errors)},
    {"Stats", gauge_rows, GAUGE_AT(channels), GAUGE_AT(call_us_average)},
    {"Stats", relay_rows, 0, END_OF(relay_rows)},
    {"Stats", stats_rows, STAT_AT(errors), STAT_AT(call_us_max)},
    {"Stats", gauge_rows, GAUGE_AT(call_us_average), GAUGE_AT(map_version)},
    {"Stats", stats_rows, STAT_AT(call_us_max), STAT_AT(transactions)},
    {"Torc", gauge_rows, GAUGE_AT(map_version), END_OF(gauge_rows)},
    {"Torc", courier_rows, 0, END_OF(courier_rows)},
    {"Torc", stats_rows, STAT_AT(transactions), END_OF(stats_rows)},
};

const struct base_counter *router_info_counter(size_t index, const char **ret_section)
{
    for (const struct part *part = parts; part < parts + END_OF(parts); part++) {
        if (index < part->end - part->first) {
            *ret_section = part->section;
            return &part->rows[part->first + index];
        }
        index -= part->end - part->first;
    }
    return NULL;
}

static const void *values_of(const struct router *router, const struct gauges *gauges,
                             const struct base_counter *rows)
{
    if (rows == relay_rows)
        return router_relay_counters(router->relay);
    if (rows == courier_rows)
        return router_courier_counters(router->courier);
    if (rows == stats_rows)
        return &router->stats;
    return gauges;
}

static void write_rows(const struct base_counter *rows, size_t first, size_t end,
                       const void *values, struct base_builder *text)
{
    for (size_t i = first; i < end; i++) {
        if (rows[i].name != NULL)
            base_builder_format(text, "%s:%llu\r\n", rows[i].name,
                                (unsigned long long)base_counter_value(values, i));
    }
}

/* Writes the heading of a section, and its counters. */
static void write_counters(const struct router *router, const char *section,
                           const struct gauges *gauges, struct base_builder *text)
{
    base_builder_format(text, "# %s\r\n", section);
    for (const struct part *part = parts; part < parts + END_OF(parts); part++) {
        if (strcmp(part->section, section) == 0)
            write_rows(part->rows, part->first, part->end, values_of(router, gauges, part->rows),
                       text);
    }
}

const char *router_info_port_of(const char *address)
{
    size_t at = strlen(address);
    while (at > 0 && address[at - 1] != ':')
        at--;
    return address + at;
}

static void write_server(const struct router *router, const char *mode, const char *run_id,
                         struct base_builder *text)
{
    const struct router_config *config = &router->config;
    uint64_t uptime_s = (router->now_us - router->started_us) / 1000000;
    struct gauges gauges = {.uptime_s = uptime_s, .uptime_days = uptime_s / 86400};
    base_builder_format(text, "# Server\r\nredis_version:%s\r\n", router_redis_version(router));
    base_builder_format(text, "torc_version:%s\r\nredis_mode:%s\r\n", config->version, mode);
    base_builder_format(text, "process_id:%u\r\nrun_id:%s\r\n", (unsigned)config->process_id,
                        run_id);
    base_builder_format(text, "resp_address:%s\r\ntcp_port:%s\r\nserver_time_usec:%llu\r\n",
                        config->resp_address, router_info_port_of(config->resp_address),
                        (unsigned long long)router_time_us(router));
    write_rows(gauge_rows, 0, GAUGE_AT(clients), &gauges, text);
    /* Redis shows these zeros too if it was not built from its git repository. */
    base_builder_text(text,
                      "redis_git_sha1:00000000\r\nredis_git_dirty:0\r\nio_threads_active:0\r\n");
    if (config->platform != NULL)
        base_builder_format(text,
                            "os:%s\r\narch_bits:%zu\r\nmultiplexing_api:epoll\r\n"
                            "gcc_version:%d.%d.%d\r\nexecutable:%s\r\n",
                            config->platform->os, 8 * sizeof(void *), __GNUC__, __GNUC_MINOR__,
                            __GNUC_PATCHLEVEL__, config->platform->executable);
}

/* All routers of a cluster are one server here. Some clients refuse to work if their connections name different ones. */
static void info_server(const struct router *router, struct base_builder *text)
{
    uint8_t bytes[20] = {0};
    char run_id[2 * sizeof(bytes) + 1];
    memcpy(bytes, router->config.courier.cluster.bytes, WIRE_ID_SIZE);
    base_hex_write(bytes, sizeof(bytes), run_id);
    write_server(router, "standalone", run_id, text);
}

static void info_clients(const struct router *router, struct base_builder *text)
{
    struct gauges gauges = {.clients = router->connection_count,
                            .clients_max = router->config.clients_max,
                            .paused = router->paused.count + router->blocked_count,
                            .trackers = router->tracker_count,
                            .clients_size = router->clients_size,
                            .clients_size_max = router->config.clients_size_max};
    write_counters(router, "Clients", &gauges, text);
}

static void info_stats(const struct router *router, struct base_builder *text)
{
    const struct router_stats *stats = &router->stats;
    struct router_traffic rates = router_activity_rates(&router->command_state->activity, router);
    struct gauges gauges = {
        .rate = rates.commands,
        .output_closes = stats->connections_killed,
        .channels = router->subscriptions.topics[ROUTER_CHANNEL].count,
        .shard_channels = router->subscriptions.topics[ROUTER_SHARD_CHANNEL].count,
        .patterns = router->subscriptions.topics[ROUTER_PATTERN].count,
        .call_us_average = stats->calls == 0 ? 0 : stats->call_us_total / stats->calls,
        .tracked_keys = router->tracked.topics[ROUTER_CHANNEL].count,
        .tracked_items = router->tracked.counts[ROUTER_CHANNEL],
        .prefixes = router->tracked.topics[ROUTER_PATTERN].count,
    };
    write_counters(router, "Stats", &gauges, text);
    base_builder_format(text, "instantaneous_input_kbps:%.2f\r\ninstantaneous_output_kbps:%.2f\r\n",
                        (double)rates.bytes_in / 1024, (double)rates.bytes_out / 1024);
    base_builder_text(text, "sync_full:0\r\nsync_partial_ok:0\r\nsync_partial_err:0\r\n"
                            "total_net_repl_input_bytes:0\r\ntotal_net_repl_output_bytes:0\r\n"
                            "total_forks:0\r\nlatest_fork_usec:0\r\nmigrate_cached_sockets:0\r\n");
}

/* Writes a gauge of bytes, and the same for people: "1.50M". */
static void write_size(size_t row, const struct gauges *gauges, struct base_builder *text)
{
    static const char units[] = "BKMGTPE";
    double size = (double)base_counter_value(gauges, row);
    size_t unit = 0;
    for (; size >= 1024;
         size /= 1024) /* NOLINT(bugprone-float-loop-counter): each step is exact. */
        unit++;
    write_rows(gauge_rows, row, row + 1, gauges, text);
    base_builder_format(text, "%s_human:%.*f%c\r\n", gauge_rows[row].name, unit == 0 ? 0 : 2, size,
                        units[unit]);
}

static void info_memory(const struct router *router, struct base_builder *text)
{
    size_t memory = router_used_memory(router), peak = router->command_state->activity.memory_peak;
    struct gauges gauges = {
        .memory = memory,
        .clients_memory = router->clients_size,
        .memory_peak = peak > memory ? peak : memory,
        .scripts_memory = router_scripts_memory(router->command_state->scripts),
        .scripts = router_scripts_count(router->command_state->scripts),
    };
    base_builder_text(text, "# Memory\r\n");
    write_size(GAUGE_AT(memory), &gauges, text);
    write_size(GAUGE_AT(memory_peak), &gauges, text);
    if (router->config.usage != NULL) {
        gauges.resident = router->config.usage().resident_size;
        write_size(GAUGE_AT(resident), &gauges, text);
    }
    if (router->config.platform != NULL) {
        gauges.system_memory = router->config.platform->memory_size;
        write_size(GAUGE_AT(system_memory), &gauges, text);
    }
    base_builder_text(text, "maxmemory:0\r\nmaxmemory_human:0B\r\nmaxmemory_policy:noeviction\r\n");
    write_size(GAUGE_AT(scripts_memory), &gauges, text);
    write_rows(gauge_rows, GAUGE_AT(scripts), GAUGE_AT(channels), &gauges, text);
    base_builder_text(text, "mem_clients_slaves:0\r\nactive_defrag_running:0\r\n"
                            "lazyfree_pending_objects:0\r\n");
}

/* Every acknowledged write is on disk, so the last save is now, as in LASTSAVE. The other fields are those of a Redis
 * that has never saved or rewritten a file in the background. */
static void info_persistence(const struct router *router, struct base_builder *text)
{
    base_builder_format(text, "# Persistence\r\nloading:%d\r\naof_enabled:1\r\n",
                        router_is_loading(router));
    base_builder_format(text, "rdb_last_save_time:%llu\r\n",
                        (unsigned long long)(router_time_us(router) / 1000000));
    base_builder_text(text, "async_loading:0\r\nrdb_changes_since_last_save:0\r\nrdb_saves:0\r\n"
                            "rdb_bgsave_in_progress:0\r\nrdb_last_bgsave_status:ok\r\n"
                            "rdb_last_bgsave_time_sec:-1\r\nrdb_current_bgsave_time_sec:-1\r\n"
                            "aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0\r\n"
                            "aof_last_rewrite_time_sec:-1\r\naof_current_rewrite_time_sec:-1\r\n"
                            "aof_last_bgrewrite_status:ok\r\n");
}

static void info_replication(const struct router *router, struct base_builder *text)
{
    (void)router;
    base_builder_text(text, "# Replication\r\nrole:master\r\nconnected_slaves:0\r\n"
                            "master_repl_offset:0\r\nsecond_repl_offset:-1\r\n"
                            "master_failover_state:no-failover\r\n"
                            "repl_backlog_active:0\r\nrepl_backlog_size:0\r\n"
                            "repl_backlog_first_byte_offset:0\r\nrepl_backlog_histlen:0\r\n");
}

static void info_cpu(const struct router *router, struct base_builder *text)
{
    base_builder_text(text, "# CPU\r\n");
    if (router->config.usage == NULL)
        return;
    struct router_usage usage = router->config.usage();
    base_builder_format(text, "used_cpu_sys:%.6f\r\nused_cpu_user:%.6f\r\n",
                        (double)usage.system_us / 1e6, (double)usage.user_us / 1e6);
    base_builder_text(text,
                      "used_cpu_sys_children:0.000000\r\nused_cpu_user_children:0.000000\r\n");
}

static void info_cluster(const struct router *router, struct base_builder *text)
{
    (void)router;
    base_builder_text(text, "# Cluster\r\ncluster_enabled:0\r\n");
}

static void info_modules(const struct router *router, struct base_builder *text)
{
    (void)router;
    base_builder_text(text, "# Modules\r\n");
}

static void info_torc(const struct router *router, struct base_builder *text)
{
    const struct router_map *map = router_courier_map(router->courier);
    struct gauges gauges = {.cached = router_cache_count(router->cache),
                            .cache_size = router_cache_size(router->cache),
                            .inflight = router_courier_inflight(router->courier)};
    if (map != NULL) {
        gauges.map_version = map->version;
        gauges.nodes = map->node_count;
        gauges.groups = map->group_count;
        gauges.vnodes = map->ring->vnode_count;
    }
    write_counters(router, "Torc", &gauges, text);
    struct router_group_info group;
    for (size_t i = 0; router_courier_group_info(router->courier, i, &group); i++)
        base_builder_format(text, "group%u:leader=%u,waiting=%zu,sent=%zu\r\n",
                            (unsigned)group.group, (unsigned)group.leader_node, group.waiting,
                            group.sent);
}

/* As in Redis, an empty database has no line. With a layout the numbers are this router's part of the totals,
 * because cluster clients add them up. */
static void write_keyspace(const struct router *router, const struct router_layout *layout,
                           struct base_builder *text)
{
    base_builder_text(text, "# Keyspace\r\n");
    for (unsigned i = 0; i < BASE_DATABASES_MAX; i++) {
        const struct router_key_count *count = router->command_state->key_counts[i];
        struct router_key_sum sum =
            count == NULL ? (struct router_key_sum){0} : router_key_count_total(count);
        uint64_t keys = sum.keys, expires = sum.expires;
        if (layout != NULL) {
            expires = router_layout_part(layout, sum.expires);
            keys = expires + router_layout_part(layout, sum.keys - sum.expires);
        }
        if (keys > 0)
            base_builder_format(
                text, "db%u:keys=%llu,expires=%llu,avg_ttl=%llu\r\n", i, (unsigned long long)keys,
                (unsigned long long)expires,
                (unsigned long long)(expires == 0 ? 0 : sum.ttl_ms / (double)sum.expires));
    }
}

static void info_keyspace(const struct router *router, struct base_builder *text)
{
    write_keyspace(router, NULL /* layout */, text);
}

static const struct {
    const char *name;
    void (*write)(const struct router *router, struct base_builder *text);
    bool is_default; /* The others are long. A client gets them by name, or with `all`. */
} sections[] = {
    {"server", info_server, true},
    {"clients", info_clients, true},
    {"memory", info_memory, true},
    {"persistence", info_persistence, true},
    {"stats", info_stats, true},
    {"replication", info_replication, true},
    {"cpu", info_cpu, true},
    {"modules", info_modules, true},
    {"commandstats", router_info_commandstats, false},
    {"errorstats", router_info_errorstats, true},
    {"latencystats", router_info_latencystats, false},
    {"cluster", info_cluster, true},
    {"keyspace", info_keyspace, true},
    {"torc", info_torc, true},
};

enum { SECTION_COUNT = sizeof(sections) / sizeof(sections[0]) };

uint32_t router_info_sections(const struct base_bytes *args, size_t arg_count)
{
    const uint32_t all = (UINT32_C(1) << SECTION_COUNT) - 1;
    uint32_t usual = 0;
    for (size_t i = 0; i < SECTION_COUNT; i++)
        usual |= (uint32_t)sections[i].is_default << i;
    uint32_t asked = arg_count == 1 ? usual : 0;
    for (size_t i = 1; i < arg_count; i++) {
        if (base_word_is(args[i], "all") || base_word_is(args[i], "everything"))
            return all;
        if (base_word_is(args[i], "default"))
            asked |= usual;
        for (size_t j = 0; j < SECTION_COUNT; j++) {
            if (base_word_is(args[i], sections[j].name))
                asked |= UINT32_C(1) << j;
        }
    }
    return asked;
}

bool router_info_has_keyspace(uint32_t asked)
{
    for (size_t i = 0; i < SECTION_COUNT; i++) {
        if ((asked >> i & 1) != 0 && sections[i].write == info_keyspace)
            return true;
    }
    return false;
}

static void write_section(const struct router *router, const struct router_connection *connection,
                          size_t i, struct base_builder *text)
{
    if (connection->is_on_cluster_port && sections[i].write == info_server)
        write_server(router, router_local_mode(connection), router->config.run_id, text);
    else if (connection->is_on_cluster_port && sections[i].write == info_cluster)
        base_builder_text(text, "# Cluster\r\ncluster_enabled:1\r\n");
    else if (connection->is_on_cluster_port && sections[i].write == info_keyspace)
        write_keyspace(router, router_layout_of(router->layout, router->roster), text);
    else
        sections[i].write(router, text);
}

void router_info_reply(struct router *router, const struct router_connection *connection,
                       uint32_t asked, unsigned protocol, struct base_builder *out)
{
    struct base_builder *text = &router->scratch;
    text->size = 0;
    for (size_t i = 0; i < SECTION_COUNT; i++) {
        if ((asked >> i & 1) == 0)
            continue;
        if (text->size > 0)
            base_builder_text(text, "\r\n");
        write_section(router, connection, i, text);
    }
    router_reply_verbatim(out, protocol, base_builder_bytes(text));
}

void router_local_info(struct router_local *local)
{
    router_info_reply(local->router, local->connection,
                      router_info_sections(local->args, local->arg_count),
                      local->connection->protocol, local->out);
}
