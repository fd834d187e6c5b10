#include "tests/lib/trio.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "lib/base/builder.h"
#include "lib/base/hash.h"
#include "lib/base/hlc.h"
#include "ring/cluster/codec.h"
#include "ring/token.h"
#include "shard/placement/placement.h"
#include "tests/lib/presets/node.h"
#include "tests/lib/slowdown.h"
#include "tests/lib/trio_internal.h"
#include "tests/sim/store/sim_kv.h"
#include "lib/wire/body.h"

enum { TRIO_WALL_OFFSET_MS = 1000000 };

/* ---- Processes ---- */

static struct shard_node_config config_usual(void)
{
    struct shard_node_config config = presets_node(PRESETS_MEMORY_SIZE);
    /* Small limits, which a test reaches soon. */
    config.timing.window_entries_max = 256;
    config.timing.window_bytes_max = 4 << 20;
    config.timing.cache_bytes_max = 4096;
    config.timing.reads_max = 256;
    config.apply_bytes_max = 1 << 16;
    config.records_bytes_max = 1 << 20;
    config.credit = 128;
    config.pending_max = 256;
    config.read_batches_max = 64;
    config.entry_bytes_max = 1 << 20;
    config.log_size_max = 1 << 30;
    config.flush_bytes = 1 << 20;
    config.greeting_timeout_ms = 500;
    config.restless_groups_max = 0;
    /* Off, unless a test switches them on through trio_config. */
    config.leader_balance = false;
    config.replace_after_ms = 0;
    config.timing.rest_interval_ms = 0;
    config.memory = (struct shard_memory){0};
    return config;
}

/* Reports the first entry of each group on the disk. It may be older than the flushed state: peers
 * can still ask for it. */
static void note_loadable(const struct trio_host *host, struct shard_recovery *recovery)
{
    for (size_t i = 0; i < shard_recovery_count(recovery); i++) {
        uint32_t group = shard_recovery_at(recovery, i)->group;
        uint64_t first = 0;
        for (size_t at = 0; at < host->disk_count; at++) {
            const struct store_record *record = &host->disk[at].record;
            bool entry = record->kind == STORE_RECORD_ENTRY || record->kind == STORE_RECORD_LEARNED;
            if (entry && record->group == group && trio_host_keeps(host, record) &&
                (first == 0 || record->slot < first))
                first = record->slot;
        }
        shard_recovery_loadable(recovery, group, first);
    }
}

struct shard_node_config *trio_config(struct trio *trio)
{
    return &trio->config;
}

const char *trio_start_fails(struct trio *trio, uint32_t id)
{
    struct trio_host *host = &trio->hosts[id - 1];
    TORC_ASSERT(host->node == NULL && !host->retired);
    host->incarnation++;
    host->load_count = 0;
    struct shard_recovery *recovery = shard_recovery_new(host->kv, &host->pool, trio->allocator);
    for (size_t i = 0; i < host->disk_count; i++)
        if (trio_host_keeps(host, &host->disk[i].record))
            shard_recovery_record(recovery, &host->disk[i].record);
    note_loadable(host, recovery);
    struct shard_node_config config = trio->config;
    config.cluster = trio->cluster;
    config.storage = host->storage;
    config.id = host->is_renumbered ? host->number : id;
    config.incarnation = host->incarnation;
    config.recovered_batch = host->batch;
    config.level = host->level;
    config.note = base_builder_bytes(&host->note);
    shard_lineage_extend(&host->lineage, host->batch, ++host->start_count);
    config.lineage = base_builder_bytes(&host->lineage);
    config.seen = base_builder_bytes(&host->seen);
    config.seed = id * 7919 + host->incarnation;
    const char *text = "";
    enum torc_status status = shard_node_new(
        &config, recovery, host->fetcher != NULL ? host->fetcher : host->kv, &host->pool,
        trio->allocator, trio->now_ms, trio->now_ms + TRIO_WALL_OFFSET_MS, &text, &host->node);
    shard_recovery_free(recovery);
    return status == TORC_OK ? NULL : text;
}

void trio_renumber(struct trio *trio, uint32_t id, uint32_t number)
{
    trio->hosts[id - 1].is_renumbered = true;
    trio->hosts[id - 1].number = number;
}

uint32_t trio_given_number(const struct trio *trio, uint32_t id)
{
    return trio->hosts[id - 1].given_number;
}

bool trio_skip_incarnations(struct trio *trio, uint32_t id)
{
    struct trio_host *host = &trio->hosts[id - 1];
    if (host->taken_incarnation == 0)
        return false;
    trio_kill(trio, id);
    host->incarnation = host->taken_incarnation;
    host->taken_incarnation = 0;
    trio_start(trio, id);
    return true;
}

