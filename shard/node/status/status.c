#include "shard/node/status/status.h"

#include <string.h>

#include "lib/base/version.h"
#include "lib/monitor/failures.h"
#include "shard/leader/moves.h"
#include "shard/machine/locks/stages.h"
#include "shard/machine/state/journal.h"
#include "shard/machine/vnodes/vnodes.h"
#include "shard/node/groups/groups.h"
#include "shard/node/status/status_int.h"
#include "lib/wire/status_counters.h"
#include "shard/node/usage/databases.h"

enum { STATUS_REPLICAS_MAX = 4096 };

static void fill_consensus(const struct node_replica *replica, Torc__Wire__ReplicaStatus *status,
                           Torc__Wire__Generation *generation)
{
    struct consensus_info info;
    shard_group_info(replica->consensus, &info);
    torc__wire__generation__init(generation);
    generation->round = info.generation.round;
    generation->node = info.generation.node;
    generation->incarnation = info.generation.incarnation;
    status->role = (uint32_t)info.role;
    status->serving = info.serving;
    status->leader = info.leader;
    status->generation = generation;
    status->decided = info.decided;
    status->applied = info.applied;
    status->durable = info.durable;
    status->floor = info.floor;
    status->inflight = info.inflight;
    status->contradicted_by = info.contradicted_by;
}

static void fill_state(const struct node_core *node, const struct node_replica *replica,
                       Torc__Wire__ReplicaStatus *status)
{
    if (replica->service == NULL) {
        status->state_hash = shard_placement_hash(replica->placement);
        return;
    }
    struct shard_machine_info info;
    shard_machine_info(shard_service_machine(replica->service), &info);
    status->clock = info.clock;
    status->clock_ahead_ms =
        shard_service_clock_ahead_ms(replica->service, &node->clocks, node->now_ms);
    status->state_hash = info.hash;
    status->records_bytes = info.records_bytes;
    status->journal_bytes =
        shard_journal_size(shard_machine_journal(shard_service_machine(replica->service)));
    status->settings_version = info.settings.version;
    status->serving = status->serving && info.genesis;
}

/* ---- Vnodes that move ---- */

struct status_move {
    Torc__Wire__MoveStatus status;
    struct wire_reason *lock; /* Or NULL. It is large, and thousands of moves may wait. */
};

struct status_moves { /* The parts of a replica's status that are about moves. */
    struct status_move *list;
    Torc__Wire__MoveStatus **pointers;
    size_t count;
    Torc__Wire__Outage *outages;
    Torc__Wire__Outage **outage_pointers;
    size_t outage_count;
};

static void fill_move(const struct node_core *node, const struct shard_moves *moves,
                      const struct move_status *from, struct status_move *to)
{
    struct txn_age age;
    to->lock = NULL;
    torc__wire__move_status__init(&to->status);
    to->status.vnode = from->vnode;
    to->status.state = (uint32_t)from->state;
    to->status.from = from->from;
    to->status.to = from->to;
    to->status.sent_bytes = from->sent_bytes;
    to->status.sent_rows = from->sent_rows;
    to->status.differs = from->differs;
    if (from->since_ms != 0)
        to->status.since_ms = node->wall_ms - (node->now_ms - from->since_ms);
    WIRE_TROUBLE_SET(&to->status, obstacle, from->obstacle);
    if (!from->is_locked || !shard_moves_locked_by(moves, from->vnode, &age))
        return;
    to->lock = base_alloc(node->allocator, sizeof(*to->lock));
    *to->lock =
        WIRE_REASON(VNODE_LOCKED, age.number, age.client_high, age.client_low, node_txn_id(&age));
    WIRE_REASON_SET(&to->status, obstacle, to->lock);
}

/* Adds what the replica has counted while it led. It may not lead any more. */
static void fill_counters(const struct node_core *node, const struct move_mover_counters *counters,
                          struct status_moves *moves, Torc__Wire__ReplicaStatus *status)
{
    uint64_t ms, vnodes;
    size_t cursor = 0, i = 0;
#define COPY(field, ...) status->field = counters->field;
    MOVE_MOVER_REPORTED_COUNTERS(COPY)
#undef COPY
    while (move_outages_next(&counters->outages, &cursor, &ms, &vnodes))
        moves->outage_count++;
    if (moves->outage_count == 0)
        return;
    moves->outages = base_alloc(node->allocator, moves->outage_count * sizeof(*moves->outages));
    moves->outage_pointers =
        base_alloc(node->allocator, moves->outage_count * sizeof(Torc__Wire__Outage *));
    for (cursor = 0; move_outages_next(&counters->outages, &cursor, &ms, &vnodes); i++) {
        torc__wire__outage__init(&moves->outages[i]);
        moves->outages[i].ms = (uint32_t)ms;
        moves->outages[i].vnodes = vnodes;
        moves->outage_pointers[i] = &moves->outages[i];
    }
    status->n_outages = moves->outage_count;
    status->outages = moves->outage_pointers;
}

