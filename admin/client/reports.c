#include "admin/client/reports.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/version.h"
#include "paxos/consensus.h"
#include "ring/cluster/balancing_codec.h"
#include "ring/cluster/codec.h"

const struct admin_replica_report admin_unreported = {.trouble = "", .change_obstacle = ""};

/* ---- Memory ---- */

/* The messages and the structs of one report are in a list of blocks, which are only freed together. */
struct block {
    struct block *next;
    size_t size;
    max_align_t data[];
};

struct admin_report_memory {
    const struct base_allocator *allocator;
    struct block *blocks;
    admin_wording *word;
};

static void *take(void *context, size_t size)
{
    struct admin_report_memory *memory = context;
    struct block *block = base_alloc(memory->allocator, sizeof(*block) + size);
    *block = (struct block){memory->blocks, sizeof(*block) + size};
    memory->blocks = block;
    return block->data;
}

static void give_back_later(void *, void *)
{
}

static void blocks_free(struct admin_report_memory memory)
{
    for (struct block *block = memory.blocks, *next; block != NULL; block = next) {
        next = block->next;
        base_free(memory.allocator, block, block->size);
    }
}

void admin_report_free(const struct admin_node_report *report)
{
    if (report != NULL)
        blocks_free(*report->memory);
}

/* ---- Decoding. In these macros, `from` is the message, and `memory` that of the report. ---- */

#define SAME(field)   .field = from->field
#define COUNTER(name) .name = counter_of(from, #name)
/* Returns a struct with these fields in the report's memory, or NULL if there is no message. */
#define KEEP(type, ...)                                                                            \
    (from == NULL ? NULL : keep(memory, &(struct type){__VA_ARGS__}, sizeof(struct type)))