void trio_mark_lose(struct trio *trio, uint32_t id, bool loses)
{
    trio->hosts[id - 1].loses_marks = loses;
}

void trio_start(struct trio *trio, uint32_t id)
{
    const char *text = trio_start_fails(trio, id);
    if (text != NULL)
        torc_assert_fail(text, __FILE__, __LINE__);
}

void trio_kill(struct trio *trio, uint32_t id)
{
    struct trio_host *host = &trio->hosts[id - 1];
    TORC_ASSERT(!host->holds);
    shard_node_free(host->node);
    host->node = NULL;
    store_sim_kv_crash(host->kv, 0);
}

void trio_power_loss(struct trio *trio, uint32_t id)
{
    struct trio_host *host = &trio->hosts[id - 1];
    for (uint32_t i = 0; i < host->held_count; i++) {
        shard_log_batch_free(host->held[i], trio->allocator);
        base_free(trio->allocator, host->held[i], sizeof(*host->held[i]));
    }
    host->held_count = 0;
    host->held_level = 0;
    host->holds = false;
    trio_kill(trio, id);
}

struct trio *trio_new(uint32_t group_count)
{
    return trio_new_at(group_count, TORC_LEVEL_MAX);
}

struct trio *trio_new_at(uint32_t group_count, uint32_t level)
{
    struct trio *trio = calloc(1, sizeof(*trio));
    TORC_ASSERT(trio != NULL);
    trio->allocator = counting_init(&trio->counting);
    TORC_ASSERT(group_count < TRIO_GROUPS_MAX);
    trio->group_count = group_count;
    trio->level = level;
    trio->config = config_usual();
    trio->now_ms = 1000;
    trio->cluster.bytes[0] = 0xC1;
    trio->arena = wire_arena_new(trio->allocator, 1 << 24);
    cluster_map_init(&trio->map, trio->allocator);
    for (uint32_t i = 0; i < TRIO_NODES; i++) {
        struct trio_host *host = &trio->hosts[i];
        base_pool_init(&host->pool, trio->allocator, TRIO_POOL_SIZE);
        host->level = level;
        host->kv = store_sim_kv_new(trio->allocator, i + 1);
        host->storage.bytes[0] = (uint8_t)(0x50 + i);
        host->note = base_builder_empty(trio->allocator);
        host->lineage = host->saved_lineage = host->seen = base_builder_empty(trio->allocator);
        trio_start(trio, i + 1);
    }
    return trio;
}

void trio_free(struct trio *trio)
{
    for (uint32_t i = 0; i < TRIO_NODES; i++) {
        struct trio_host *host = &trio->hosts[i];
        shard_node_free(host->node);
        if (host->fetcher != NULL)
            store_kv_close(host->fetcher);
        store_kv_close(host->kv);
        for (size_t r = 0; r < host->disk_count; r++)
            base_free(trio->allocator, host->disk[r].payload, host->disk[r].record.payload.size);
        base_array_free(trio->allocator, host->disk, &host->disk_capacity, sizeof(*host->disk));
        base_pool_fini(&host->pool);
        base_builder_fini(&host->note);
        base_builder_fini(&host->lineage);
        base_builder_fini(&host->saved_lineage);
        base_builder_fini(&host->seen);
    }
    for (size_t i = 0; i < trio->queue_count; i++)
        base_free(trio->allocator, trio->queue[i].bytes, trio->queue[i].size);
    base_array_free(trio->allocator, trio->queue, &trio->queue_capacity, sizeof(*trio->queue));
    torc__wire__status_reply__free_unpacked(trio->status, NULL);
    torc__wire__welcome__free_unpacked(trio->welcome, NULL);
    cluster_map_fini(&trio->map);
    wire_arena_free(trio->arena);
    base_builder_fini(&trio->last_bytes);
    counting_fini(&trio->counting);
    free(trio);
}

/* ---- Network ---- */

static void post(struct trio *trio, struct trio_message message, struct base_bytes bytes)
{
    trio->queue = base_array_reserve(trio->allocator, trio->queue, &trio->queue_capacity,
                                     trio->queue_count + 1, sizeof(*trio->queue));
    message.bytes = base_alloc(trio->allocator, bytes.size);
    message.size = bytes.size;
    memcpy(message.bytes, bytes.data, bytes.size);
    trio->queue[trio->queue_count++] = message;
}

static void client_result(struct trio *trio, const struct wire_envelope *envelope)
{
    const ProtobufCMessage *body;
    TORC_ASSERT(wire_body_read(trio->arena, envelope, &body) == TORC_OK);
    const Torc__Wire__Result *result = (const Torc__Wire__Result *)body;
    trio->result = (struct trio_result){.count = trio->result.count + 1,
                                        .id = result->id,
                                        .status = (enum torc_status)result->status,
                                        .leader_node = result->leader_node};
}