static void fill_moves(const struct node_core *node, const struct node_replica *replica,
                       struct status_moves *moves, Torc__Wire__ReplicaStatus *status)
{
    struct move_status move;
    if (replica->service == NULL)
        return;
    const struct shard_moves *from = shard_service_moves(replica->service);
    fill_counters(node, shard_moves_counters(from), moves, status);
    for (struct move_cursor cursor = {0}; shard_moves_status(from, &cursor, &move);)
        moves->count++;
    if (moves->count == 0)
        return;
    moves->list = base_alloc(node->allocator, moves->count * sizeof(*moves->list));
    moves->pointers = base_alloc(node->allocator, moves->count * sizeof(Torc__Wire__MoveStatus *));
    struct move_cursor cursor = {0};
    for (size_t i = 0; shard_moves_status(from, &cursor, &move); i++) {
        fill_move(node, from, &move, &moves->list[i]);
        moves->pointers[i] = &moves->list[i].status;
    }
    status->n_moves = moves->count;
    status->moves = moves->pointers;
}

static void free_moves(const struct node_core *node, const struct status_moves *moves)
{
    for (size_t i = 0; i < moves->count; i++)
        base_free(node->allocator, moves->list[i].lock, sizeof(struct wire_reason));
    base_free(node->allocator, moves->list, moves->count * sizeof(*moves->list));
    base_free(node->allocator, moves->pointers, moves->count * sizeof(Torc__Wire__MoveStatus *));
    base_free(node->allocator, moves->outages, moves->outage_count * sizeof(*moves->outages));
    base_free(node->allocator, moves->outage_pointers,
              moves->outage_count * sizeof(Torc__Wire__Outage *));
}

/* ---- Replicas ---- */

static enum wire_trouble trouble_of(const struct node_replica *replica)
{
    if (replica->trouble != WIRE_TROUBLE_NONE)
        return replica->trouble;
    if (replica->state != NODE_REPLICA_RUNNING)
        return WIRE_TROUBLE_BEING_BUILT;
    /* Clients of this leader notice a fault, although it serves. */
    if (replica->service != NULL && shard_service_leads(replica->service) &&
        shard_service_shortage(replica->service)->node != 0)
        return WIRE_TROUBLE_REFUSES_WRITES;
    return WIRE_TROUBLE_NONE;
}

struct status_message {
    Torc__Wire__ReplicaStatus *list;
    Torc__Wire__ReplicaStatus **pointers;
    Torc__Wire__Generation *generations;
    struct status_moves *moves;
    struct node_repair_status *repairs;
    struct node_index_status *indexes;
    size_t count, capacity;
    bool is_brief;
};

static void fill_replicas(const struct node_core *node, struct status_message *message)
{
    for (size_t i = 0; i < node->replica_count && message->count < message->capacity; i++) {
        const struct node_replica *replica = node->replicas[i];
        Torc__Wire__ReplicaStatus *status = &message->list[message->count];
        torc__wire__replica_status__init(status);
        status->group = replica->group;
        status->replica = replica->replica;
        status->lost = replica->trouble_stays;
        if (replica->consensus != NULL) {
            fill_consensus(replica, status, &message->generations[message->count]);
            status->is_new_leader =
                status->serving && node_replica_serving_ms(node, replica) < MONITOR_NEW_LEADER_MS;
            node_status_of_repair(node, replica, &message->repairs[message->count], status);
        }
        if (replica->state == NODE_REPLICA_RUNNING)
            fill_state(node, replica, status);
        if (replica->state == NODE_REPLICA_RUNNING && message->is_brief) {
            status->commits_long =
                status->role == CONSENSUS_LEADER && replica->service != NULL &&
                shard_stages_are_committing(shard_service_machine(replica->service));
        } else if (replica->state == NODE_REPLICA_RUNNING) {
            node_status_of_size(replica, status);
            node_status_of_indexes(node, replica, &message->indexes[message->count], status);
            node_status_of_locks(node, replica, status);
            fill_moves(node, replica, &message->moves[message->count], status);
        }
        WIRE_TROUBLE_SET(status, trouble, trouble_of(replica));
        status->trouble_since_ms = replica->trouble_since_ms;
        message->count++;
    }
}