/* Sets `array` to the items of the repeated `field`. `item` makes one of them from the message `each`. */
#define LIST(array, field, item)                                                                   \
    do {                                                                                           \
        typeof_unqual(*(array)) *items = take(memory, from->n_##field * sizeof(*items));           \
        for (size_t i = 0; i < from->n_##field; i++) {                                             \
            typeof(*from->field) each = from->field[i];                                            \
            items[i] = (item);                                                                     \
        }                                                                                          \
        (array) = items;                                                                           \
    } while (0)

static void *keep(struct admin_report_memory *memory, const void *value, size_t size)
{
    return memcpy(take(memory, size), value, size);
}

/* Returns the sentence as the caller words it. */
static char *worded(struct admin_report_memory *memory, char *sentence, struct wire_reason reason)
{
    if (memory->word == NULL || sentence[0] == '\0' || reason.code == WIRE_TROUBLE_NONE)
        return sentence;
    const struct admin_text text = memory->word(reason);
    return keep(memory, text.text, strlen(text.text) + 1);
}
#define WORDED(field) .field = worded(memory, from->field, WIRE_REASON_GET(from, field))
#define TROUBLE       SAME(trouble_code), WORDED(trouble)

static void *unpack(struct admin_report_memory *memory, const ProtobufCMessageDescriptor *type,
                    const uint8_t *data, size_t size)
{
    ProtobufCAllocator allocator = {take, give_back_later, memory};
    return protobuf_c_message_unpack(type, &allocator, size, data);
}

static const struct admin_rebuild *rebuild_read(struct admin_report_memory *memory,
                                                const Torc__Wire__Rebuild *from)
{
    return KEEP(admin_rebuild, SAME(from_node), SAME(per_mille), SAME(copies), SAME(bytes),
                SAME(running_ms), SAME(stalled_ms), SAME(behind_bytes), SAME(catch_up_ms),
                SAME(catches_up));
}

static struct admin_move_report move_read(struct admin_report_memory *memory,
                                          const Torc__Wire__MoveStatus *from)
{
    return (struct admin_move_report){SAME(vnode),    SAME(state),      SAME(from),
                                      SAME(to),       SAME(sent_bytes), SAME(sent_rows),
                                      SAME(since_ms), WORDED(obstacle), SAME(differs)};
}

static struct admin_replica_report replica_read(struct admin_report_memory *memory,
                                                const Torc__Wire__ReplicaStatus *from)
{
    /* clang-format off */
    struct admin_replica_report replica = {
        SAME(group), SAME(role), SAME(replica), SAME(leader), SAME(serving), SAME(lost),
        SAME(is_new_leader), SAME(decided), SAME(applied), SAME(durable), SAME(floor), SAME(clock),
        SAME(clock_ahead_ms), SAME(state_hash), SAME(settings_version), TROUBLE,
        WORDED(change_obstacle), SAME(contradicted_by), SAME(trouble_since_ms),
        SAME(knows_keys), SAME(knows_bytes), SAME(counting), SAME(count_differs), SAME(commits_long),
        SAME(removes_index), SAME(keys), SAME(bytes), SAME(records_bytes), SAME(journal_bytes),
        SAME(writing_ms), SAME(lock_age_ms), SAME(inflight), SAME(lock_coordinator),
        SAME(indexes_version), SAME(index_rows), SAME(index_per_mille), SAME(uncompared),
        SAME(moved_vnodes), SAME(moved_keys), SAME(moved_bytes),
        .has_generation = from->generation != NULL, .rebuild = rebuild_read(memory, from->rebuild),
        .index_count = from->n_index_per_mille, .move_count = from->n_moves,
        .outage_count = from->n_outages};
    /* clang-format on */
    if (replica.has_generation)
        replica.generation = (struct base_generation){
            from->generation->round, from->generation->node, from->generation->incarnation};
    (void)cluster_members_read(from->members, from->n_members, &replica.members);
    for (size_t i = 0; i < replica.members.count && i < from->n_catch_up_ms; i++)
        replica.catch_up_ms[replica.catch_up_count++] = from->catch_up_ms[i];
    LIST(replica.moves, moves, move_read(memory, each));
    LIST(replica.outages, outages, ((struct admin_outage){each->ms, each->vnodes}));
    return replica;
}

#define PRINTABLE(text) admin_make_printable(text, strlen(text))

static const struct admin_config_report *config_read(struct admin_report_memory *memory,
                                                     ProtobufCBinaryData packed)
{
    const Torc__Wire__ConfigReport *from =
        unpack(memory, &torc__wire__config_report__descriptor, packed.data, packed.len);
    if (from == NULL || packed.len == 0)
        return NULL;
    struct admin_config_report *config =
        KEEP(admin_config_report, SAME(version), .http = PRINTABLE(from->http),
             .setting_count = from->n_settings);
    LIST(config->settings, settings,
         ((struct admin_setting_report){PRINTABLE(each->name), PRINTABLE(each->value),
                                        PRINTABLE(each->source), PRINTABLE(each->pending),
                                        PRINTABLE(each->refusal), each->is_local}));
    return config;
}

static const struct admin_client_report *clients_read(struct admin_report_memory *memory,
                                                      const Torc__Wire__ClientReport *from)
{
    return KEEP(admin_client_report, monitor_client_counts_read(from->total),
                monitor_client_counts_read(from->recent));
}

static const struct admin_old_logins *logins_read(struct admin_report_memory *memory,
                                                  const Torc__Wire__OldLogins *from)
{
    return KEEP(admin_old_logins, SAME(users_version), SAME(last_age_ms), SAME(connections),
                SAME(names), SAME(last_name));
}

/* Returns NULL if the row makes no sense. */
static const struct admin_router_report *router_read(struct admin_report_memory *memory,
                                                     const Torc__Wire__KnownRouter *row)
{
    const Torc__Wire__RouterReport *from =
        unpack(memory, &torc__wire__router_report__descriptor, row->report.data, row->report.len);
    if (from == NULL || !wire_router_report_fits(from) || row->state >= WIRE_ROUTER_STATE_COUNT ||
        !wire_router_text_fits(row->peer) || !wire_router_text_fits(row->key))
        return NULL;
    const struct admin_user_report *users;
    LIST(users, users,
         ((struct admin_user_report){{each->name.data, each->name.len},
                                     each->clients,
                                     each->commands,
                                     each->bytes_in,
                                     each->bytes_out,
                                     each->waits}));
    const struct admin_slow_command *slow;
    LIST(slow, slow_commands,
         ((struct admin_slow_command){{each->name.data, each->name.len},
                                      {each->argument.data, each->argument.len},
                                      {each->address.data, each->address.len},
                                      {each->client_name.data, each->client_name.len},
                                      each->age_ms,
                                      each->took_us,
                                      each->word_count,
                                      each->cause,
                                      each->group}));
    return KEEP(admin_router_report, .slow_commands = slow,
                .slow_command_count = from->n_slow_commands, SAME(refusal), SAME(unlisted_users),
                .users = users, .user_count = from->n_users, SAME(id), SAME(zone), SAME(advertise),
                SAME(listen), SAME(tls_listen), SAME(cluster_address), SAME(host), SAME(version),
                SAME(shares_port), SAME(stopping), SAME(serves_nothing), SAME(at_cpu_quota),
                SAME(clients), SAME(throttled_clients), SAME(idle_cpus), SAME(uptime_ms),
                SAME(commands_per_s), SAME(certificate_expiry_s), SAME(paced_ms),
                SAME(proxied_nodes), .proxied_count = from->n_proxied_nodes,
                .failure_count = from->n_failures, .config = config_read(memory, from->config),
                .client_report = clients_read(memory, from->client_report),
                .logins = logins_read(memory, from->old_logins), .message = from);
}

static const struct admin_router_table *routers_read(struct admin_report_memory *memory,
                                                     const Torc__Wire__RouterTable *from)
{
    if (from == NULL)
        return NULL;
    struct admin_router *routers = take(memory, from->n_routers * sizeof(*routers));
    size_t count = 0;
    for (size_t i = 0; i < from->n_routers; i++) {
        const Torc__Wire__KnownRouter *row = from->routers[i];
        routers[count] = (struct admin_router){
            row->instance, (enum wire_router_state)row->state, row->silent_ms, row->peer,
            row->key,      router_read(memory, row),           .zone = ""};
        count += routers[count].report != NULL;
    }
    return KEEP(
        admin_router_table, routers, count, SAME(is_complete), SAME(expects_routers), SAME(is_full),
        .refused_peer = wire_router_text_fits(from->refused_peer) ? from->refused_peer : "");
}

static struct admin_tool_report tool_read(struct admin_report_memory *memory,
                                          const Torc__Wire__ToolReport *from)
{
    /* A node makes the sentence printable, but relays the arguments as they are. */
    char *trouble = worded(memory, from->trouble, WIRE_REASON_GET(from, trouble));
    /* clang-format off */
    return (struct admin_tool_report){
        (enum admin_tool)from->kind, (enum admin_promotion)from->promotion, SAME(phase),
        .trouble = PRINTABLE(trouble), SAME(age_ms), SAME(interval_ms), SAME(point), SAME(point_ms),
        SAME(oldest_ms), SAME(lag_bytes), SAME(lag_ms), SAME(promotion_wait_ms), SAME(source),
        SAME(verified_age_ms), SAME(damaged_objects), SAME(keep_ms), SAME(vnodes_missing),
        SAME(catches_up), SAME(is_damaged), SAME(is_unreadable),
        SAME(is_superseded)};
    /* clang-format on */
}

static const struct admin_pacing *pacing_read(struct admin_report_memory *memory,
                                              const Torc__Wire__Pacing *from)
{
    return KEEP(admin_pacing,
                {(enum monitor_limit)from->limit, SAME(follower), SAME(group), SAME(bytes_per_s)},
                SAME(for_ms), SAME(idle_cpus), SAME(at_cpu_quota));
}

static const struct admin_balancer_report *balancer_read(struct admin_report_memory *memory,
                                                         const Torc__Wire__BalancerStatus *from)
{
    struct admin_balancer_report *balancer =
        KEEP(admin_balancer_report, SAME(state), WORDED(text), SAME(left_ms), SAME(most_per_mille));
    if (from != NULL && from->recommendation != NULL) {
        const struct cluster_decision decision = cluster_decision_read(from->recommendation);
        balancer->recommendation = keep(memory, &decision, sizeof(decision));
    }
    return balancer;
}

static const struct admin_order_status *order_read(struct admin_report_memory *memory,
                                                   const Torc__Wire__OrderStatus *from)
{
    return KEEP(admin_order_status, SAME(step), SAME(wait), WORDED(text), SAME(number),
                SAME(subject), SAME(left_percent), SAME(bytes_left), SAME(left_ms), SAME(waited_ms),
                SAME(is_blocked));
}

static uint64_t counter_of(const Torc__Wire__StatusReply *from, const char *name)
{
    for (size_t i = 0; i < from->n_counters; i++) {
        if (strcmp(from->counters[i]->name, name) == 0)
            return from->counters[i]->value;
    }
    return 0;
}

static uint32_t level_of(uint32_t said)
{
    return said == 0 ? TORC_LEVEL_MIN : said;
}

static const char *version_of(struct admin_report_memory *memory,
                              const Torc__Wire__StatusReply *from)
{
    if (from->version[0] != '\0' && strcmp(from->version, "0.1.0") != 0)
        return from->version;
    char version[sizeof("0.4294967295.0")];
    (void)snprintf(version, sizeof(version), "0.%u.0", level_of(from->level_max));
    return keep(memory, version, strlen(version) + 1);
}

struct admin_node_report *admin_report_decode(const struct base_allocator *allocator,
                                              struct base_bytes bytes, admin_wording *word)
{
    struct admin_report_memory *memory =
        &(struct admin_report_memory){.allocator = allocator, .word = word};
    const Torc__Wire__StatusReply *from =
        unpack(memory, &torc__wire__status_reply__descriptor, bytes.data, bytes.size);
    if (from == NULL) {
        blocks_free(*memory);
        return NULL;
    }
    struct admin_node_report *report = KEEP(
        admin_node_report, SAME(id), SAME(node), SAME(incarnation), SAME(map_version),
        SAME(access_stored_version), SAME(uptime_ms), SAME(replace_after_ms), SAME(host),
        SAME(zone), SAME(advertise), TROUBLE, WORDED(no_time), SAME(slow_cause), SAME(initialised),
        SAME(disk_full), SAME(slow), SAME(stopping), SAME(stop_reserved), SAME(refuses_requesters),
        SAME(refuses_users), SAME(has_unguarded_users), SAME(hold), SAME(requesters),
        SAME(processors), SAME(processors_busy_percent), SAME(disk_ms), SAME(link_ms),
        SAME(slow_wait_ms), SAME(clock_ahead_ms), SAME(disk_size_bytes), SAME(disk_free_bytes),
        SAME(disk_needed_bytes), SAME(disk_id), SAME(log_bytes), SAME(log_batches), SAME(log_syncs),
        SAME(commit_us), SAME(scrub_interval_ms), SAME(scrubbed_ms), SAME(scrub_left_bytes),
        SAME(host_ports), SAME(proxied_nodes), SAME(commit_counts), COUNTER(memory_resident),
        COUNTER(memory_budget), COUNTER(moves_missing_bytes), COUNTER(rebuilds_missing_bytes),
        COUNTER(rebuild_rate_max), COUNTER(request_messages), COUNTER(state_calls_unseen),
        .has_storage = from->storage.len == WIRE_ID_SIZE, .version = version_of(memory, from),
        .level_min = level_of(from->level_min), .level_max = level_of(from->level_max),
        .level = level_of(from->level), .replica_count = from->n_replicas,
        .silent_count = from->n_silent_peers, .counter_count = from->n_counters,
        .tool_count = from->n_tools, .database_count = from->n_databases,
        .port_count = from->n_host_ports, .proxied_count = from->n_proxied_nodes,
        .commit_bucket_count = from->n_commit_counts, .config = config_read(memory, from->config),
        .libtorc = clients_read(memory, from->libtorc),
        .routers = routers_read(memory, from->routers), .pacing = pacing_read(memory, from->pacing),
        .balancer = balancer_read(memory, from->balancer),
        .order = order_read(memory, from->order));
    if (report->has_storage)
        memcpy(report->storage.bytes, from->storage.data, WIRE_ID_SIZE);
    LIST(report->replicas, replicas, replica_read(memory, each));
    LIST(report->silent_peers, silent_peers,
         ((struct admin_silence){each->node, each->silent_ms, each->unheard_ms}));
    LIST(report->counters, counters, ((struct admin_counter){each->name, each->value}));
    LIST(report->tools, tools, tool_read(memory, each));
    LIST(report->databases, databases,
         ((struct admin_database_bytes){each->group, each->bytes, each->n_bytes}));
    report->memory = take(memory, sizeof(*memory));
    *report->memory = *memory;
    return report;
}

/* ---- Judging ---- */

bool admin_report_is_in_trouble(const struct admin_node_report *report)
{
    return report != NULL && report->trouble[0] != '\0';
}

bool admin_report_is_up(const struct admin_node_report *report)
{
    return report != NULL && report->initialised && !admin_report_is_in_trouble(report);
}

bool admin_report_leads(const struct admin_replica_report *replica)
{
    return replica->role == CONSENSUS_LEADER && replica->serving;
}

bool admin_rank_wins(bool leads, struct base_generation rank, const struct base_generation *best)
{
    return leads && (best == NULL || base_generation_compare(rank, *best) > 0);
}

struct base_generation admin_report_rank(const struct admin_replica_report *replica)
{
    return replica->lost ? (struct base_generation){0} : replica->generation;
}

const struct admin_replica_report *admin_report_replica(const struct admin_node_report *report,
                                                        uint32_t group)
{
    for (size_t i = 0; report != NULL && i < report->replica_count; i++) {
        if (report->replicas[i].group == group)
            return &report->replicas[i];
    }
    return NULL;
}

const struct admin_silence *admin_report_silence(const struct admin_node_report *judge,
                                                 uint32_t node)
{
    for (size_t i = 0; judge != NULL && i < judge->silent_count; i++) {
        if (judge->silent_peers[i].node == node)
            return &judge->silent_peers[i];
    }
    return NULL;
}

uint64_t admin_report_unheard_ms(const struct admin_node_report *judge, uint32_t node)
{
    enum { SILENT_MS = 3000 }; /* As for StatusReply.silent_peers. */
    const struct admin_silence *peer = admin_report_silence(judge, node);
    return peer != NULL && peer->unheard_ms > SILENT_MS ? peer->unheard_ms - 1 : 0;
}