/* Keeps the owner with the higher epoch, as routers do. */
static void learn_owner(struct trio *trio, const Torc__Wire__VnodeOwner *owner)
{
    if (owner->epoch <= trio->learned[owner->vnode].epoch)
        return;
    trio->learned[owner->vnode].group = owner->group;
    trio->learned[owner->vnode].epoch = owner->epoch;
}

void trio_learn_owners(struct trio *trio, const struct cluster_map *map)
{
    for (uint32_t vnode = 0; vnode < 1u << TRIO_VNODE_BITS; vnode++) {
        trio->learned[vnode].group = map->owners[vnode];
        trio->learned[vnode].epoch = map->epochs[vnode];
    }
}

static void client_reply(struct trio *trio, const struct wire_envelope *envelope)
{
    const ProtobufCMessage *body;
    TORC_ASSERT(wire_body_read(trio->arena, envelope, &body) == TORC_OK);
    const Torc__Wire__Reply *reply = (const Torc__Wire__Reply *)body;
    struct base_bytes rest = envelope->payload;
    for (uint32_t i = 0; i < reply->answer_count; i++) {
        struct wire_answer answer;
        TORC_ASSERT(wire_answer_read(rest, &answer) == TORC_OK);
        rest = base_bytes_of(rest.data + answer.encoded.size, rest.size - answer.encoded.size);
        trio->answer = (struct trio_answer){.status = answer.status,
                                            .number = answer.number,
                                            .detail = answer.detail,
                                            .leader_node = reply->leader_node};
        trio->done += answer.status == WIRE_DONE;
        for (size_t m = 0; m < reply->n_moved && answer.status == WIRE_MOVED; m++) {
            if (reply->moved[m]->vnode != answer.detail >> 32)
                continue;
            trio->answer.moved_group = reply->moved[m]->group;
            trio->answer.moved_epoch = reply->moved[m]->epoch;
            learn_owner(trio, reply->moved[m]);
        }
        struct wire_result result;
        size_t cursor = 0;
        if (trio->take == NULL && wire_result_next(&answer, &cursor, &result)) {
            trio->answer.kind = result.kind;
            trio->answer.value_number = result.number;
            TORC_ASSERT(result.bytes.size < sizeof(trio->answer.bytes));
            if (result.bytes.size > 0)
                memcpy(trio->answer.bytes, result.bytes.data, result.bytes.size);
            trio->answer.size = result.bytes.size;
        }
        trio->answers++;
    }
    if (reply->answer_count == 0) {
        trio->answer =
            (struct trio_answer){.status = WIRE_NOT_LEADER, .leader_node = reply->leader_node};
        trio->answers++;
    }
}

static void client_receive(struct trio *trio, const struct wire_envelope *envelope)
{
    struct base_bytes body = envelope->body;
    if (envelope->type == WIRE_TYPE_REPLY) {
        client_reply(trio, envelope);
    } else if (envelope->type == WIRE_TYPE_RESULT || envelope->type == WIRE_TYPE_BACKUP_REPLY) {
        client_result(trio, envelope);
    } else if (envelope->type == WIRE_TYPE_STATUS) {
        torc__wire__status_reply__free_unpacked(trio->status, NULL);
        trio->status = torc__wire__status_reply__unpack(NULL, body.size, body.data);
    } else if (envelope->type == WIRE_TYPE_WELCOME) {
        torc__wire__welcome__free_unpacked(trio->welcome, NULL);
        trio->welcome = torc__wire__welcome__unpack(NULL, body.size, body.data);
    }
}