/* Adds the replicas that the map has on this node, but that do not run here: their data is lost, or they are being built. */
static void fill_lost_replicas(const struct node_core *node, struct status_message *message)
{
    for (uint32_t g = 0; g < node->map.group_count && message->count < message->capacity; g++) {
        const struct cluster_map_group *group = &node->map.groups[g];
        const struct cluster_map_replica *here = cluster_map_replica_on(group, node->config.id);
        if (here == NULL || node_find_replica(node, group->id) != NULL)
            continue;
        Torc__Wire__ReplicaStatus *status = &message->list[message->count++];
        torc__wire__replica_status__init(status);
        status->group = group->id;
        status->replica = here->id;
        status->lost = node_replica_is_lost(node, group);
        WIRE_TROUBLE_SET(status, trouble,
                         status->lost ? WIRE_TROUBLE_DATA_LOST : WIRE_TROUBLE_BEING_BUILT);
    }
}

/* ---- Counters ---- */

static const struct base_counter counter_rows[] = {SHARD_NODE_COUNTERS(BASE_COUNTER_ROW)};
static const struct base_counter field_rows[] = {WIRE_NODE_LISTED_COUNTERS(BASE_COUNTER_ROW)};
enum {
    COUNTER_COUNT = sizeof(counter_rows) / sizeof(counter_rows[0]),
    FIELD_COUNT = sizeof(field_rows) / sizeof(field_rows[0]),
};

struct status_counters {
    Torc__Wire__Counter *pointers[COUNTER_COUNT + FIELD_COUNT], list[COUNTER_COUNT + FIELD_COUNT];
    size_t count;
};

/* Adds the rows that have a name. `values` has a uint64_t for each row. */
static void counters_add(struct status_counters *counters, const struct base_counter *rows,
                         size_t row_count, const void *values)
{
    for (size_t i = 0; i < row_count; i++) {
        if (rows[i].name == NULL)
            continue;
        Torc__Wire__Counter *counter = &counters->list[counters->count];
        torc__wire__counter__init(counter);
        counter->name = (char *)(uintptr_t)rows[i].name;
        counter->value = base_counter_value(values, i);
        counters->pointers[counters->count++] = counter;
    }
}

/* Adds all counters that have a name to a reply whose fields are filled. */
static void list_counters(const struct node_core *node, struct status_counters *memory,
                          Torc__Wire__StatusReply *reply)
{
#define VALUE(field, ...) reply->field,
    const uint64_t fields[] = {WIRE_NODE_LISTED_COUNTERS(VALUE)};
#undef VALUE
    memory->count = 0;
    counters_add(memory, field_rows, FIELD_COUNT, fields);
    counters_add(memory, counter_rows, COUNTER_COUNT, &node->counters);
    reply->counters = memory->pointers;
    reply->n_counters = memory->count;
}

/* ---- The reply ---- */

enum { REFUSAL_SHOWN_MS = 10000 }; /* Refused requesters try again every few seconds. */

static void fill_process(const struct node_status *facts, Torc__Wire__StatusReply *reply)
{
    reply->uptime_ms = facts->node->now_ms - facts->started_ms;
    reply->stop_reserved = facts->node->now_ms < facts->stop_reserved_until_ms;
    reply->stopping = facts->is_stopping;
}

static void fill_files(const struct node_status *facts, Torc__Wire__StatusReply *reply)
{
    reply->log_bytes = facts->log_bytes;
    reply->log_batches = facts->log_batches;
    reply->log_syncs = facts->log_syncs;
    reply->scrub_interval_ms = facts->scrub.interval_ms;
    reply->scrubbed_ms = facts->scrub.ended_ms;
    reply->scrub_left_bytes = facts->scrub.left_bytes;
}

static void fill_identity(struct shard_node_config *config, Torc__Wire__StatusReply *reply)
{
    reply->node = config->id;
    reply->storage = (ProtobufCBinaryData){.len = WIRE_ID_SIZE, .data = config->storage.bytes};
    reply->incarnation = config->incarnation;
    reply->host = config->host;
    reply->zone = config->zone;
    reply->advertise = config->advertise;
    reply->host_ports = config->host_ports;
    reply->n_host_ports = config->host_port_count;
}

static void fill_disk(const struct node_health *health, Torc__Wire__StatusReply *reply)
{
    reply->disk_free_bytes = node_room(health)->free_bytes;
    reply->disk_needed_bytes = node_room(health)->needed_bytes;
    reply->disk_full = node_room(health)->full;
    reply->disk_size_bytes = node_disk_size(health);
    reply->disk_id = node_disk_id(health);
}

