/*
 * router/command/local/info -- INFO describes this router, and shows its counters.
 */
#include <string.h>

#include "router/command/handlers.h"
#include "router/command/local/local.h"
#include "router/resp/reply.h"
#include "router/resp/word.h"

/* "7379" of "127.0.0.1:7379" */
static const char *port_of(const char *address)
{
    size_t at = strlen(address);
    while (at > 0 && address[at - 1] != ':')
        at--;
    return address + at;
}

static void info_server(const struct router *router, struct base_builder *text)
{
    const struct router_config *config = &router->config;
    uint64_t uptime_s = (router->now_us - router->started_us) / 1000000;
    base_builder_text(text, "# Server\r\nredis_version:" ROUTER_REDIS_VERSION "\r\n");
    base_builder_format(text, "torc_version:%s\r\nredis_mode:standalone\r\n", config->version);
    base_builder_format(text, "process_id:%u\r\nrun_id:%s\r\n", (unsigned)config->process_id,
                        config->run_id);
    base_builder_format(text, "resp_address:%s\r\ntcp_port:%s\r\nserver_time_usec:%llu\r\n",
                        config->resp_address, port_of(config->resp_address),
                        (unsigned long long)router->unix_us);
    base_builder_format(text, "uptime_in_seconds:%llu\r\nuptime_in_days:%llu\r\n",
                        (unsigned long long)uptime_s, (unsigned long long)(uptime_s / 86400));
}

static void info_clients(const struct router *router, struct base_builder *text)
{
    uint32_t paused = 0;
    for (const struct router_connection *at = router->connections; at != NULL; at = at->next)
        paused += !router_is_closed(at) && at->wait == ROUTER_WAIT_PAUSE;
    base_builder_format(
        text, "# Clients\r\nconnected_clients:%u\r\nmaxclients:%u\r\nblocked_clients:%u\r\n",
        (unsigned)router->connection_count, (unsigned)router->config.clients_max, (unsigned)paused);
    base_builder_format(text, "clients_size:%zu\r\nclients_size_max:%zu\r\n", router->clients_size,
                        router->config.clients_size_max);
}

static void info_stats(const struct router *router, struct base_builder *text)
{
    const struct router_stats *stats = &router->stats;
    base_builder_format(
        text, "# Stats\r\ntotal_connections_received:%llu\r\ntotal_commands_processed:%llu\r\n",
        (unsigned long long)stats->connections, (unsigned long long)stats->commands);
    base_builder_format(text, "total_net_input_bytes:%llu\r\ntotal_net_output_bytes:%llu\r\n",
                        (unsigned long long)stats->bytes_in, (unsigned long long)stats->bytes_out);
    base_builder_format(text, "rejected_connections:%llu\r\nclients_closed_for_output:%llu\r\n",
                        (unsigned long long)stats->connections_refused,
                        (unsigned long long)stats->connections_killed);
    base_builder_format(text, "evicted_clients:%llu\r\nclients_closed_for_http:%llu\r\n",
                        (unsigned long long)stats->connections_evicted,
                        (unsigned long long)stats->connections_http);
    const struct router_relay_counters *relayed = router_relay_counters(router->relay);
    base_builder_format(text, "pubsub_channels:%zu\r\npubsub_patterns:%zu\r\n",
                        router->subscriptions.topics[ROUTER_CHANNEL].count,
                        router->subscriptions.topics[ROUTER_PATTERN].count);
    base_builder_format(text, "pubsub_messages_dropped:%llu\r\npubsub_batches_missed:%llu\r\n",
                        (unsigned long long)relayed->messages_dropped,
                        (unsigned long long)relayed->batches_missed);
    base_builder_format(text, "total_error_replies:%llu\r\n", (unsigned long long)stats->errors);
    base_builder_format(
        text, "key_commands:%llu\r\nkey_command_us_average:%llu\r\nkey_command_us_max:%llu\r\n",
        (unsigned long long)stats->calls,
        (unsigned long long)(stats->calls == 0 ? 0 : stats->call_us_total / stats->calls),
        (unsigned long long)stats->call_us_max);
}

static void info_memory(const struct router *router, struct base_builder *text)
{
    base_builder_format(
        text, "# Memory\r\nused_memory:%zu\r\nmaxmemory:0\r\nmaxmemory_policy:noeviction\r\n",
        router_memory_clients(router) + router_courier_inflight_size(router->courier));
    router_scripts_info(router, text);
}

static void info_persistence(const struct router *router, struct base_builder *text)
{
    base_builder_format(text, "# Persistence\r\nloading:%d\r\naof_enabled:1\r\n",
                        router_is_loading(router));
}