static void deliver(struct trio *trio, const struct trio_message *message)
{
    struct wire_envelope envelope;
    TORC_ASSERT(wire_envelope_read(base_bytes_of(message->bytes, message->size), &envelope) ==
                TORC_OK);
    if (message->to >= TRIO_FIRST_ROUTER_ROUTE && trio->take_for_router != NULL) {
        trio->take_for_router(message->to - TRIO_FIRST_ROUTER_ROUTE, &envelope);
        return;
    }
    if (message->from != 0 && message->to != 0) {
        trio->sent[envelope.type]++;
        trio->largest = message->size > trio->largest ? message->size : trio->largest;
        trio->sent_to_a_life[envelope.type] += envelope.to_incarnation != 0;
    }
    if (envelope.type == trio->lost && message->from != 0 && message->to != 0 &&
        (trio->lost_from == 0 || trio->lost_from == message->from))
        return;
    if (message->to == 0 && trio->take != NULL)
        trio->take(trio->take_context, base_bytes_of(message->bytes, message->size));
    if (message->to == 0) {
        trio->last_bytes.allocator = base_allocator_system(); /* Not in trio_memory. */
        memcpy(base_builder_resize(&trio->last_bytes, message->size), message->bytes,
               message->size);
        client_receive(trio, &envelope);
        return;
    }
    if (message->to > TRIO_NODES) /* A map may have further nodes, which are dead. */
        return;
    struct trio_host *to = &trio->hosts[message->to - 1];
    bool cut = message->from != 0 && (to->isolated || trio->hosts[message->from - 1].isolated);
    if (to->node == NULL || cut || to->is_cut_from[message->from])
        return;
    enum torc_status status =
        shard_node_receive(to->node, message->from == 0 ? trio->caller : NULL, message->route,
                           message->on_dealer, &envelope, trio->now_ms);
    /* A node that awaits its upgrade confirms no sequencer. */
    bool may_deny = message->from == 0 || envelope.type == WIRE_TYPE_FORWARD ||
                    envelope.type == WIRE_TYPE_RELAY;
    TORC_ASSERT(status == TORC_OK || status == TORC_STALE || status == TORC_FOREIGN ||
                (status == TORC_DENIED && may_deny));
}

static bool has_snapshot_payload(struct base_bytes message)
{
    struct wire_envelope envelope;
    return wire_envelope_read(message, &envelope) == TORC_OK &&
           envelope.type == WIRE_TYPE_SNAPSHOT && envelope.payload.size > 0;
}

static void turn(struct trio *trio, uint32_t id)
{
    struct trio_host *host = &trio->hosts[id - 1];
    if (host->node == NULL)
        return;
    struct shard_node_ready ready;
    shard_node_turn(host->node, trio->now_ms, trio->now_ms + TRIO_WALL_OFFSET_MS, &ready);
    if (ready.note.size > 0)
        trio_disk_note(trio, id, ready.note);
    if (ready.fatal != NULL) {
        snprintf(host->fatal_text, sizeof(host->fatal_text), "%s", ready.fatal);
        host->fatal = host->fatal_text;
        trio_kill(trio, id);
        return;
    }
    host->given_number = ready.number;
    host->taken_incarnation = ready.taken_incarnation;
    if (ready.renewal != NULL) {
        host->retired = true;
        trio_kill(trio, id);
        return;
    }
    bool sends_rows = false;
    for (size_t i = 0; i < ready.send_count; i++) {
        const struct shard_send *send = &ready.sends[i];
        sends_rows |= host->restless_turns > 0 && has_snapshot_payload(send->message);
        bool back = send->node == 0;
        uint32_t to =
            !back ? send->node : (send->route == TRIO_CLIENT_ROUTE ? 0 : (uint32_t)send->route);
        post(trio, (struct trio_message){.from = id, .to = to, .route = id, .on_dealer = back},
             send->message);
        /* The trio takes large messages, like the driver. The simulator leaves them to the node. */
        void *large = shard_node_take_message(host->node, i);
        TORC_ASSERT((large != NULL) == (!back && send->message.size >= SHARD_SEND_LARGE_SIZE));
        base_free(trio->allocator, large, send->message.size);
    }
    trio->audit_count += ready.audit_count;
    if (ready.audit_count > 0)
        trio->audit = ready.audits[ready.audit_count - 1];
    /* A correct node sleeps after some turns. One that never does has a timer that it forgot to
     * move on, unless it streams a snapshot. */
    host->restless_turns =
        ready.wake_at_ms <= trio->now_ms && !sends_rows ? host->restless_turns + 1 : 0;
    TORC_ASSERT(host->restless_turns < TRIO_RESTLESS_MAX);
    TORC_ASSERT(host->load_count + ready.load_count <= TRIO_LOADS_MAX);
    for (size_t i = 0; i < ready.load_count; i++)
        host->loads[host->load_count++] = ready.loads[i];
    for (size_t i = 0; i < ready.trim_count; i++) {
        if (ready.trims[i].slot != 0)
            host->trimmed[ready.trims[i].group] = ready.trims[i].slot;
    }
    if (ready.log != NULL && host->holds) {
        TORC_ASSERT(host->held_count < TRIO_HELD_MAX);
        host->held[host->held_count++] = ready.log;
    } else if (ready.log != NULL) {
        trio_host_store(trio, host, ready.log);
    }
    if (ready.level != 0 && host->holds)
        host->held_level = ready.level;
    else if (ready.level != 0 && !host->loses_marks)
        trio_host_mark(trio, host, ready.level);
    if (trio->load_interval_ms == 0 || trio->now_ms % trio->load_interval_ms == 0) {
        for (size_t i = 0; i < host->load_count; i++)
            trio_host_load(trio, host, &host->loads[i]);
        host->load_count = 0;
    }
    /* The check takes longer than the turn. With sanitizers it only repeats what the plain build has found. */
    if (trio->now_ms % (trio->checks_rarely ? 1000 : TEST_SLOWDOWN) == 0)
        shard_node_check(host->node);
}