static void fill_pacing(const struct monitor_pacing *from, Torc__Wire__Pacing *memory,
                        Torc__Wire__StatusReply *reply)
{
    if (from->for_ms == 0)
        return;
    torc__wire__pacing__init(memory);
    memory->limit = from->shown.limit;
    memory->for_ms = from->for_ms;
    memory->follower = from->shown.follower;
    memory->group = from->shown.group;
    memory->bytes_per_s = from->shown.bytes_per_s;
    memory->idle_cpus = from->room.idle_cpus;
    memory->at_cpu_quota = from->room.at_cpu_quota;
    reply->pacing = memory;
}

struct status_extras { /* The parts that a reply has only if they were asked for. */
    Torc__Wire__VnodeRows *rows;
    const Torc__Wire__TxnsRequest *txns;
    bool hot, usage;
};

/* Returns a reply with the node and its replicas, which points into *ret_message. */
static Torc__Wire__StatusReply reply_begin(struct node_core *node, uint64_t id, bool is_brief,
                                           struct status_message *ret_message)
{
    size_t capacity = node->replica_count + (is_brief ? 0 : node->map.group_count);
    if (capacity > STATUS_REPLICAS_MAX)
        capacity = STATUS_REPLICAS_MAX;
    struct status_message message = {.capacity = capacity, .is_brief = is_brief};
    const struct base_allocator *allocator = node->allocator;
    if (capacity > 0) {
        message.list = base_alloc(allocator, capacity * sizeof(*message.list));
        message.pointers = base_alloc(allocator, capacity * sizeof(Torc__Wire__ReplicaStatus *));
        message.generations = base_alloc(allocator, capacity * sizeof(*message.generations));
        message.repairs = base_alloc(allocator, capacity * sizeof(*message.repairs));
        message.indexes = base_alloc(allocator, capacity * sizeof(*message.indexes));
        message.moves = base_alloc_zero(allocator, capacity * sizeof(*message.moves));
    }
    fill_replicas(node, &message);
    if (!is_brief)
        fill_lost_replicas(node, &message);
    for (size_t i = 0; i < message.count; i++)
        message.pointers[i] = &message.list[i];
    Torc__Wire__StatusReply reply = TORC__WIRE__STATUS_REPLY__INIT;
    reply.id = id;
    fill_identity(&node->config, &reply);
    reply.map_version = node->map.version;
    reply.n_replicas = message.count;
    reply.replicas = message.pointers;
    reply.initialised = node->map.version > 0;
    *ret_message = message;
    return reply;
}

static void message_free(const struct node_core *node, const struct status_message *message)
{
    const struct base_allocator *allocator = node->allocator;
    size_t capacity = message->capacity;
    for (size_t i = 0; i < message->count; i++)
        free_moves(node, &message->moves[i]);
    base_free(allocator, message->repairs, capacity * sizeof(*message->repairs));
    base_free(allocator, message->indexes, capacity * sizeof(*message->indexes));
    base_free(allocator, message->moves, capacity * sizeof(*message->moves));
    base_free(allocator, message->list, capacity * sizeof(*message->list));
    base_free(allocator, message->pointers, capacity * sizeof(Torc__Wire__ReplicaStatus *));
    base_free(allocator, message->generations, capacity * sizeof(*message->generations));
}

/* A HOLD follows, whose view first hands all gathered writes to RocksDB. That takes milliseconds. A view that is
 * taken now does most of this work while the other nodes still serve. */
static void brief_send(struct node_core *node, uint64_t route, uint64_t id)
{
    struct status_message message;
    store_snapshot_release(node->kv, store_kv_snapshot(node->kv));
    Torc__Wire__StatusReply reply = reply_begin(node, id, true /* is_brief */, &message);
    node_send(node, 0, route, WIRE_TYPE_STATUS, &reply.base, base_bytes_of(NULL, 0));
    message_free(node, &message);
}