static void info_replication(const struct router *router, struct base_builder *text)
{
    (void)router;
    base_builder_text(text, "# Replication\r\nrole:master\r\nconnected_slaves:0\r\n"
                            "master_repl_offset:0\r\n");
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
    const struct router_courier_counters *counters = router_courier_counters(router->courier);
    base_builder_format(text, "# Torc\r\nmap_version:%llu\r\nnodes:%zu\r\ngroups:%zu\r\n",
                        (unsigned long long)(map == NULL ? 0 : map->version),
                        map == NULL ? 0 : map->node_count, map == NULL ? 0 : map->group_count);
    base_builder_format(text, "vnodes:%u\r\ninflight:%zu\r\n",
                        map == NULL ? 0 : (unsigned)map->ring->vnode_count,
                        router_courier_inflight(router->courier));
    base_builder_format(text, "requests:%llu\r\nrequest_copies:%llu\r\noutcomes_unknown:%llu\r\n",
                        (unsigned long long)counters->requests,
                        (unsigned long long)counters->copies,
                        (unsigned long long)counters->unknown);
    base_builder_format(
        text, "outcomes_nothing_done:%llu\r\noutcomes_refused:%llu\r\nanswers_busy:%llu\r\n",
        (unsigned long long)counters->nothing_done, (unsigned long long)counters->refused,
        (unsigned long long)counters->busy);
    base_builder_format(
        text, "answers_not_leader:%llu\r\nanswers_moved:%llu\r\nleader_changes:%llu\r\n",
        (unsigned long long)counters->not_leader, (unsigned long long)counters->moved,
        (unsigned long long)counters->leader_changes);
    base_builder_format(text, "messages_received:%llu\r\nmessages_rejected:%llu\r\nhellos:%llu\r\n",
                        (unsigned long long)counters->messages_received,
                        (unsigned long long)counters->messages_rejected,
                        (unsigned long long)counters->probes);
    base_builder_format(text, "transactions:%llu\r\ntransaction_batches:%llu\r\n",
                        (unsigned long long)router->stats.transactions,
                        (unsigned long long)router->stats.batches);
    base_builder_format(text, "transaction_conflicts:%llu\r\ntransaction_reservations:%llu\r\n",
                        (unsigned long long)router->stats.conflicts,
                        (unsigned long long)router->stats.reservations);
    struct router_group_info group;
    for (size_t i = 0; router_courier_group_info(router->courier, i, &group); i++)
        base_builder_format(text, "group%u:leader=%u,waiting=%zu,sent=%zu\r\n",
                            (unsigned)group.group, (unsigned)group.leader_node, group.waiting,
                            group.sent);
}

/* As in Redis, an empty database has no line. */
static void info_keyspace(const struct router *router, struct base_builder *text)
{
    base_builder_text(text, "# Keyspace\r\n");
    for (unsigned i = 0; i < BASE_DATABASES_MAX; i++) {
        const struct router_key_count *count = router->command_state->key_counts[i];
        struct router_key_sum sum =
            count == NULL ? (struct router_key_sum){0} : router_key_count_total(count);
        if (sum.keys > 0)
            base_builder_format(
                text, "db%u:keys=%llu,expires=%llu,avg_ttl=%llu\r\n", i,
                (unsigned long long)sum.keys, (unsigned long long)sum.expires,
                (unsigned long long)(sum.expires == 0 ? 0 : sum.ttl_ms / sum.expires));
    }
}

static const struct {
    const char *name;
    void (*write)(const struct router *router, struct base_builder *text);
} sections[] = {
    {"server", info_server},     {"clients", info_clients},
    {"memory", info_memory},     {"persistence", info_persistence},
    {"stats", info_stats},       {"replication", info_replication},
    {"modules", info_modules},   {"cluster", info_cluster},
    {"keyspace", info_keyspace}, {"torc", info_torc},
};

enum { SECTION_COUNT = sizeof(sections) / sizeof(sections[0]) };

uint32_t router_info_sections(const struct base_bytes *args, size_t arg_count)
{
    const uint32_t all = (UINT32_C(1) << SECTION_COUNT) - 1;
    uint32_t asked = arg_count == 1 ? all : 0;
    for (size_t i = 1; i < arg_count; i++) {
        if (router_word_is(args[i], "all") || router_word_is(args[i], "default") ||
            router_word_is(args[i], "everything"))
            return all;
        for (size_t j = 0; j < SECTION_COUNT; j++) {
            if (router_word_is(args[i], sections[j].name))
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

void router_info_reply(struct router *router, uint32_t asked, unsigned protocol,
                       struct base_builder *out)
{
    struct base_builder *text = &router->scratch;
    text->size = 0;
    for (size_t i = 0; i < SECTION_COUNT; i++) {
        if ((asked >> i & 1) == 0)
            continue;
        if (text->size > 0)
            base_builder_text(text, "\r\n");
        sections[i].write(router, text);
    }
    router_reply_verbatim(out, protocol, base_builder_bytes(text));
}

void router_local_info(struct router_local *local)
{
    router_info_reply(local->router, router_info_sections(local->args, local->arg_count),
                      local->connection->protocol, local->out);
}