void trio_run(struct trio *trio, uint64_t ms)
{
    for (uint64_t step = 0; step < ms; step++) {
        trio->now_ms++;
        for (uint32_t id = 1; id <= TRIO_NODES; id++)
            turn(trio, id);
        size_t count = trio->queue_count;
        for (size_t i = 0; i < count; i++)
            deliver(trio, &trio->queue[i]);
        for (size_t i = 0; i < count; i++)
            base_free(trio->allocator, trio->queue[i].bytes, trio->queue[i].size);
        trio->queue_count -= count;
        if (trio->queue_count > 0)
            memmove(trio->queue, trio->queue + count, trio->queue_count * sizeof(*trio->queue));
    }
}

void trio_settle(struct trio *trio)
{
    trio_run(trio, 1500);
}

void trio_check_rarely(struct trio *trio)
{
    trio->checks_rarely = true;
}

void trio_isolate(struct trio *trio, uint32_t node, bool cut)
{
    trio->hosts[node - 1].isolated = cut;
}

void trio_cut(struct trio *trio, uint32_t from, uint32_t to, bool cut)
{
    trio->hosts[to - 1].is_cut_from[from] = cut;
}

/* ---- The client ---- */

static void client_send(struct trio *trio, uint32_t to, enum wire_type type,
                        const ProtobufCMessage *body, struct base_bytes payload)
{
    uint8_t packed[65536], message[131072];
    size_t size = protobuf_c_message_pack(body, packed);
    TORC_ASSERT(size <= sizeof(packed));
    struct wire_envelope envelope = {.type = type,
                                     .cluster = trio->cluster,
                                     .incarnation = 1,
                                     .number = ++trio->client_number,
                                     .wall_ms = trio->now_ms,
                                     .body = base_bytes_of(packed, size),
                                     .payload = payload};
    TORC_ASSERT(wire_envelope_size(&envelope) <= sizeof(message));
    wire_envelope_write(&envelope, message);
    post(trio, (struct trio_message){.from = 0, .to = to, .route = TRIO_CLIENT_ROUTE},
         base_bytes_of(message, wire_envelope_size(&envelope)));
}

void trio_send(struct trio *trio, uint32_t node, enum wire_type type, const ProtobufCMessage *body)
{
    client_send(trio, node, type, body, base_bytes_of(NULL, 0));
}

enum torc_status trio_receive(struct trio *trio, uint32_t node, bool on_dealer,
                              struct wire_envelope envelope)
{
    static const struct wire_id none;
    if (memcmp(&envelope.cluster, &none, sizeof(none)) == 0)
        envelope.cluster = trio->cluster;
    if (envelope.number == 0)
        envelope.number = ++trio->client_number;
    return shard_node_receive(trio->hosts[node - 1].node, trio->caller,
                              on_dealer ? 0 : TRIO_CLIENT_ROUTE, on_dealer, &envelope,
                              trio->now_ms);
}

void trio_call_as(struct trio *trio, const struct access_caller *caller)
{
    trio->caller = caller;
}

const struct wire_envelope *trio_take_message(struct trio *trio)
{
    if (trio->last_bytes.size == 0)
        return NULL;
    TORC_ASSERT(wire_envelope_read(base_builder_bytes(&trio->last_bytes), &trio->last) == TORC_OK);
    trio->last_bytes.size = 0;
    return &trio->last;
}

void trio_pass_messages(struct trio *trio, void (*take)(void *context, struct base_bytes message),
                        void *context)
{
    trio->take = take;
    trio->take_context = context;
}

void trio_receive_from_router(struct trio *trio, uint32_t index,
                              const struct wire_envelope *envelope)
{
    if (trio->hosts[envelope->to_node - 1].node == NULL)
        return;
    enum torc_status status = shard_node_receive(trio->hosts[envelope->to_node - 1].node,
                                                 NULL /* caller */, TRIO_FIRST_ROUTER_ROUTE + index,
                                                 false /* on_dealer */, envelope, trio->now_ms);
    TORC_ASSERT(status == TORC_OK || status == TORC_STALE || status == TORC_DENIED);
}

void trio_pass_to_routers(struct trio *trio,
                          void (*take)(uint32_t index, const struct wire_envelope *envelope))
{
    trio->take_for_router = take;
}