static void reply_send(const struct node_status *facts, uint64_t route, uint64_t id,
                       struct status_extras extras)
{
    struct node_core *node = facts->node;
    struct status_message message;
    Torc__Wire__StatusReply reply = reply_begin(node, id, false /* is_brief */, &message);
    fill_files(facts, &reply);
    fill_process(facts, &reply);
    reply.n_commit_counts = MONITOR_BUCKETS;
    reply.commit_counts = node->turn.commit_times.counts;
    reply.commit_us = node->turn.commit_times.sum_us;
    reply.version = (char *)(uintptr_t)TORC_VERSION;
    fill_disk(facts->health, &reply);
    reply.processors = node->turn.processors.count;
    reply.processors_busy_percent = node->turn.processors.busy_percent;
    reply.level_min = TORC_LEVEL_MIN;
    reply.level_max = TORC_LEVEL_MAX;
    reply.level = node->level.stored;
    reply.access_version = node->access.record.version;
    reply.access_stored_version = node->access.stored_version;
    reply.has_unguarded_users = node->access.record.user_count > 0 && !node->config.checks_keys;
    reply.refuses_users = node->config.refuses_users && !node->config.has_key;
    reply.hold = node->fence.hold;
    reply.config = (ProtobufCBinaryData){node->config.config_report.size,
                                         (uint8_t *)(uintptr_t)node->config.config_report.data};
    reply.requesters = (uint32_t)node->requesters.count;
    reply.refuses_requesters = node->requesters.refused_ms != 0 &&
                               node->now_ms - node->requesters.refused_ms < REFUSAL_SHOWN_MS;
    Torc__Wire__Pacing pacing;
    fill_pacing(&facts->pacing, &pacing, &reply);
    struct status_counters counters;
    list_counters(node, &counters, &reply);
    struct node_peers_status peers;
    node_status_of_peers(facts, &peers, &reply);
    struct node_balancer_status balancer;
    reply.balancer = node_balancer_format_status(facts->balancer, &balancer);
    Torc__Wire__OrderStatus order;
    reply.order = node_balancer_format_order(facts->balancer, &order);
    struct node_reports_status reports;
    node_reports_show(facts->reports, node->map.settings.history.id, node->now_ms, &reports,
                      &reply);
    reply.routers = node_routers_message_new(facts->routers);
    struct monitor_clients_message libtorc;
    reply.libtorc = node_routers_libtorc(facts->routers, &libtorc);
    reply.vnode_rows = extras.rows;
    reply.txns = node_status_txns_new(node, extras.txns);
    reply.hot = extras.hot ? node_hot_report_new(facts->hot, node->now_ms) : NULL;
    if (extras.usage)
        node_status_add_usage(node, &reply);
    struct node_databases databases =
        message.is_brief ? (struct node_databases){0} : node_databases_new(node);
    reply.databases = databases.list;
    reply.n_databases = databases.count;
    node_send(node, 0, route, WIRE_TYPE_STATUS, &reply.base, base_bytes_of(NULL, 0));
    node_databases_free(node, &databases);
    node_status_free_usage(node, &reply);
    node_hot_report_free(facts->hot, reply.hot);
    node_routers_message_free(facts->routers, reply.routers);
    node_status_txns_free(node, reply.txns);
    message_free(node, &message);
}

/* Answers the parked request, unless its rows are on their way and it may not wait for them. */
static void parked_answer(struct node_status *facts, bool may_wait,
                          const Torc__Wire__TxnsRequest *txns)
{
    Torc__Wire__VnodeRows *rows;
    if (facts->parked.rows == NULL ||
        !node_status_rows_read(facts->node, facts->parked.rows, may_wait, &rows))
        return;
    reply_send(facts, facts->parked.route, facts->parked.id,
               (struct status_extras){.rows = rows, .txns = txns});
    node_status_fini(facts);
}

void node_handle_status(struct node_status *facts, uint64_t route,
                        const Torc__Wire__StatusRequest *request)
{
    if (request->withdraw_stop)
        facts->stop_reserved_until_ms = 0;
    else if (request->reserve_stop_ms != 0)
        facts->stop_reserved_until_ms = facts->node->now_ms + request->reserve_stop_ms;
    if (request->brief) {
        brief_send(facts->node, route, request->id);
        return;
    }
    struct node_status_rows *rows = node_status_rows_new(facts->node, request->vnode_rows);
    if (rows == NULL) {
        reply_send(facts, route, request->id,
                   (struct status_extras){
                       .txns = request->txns, .hot = request->hot, .usage = request->usage});
        return;
    }
    /* A tool asks for one page after the other, and never for rows and transactions together. So the
     * loop waits for the disk here only if two tools read rows at once. */
    parked_answer(facts, true /* may_wait */, NULL);
    facts->parked = (struct node_status_parked){.route = route, .id = request->id, .rows = rows};
    parked_answer(facts, request->txns != NULL /* may_wait */, request->txns);
}

void node_status_turn(struct node_status *facts)
{
    parked_answer(facts, false /* may_wait */, NULL);
}

void node_status_fini(struct node_status *facts)
{
    node_status_rows_free(facts->node, facts->parked.rows);
    facts->parked.rows = NULL;
}