uint64_t trio_wall_ms(const struct trio *trio)
{
    return trio->now_ms + TRIO_WALL_OFFSET_MS;
}

uint64_t trio_now_ms(const struct trio *trio)
{
    return trio->now_ms;
}

uint64_t trio_audits(const struct trio *trio, struct shard_audit *ret_newest)
{
    *ret_newest = trio->audit;
    return trio->audit_count;
}

const struct trio_result *trio_result(const struct trio *trio)
{
    return &trio->result;
}

static const Torc__Wire__StatusReply *status_ask(struct trio *trio, uint32_t node,
                                                 Torc__Wire__VnodeRowsRequest *rows, bool usage)
{
    torc__wire__status_reply__free_unpacked(trio->status, NULL);
    trio->status = NULL;
    Torc__Wire__StatusRequest request = TORC__WIRE__STATUS_REQUEST__INIT;
    request.id = ++trio->client_number;
    request.vnode_rows = rows;
    request.usage = usage;
    trio_send(trio, node, WIRE_TYPE_STATUS_REQUEST, &request.base);
    trio_run(trio, 5);
    TORC_ASSERT(trio->status == NULL || trio->status->id == request.id);
    return trio->status;
}

const Torc__Wire__StatusReply *trio_status_with(struct trio *trio, uint32_t node,
                                                Torc__Wire__VnodeRowsRequest *rows)
{
    return status_ask(trio, node, rows, false /* usage */);
}

const Torc__Wire__StatusReply *trio_status_with_usage(struct trio *trio, uint32_t node)
{
    return status_ask(trio, node, NULL, true /* usage */);
}

const Torc__Wire__StatusReply *trio_status(struct trio *trio, uint32_t node)
{
    return trio_status_with(trio, node, NULL);
}

const Torc__Wire__Welcome *trio_welcome(const struct trio *trio)
{
    return trio->welcome;
}

const Torc__Wire__Welcome *trio_hello(struct trio *trio, uint32_t node,
                                      const Torc__Wire__Hello *hello)
{
    torc__wire__welcome__free_unpacked(trio->welcome, NULL);
    trio->welcome = NULL;
    trio_send(trio, node, WIRE_TYPE_HELLO, &hello->base);
    trio_run(trio, 5);
    return trio->welcome;
}

void trio_lose(struct trio *trio, enum wire_type type)
{
    trio_lose_from(trio, 0 /* all */, type);
}

void trio_lose_from(struct trio *trio, uint32_t id, enum wire_type type)
{
    trio->lost_from = id;
    trio->lost = type;
}

/* Makes the first map on the first call. Each group has a replica on every node, and the data
 * groups own the vnodes in turn. */
static void make_map(struct trio *trio)
{
    struct cluster_map *map = &trio->map;
    if (map->version > 0)
        return;
    cluster_map_reserve(map, TRIO_NODES, trio->group_count + 1, TRIO_VNODE_BITS);
    map->cluster = trio->cluster;
    map->version = 1;
    map->feature_level = trio->level;
    map->read_mode = CONSENSUS_READ_QUORUM;
    map->limits = (struct wire_limits){
        .key_size_max = 4096, .value_size_max = 65536, .request_size_max = 131072};
    for (uint32_t i = 0; i < TRIO_NODES; i++) {
        map->nodes[i].id = i + 1;
        map->nodes[i].storage = trio->hosts[i].storage;
        snprintf(map->nodes[i].address, CLUSTER_ADDRESS_SIZE, "tcp://127.0.0.1:%u", 7001 + i);
    }
    map->next_replica = 1;
    for (uint32_t g = 0; g <= trio->group_count; g++) {
        map->groups[g].id = g;
        map->groups[g].consensus = CLUSTER_CONSENSUS_PAXOS;
        map->groups[g].replica_count = TRIO_NODES;
        for (uint32_t i = 0; i < TRIO_NODES; i++)
            map->groups[g].replicas[i] = (struct cluster_map_replica){
                .id = map->next_replica++, .node = i + 1, .voter = true};
    }
    TORC_ASSERT(trio->group_count > 0);
    for (uint32_t vnode = 0; vnode < 1u << TRIO_VNODE_BITS; vnode++) {
        map->owners[vnode] = 1 + vnode % trio->group_count;
        map->targets[vnode] = map->owners[vnode];
        map->epochs[vnode] = 1;
    }
    map->next_group = trio->group_count + 1;
    TORC_ASSERT(cluster_map_flaw(map) == NULL);
}

void trio_init_with(struct trio *trio, const struct cluster_map *map)
{
    struct base_bytes encoded;
    cluster_map_encode(map, trio->allocator, &encoded);
    Torc__Wire__Map *message = torc__wire__map__unpack(NULL, encoded.size, encoded.data);
    Torc__Wire__Init init = TORC__WIRE__INIT__INIT;
    init.map = message;
    for (uint32_t id = 1; id <= TRIO_NODES; id++)
        client_send(trio, id, WIRE_TYPE_INIT, &init.base, base_bytes_of(NULL, 0));
    torc__wire__map__free_unpacked(message, NULL);
    base_free(trio->allocator, (void *)(uintptr_t)encoded.data, encoded.size);
}

void trio_init(struct trio *trio)
{
    make_map(trio);
    trio_init_with(trio, &trio->map);
}

void trio_init_other(struct trio *trio)
{
    struct cluster_map other;
    cluster_map_init(&other, trio->allocator);
    cluster_map_copy(&other, &trio->map);
    other.epochs[0]++;
    trio_init_with(trio, &other);
    cluster_map_fini(&other);
}

void trio_drain(struct trio *trio, uint32_t node)
{
    const struct cluster_map *map = shard_node_map(trio->hosts[node - 1].node);
    for (uint32_t i = 0; i < map->group_count; i++) {
        uint32_t group = map->groups[i].id, any_voter = 0;
        Torc__Wire__TransferLeaders transfer = TORC__WIRE__TRANSFER_LEADERS__INIT;
        transfer.groups = &group;
        transfer.nodes = &any_voter;
        transfer.n_groups = transfer.n_nodes = 1;
        Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
        place.change_case = TORC__WIRE__PLACE__CHANGE_TRANSFER_LEADERS;
        place.transfer_leaders = &transfer;
        uint8_t body[32];
        struct wire_envelope envelope = {
            .type = WIRE_TYPE_PLACE,
            .incarnation = 1,
            .body = base_bytes_of(body, torc__wire__place__pack(&place, body))};
        enum torc_status status = trio_receive(trio, node, false /* on_dealer */, envelope);
        TORC_ASSERT(status == TORC_OK);
    }
}

const struct cluster_map *trio_map(struct trio *trio)
{
    make_map(trio);
    return &trio->map;
}

void trio_retire(struct trio *trio, uint32_t node)
{
    Torc__Wire__Renewal renewal = TORC__WIRE__RENEWAL__INIT;
    Torc__Wire__Init init = TORC__WIRE__INIT__INIT;
    struct base_bytes first;
    shard_placement_first_entry(&trio->map, trio->allocator, &first);
    renewal.step = TORC__WIRE__RENEWAL_STEP__RETIRE;
    renewal.birth = base_hash(first);
    base_free(trio->allocator, (void *)(uintptr_t)first.data, first.size);
    init.renewal = &renewal;
    trio_send(trio, node, WIRE_TYPE_INIT, &init.base);
}

bool trio_is_retired(const struct trio *trio, uint32_t node)
{
    return trio->hosts[node - 1].retired;
}

void trio_reset(struct trio *trio, uint32_t node)
{
    struct trio_host *host = &trio->hosts[node - 1];
    TORC_ASSERT(host->retired);
    trio_disk_empty(trio, node);
    memset(host->trimmed, 0, sizeof(host->trimmed));
    host->batch = 0;
    store_kv_close(host->kv);
    host->kv = store_sim_kv_new(trio->allocator, node);
    trio_resume(trio, node);
}

void trio_resume(struct trio *trio, uint32_t node)
{
    trio->hosts[node - 1].retired = false;
    trio_start(trio, node);
}

const char *trio_fatal(struct trio *trio, uint32_t node)
{
    return trio->hosts[node - 1].fatal;
}

uint64_t trio_sent(const struct trio *trio, enum wire_type type)
{
    return trio->sent[type];
}

uint64_t trio_sent_to_a_life(const struct trio *trio, enum wire_type type)
{
    return trio->sent_to_a_life[type];
}

size_t trio_largest(const struct trio *trio)
{
    return trio->largest;
}

size_t trio_memory(const struct trio *trio)
{
    return trio->counting.bytes;
}

uint64_t trio_syncs(const struct trio *trio)
{
    return trio->syncs;
}

uint64_t trio_loads(const struct trio *trio)
{
    return trio->loads;
}

struct base_pool *trio_pool(struct trio *trio, uint32_t node)
{
    return &trio->hosts[node - 1].pool;
}

struct store_kv *trio_kv(struct trio *trio, uint32_t node)
{
    return trio->hosts[node - 1].kv;
}

void trio_add_fetcher(struct trio *trio, uint32_t id)
{
    struct trio_host *host = &trio->hosts[id - 1];
    host->fetcher =
        store_fetcher_new(trio->allocator, host->kv, STORE_FETCH_SIZE_MAX, 1 /* seed */);
}

struct shard_node *trio_node(struct trio *trio, uint32_t node)
{
    return trio->hosts[node - 1].node;
}

uint32_t trio_group_of(struct trio *trio, const char *key)
{
    uint64_t token = ring_token(base_bytes_text(key), TRIO_VNODE_BITS);
    uint32_t vnode = ring_vnode(token, TRIO_VNODE_BITS);
    uint32_t learned = trio->learned[vnode].group;
    return learned != 0 ? learned : trio->map.owners[vnode];
}

/* Sends one request to the group that owns the first operation's key, or that a round's step names, and waits for the answer. */
static bool request_ask(struct trio *trio, uint32_t node, uint64_t number,
                        const struct wire_op *ops, uint16_t op_count, uint64_t last_time,
                        uint8_t flags, uint64_t ms, struct trio_answer *ret_answer)
{
    static uint8_t request[1 << 16];
    size_t size = wire_request_begin(request, sizeof(request), (struct wire_client_id){7, 7},
                                     number, last_time, flags);
    for (uint16_t i = 0; i < op_count; i++)
        size += wire_op_write(request + size, sizeof(request) - size, &ops[i]);
    wire_request_end(request, size, op_count);
    char key[256] = "";
    if (ops->key.size > 0)
        memcpy(key, ops->key.data, ops->key.size);
    Torc__Wire__Request body = TORC__WIRE__REQUEST__INIT;
    body.group = wire_op_info(ops->type)->kind == WIRE_KIND_ROUND ? (uint32_t)ops->a
                                                                  : trio_group_of(trio, key);
    body.request_count = 1;
    body.sequence = ++trio->sequence;
    uint64_t before = trio->answers;
    client_send(trio, node, WIRE_TYPE_REQUEST, &body.base, base_bytes_of(request, size));
    for (uint64_t step = 0; step < ms && trio->answers == before; step++)
        trio_run(trio, 1);
    *ret_answer = trio->answer;
    return trio->answers != before;
}

bool trio_request(struct trio *trio, uint32_t node, uint64_t number, const struct wire_op *op,
                  uint64_t ms, struct trio_answer *ret_answer)
{
    return trio_request_ops(trio, node, number, op, 1, ms, ret_answer);
}

bool trio_request_ops(struct trio *trio, uint32_t node, uint64_t number, const struct wire_op *ops,
                      uint16_t op_count, uint64_t ms, struct trio_answer *ret_answer)
{
    uint64_t last_time = base_hlc_from_ms(trio->now_ms + TRIO_WALL_OFFSET_MS + 30000);
    return request_ask(trio, node, number, ops, op_count, last_time, 0 /* flags */, ms, ret_answer);
}

void trio_request_burst(struct trio *trio, uint32_t node, uint32_t group, uint64_t number,
                        const struct wire_op *ops, uint16_t count)
{
    static uint8_t requests[1 << 16];
    size_t size = 0;
    uint64_t last_time = base_hlc_from_ms(trio->now_ms + TRIO_WALL_OFFSET_MS + 30000);
    for (uint16_t i = 0; i < count; i++) {
        uint8_t *at = requests + size;
        size_t room = sizeof(requests) - size;
        size_t one =
            wire_request_begin(at, room, (struct wire_client_id){7, 7}, number + i, last_time, 0);
        one += wire_op_write(at + one, room - one, &ops[i]);
        wire_request_end(at, one, 1);
        size += one;
    }
    Torc__Wire__Request body = TORC__WIRE__REQUEST__INIT;
    body.group = group;
    body.request_count = count;
    body.sequence = trio->sequence + 1;
    trio->sequence += count;
    client_send(trio, node, WIRE_TYPE_REQUEST, &body.base, base_bytes_of(requests, size));
}

uint64_t trio_done(const struct trio *trio)
{
    return trio->done;
}

bool trio_request_stale(struct trio *trio, uint32_t node, uint64_t number, const struct wire_op *op,
                        uint64_t age_ms, uint64_t ms, struct trio_answer *ret_answer)
{
    return request_ask(trio, node, number, op, 1, age_ms, WIRE_REQUEST_STALE, ms, ret_answer);
}

/* ---- State of the groups ---- */

bool trio_run_until_serving(struct trio *trio, uint64_t ms)
{
    for (uint64_t step = 0; step < ms; step++) {
        trio_run(trio, 1);
        uint32_t serving = 0;
        for (uint32_t group = 0; group <= trio->group_count; group++)
            serving += trio_leader(trio, group) != 0;
        if (serving == trio->group_count + 1) {
            trio_run(trio, 20); /* Time for the first entry of new leaders. */
            return true;
        }
    }
    return false;
}
