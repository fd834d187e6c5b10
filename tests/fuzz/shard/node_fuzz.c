/*
 * Sends messages to the nodes of a small cluster that runs. The input is a list of messages. Most
 * fields have the value that a real message would have, or one near it. No assertion may fail,
 * neither in the node that gets the message nor in those that it talks to. The test does not check
 * the stored data, because nodes trust their peers (docs/understand/architecture.md).
 *
 * A first byte from SMALL_CACHES on chooses a cluster whose replicas keep no old entries in memory. Its
 * low bits choose Raft, and a replica that waits for a snapshot.
 */
#include <stdint.h>
#include <string.h>

#include "lib/base/assert.h"
#include "ring/cluster/codec.h"
#include "paxos/raft/raft.h"
#include "shard/group/codec.h"
#include "shard/leader/transactions.h"
#include "shard/snapshot/sender.h"
#include "tests/fuzz/input.h"
#include "tests/fuzz/shard/snapshot_input.h"
#include "tests/lib/trio_txn.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { GROUPS = 2, MESSAGES_MAX = 24, ENTRIES_MAX = 3, VALUE_SIZE_MAX = 256 };
enum { SMALL_CACHES = 240, WITH_RAFT = 1, WITH_ONE_BEHIND = 2 };

/* ---- Messages ---- */

struct fuzz {
    struct trio *trio;
    struct input *input;
    uint32_t from, to; /* Node ids of the sender and the receiver. */
    uint32_t group;
    struct consensus_info info; /* State of the receiver's replica in `group`. */
    uint64_t number;
    uint8_t mode;    /* 0, or the first byte if it is at least SMALL_CACHES. */
    uint32_t behind; /* The node whose replica of group 1 waits for a snapshot, or 0. */
};

/* Nodes drop messages of earlier incarnations, and init_with_small_caches and leave_behind restart nodes. */
static uint32_t incarnation_of(const struct fuzz *fuzz, uint32_t node)
{
    return 1u + (fuzz->mode != 0) + (node == fuzz->behind);
}

/* Returns the receiver's present generation or the next one, usually as if the sender had proposed
 * it. */
static struct base_generation take_generation(struct fuzz *fuzz)
{
    uint8_t whose = take(fuzz->input);
    struct base_generation generation = fuzz->info.generation;
    if (whose % 4 != 0) {
        generation.node = whose % 4 == 1 ? fuzz->to : fuzz->from;
        generation.incarnation = incarnation_of(fuzz, generation.node);
    }
    generation.round += whose / 4 % 4 == 0;
    if (whose / 16 == 0)
        generation.round = take_near(fuzz->input, generation.round);
    if (whose / 16 == 1)
        generation.incarnation = (uint32_t)take_near(fuzz->input, generation.incarnation);
    return generation;
}

/* Makes a log entry with one request, or random bytes. */
static size_t take_value(struct fuzz *fuzz, uint8_t value[VALUE_SIZE_MAX])
{
    uint8_t how = take(fuzz->input);
    struct base_bytes bytes = take_bytes(fuzz->input, 64);
    if (how % 4 == 0) {
        memcpy(value, bytes.data, bytes.size);
        return bytes.size;
    }
    struct wire_op op = {.type = (enum wire_op_type)(how % 28),
                         .condition = (enum wire_condition)(take(fuzz->input) % 4),
                         .a = take_near(fuzz->input, 1),
                         .b = take_near(fuzz->input, 1),
                         .key = base_bytes_text("key"),
                         .value = bytes};
    bool internal = how / 28 % 2 == 0;
    if (internal)
        op.key.size = 0;
    size_t size = wire_entry_begin(value, VALUE_SIZE_MAX, take_near(fuzz->input, 1 << 20), 1);
    uint8_t *request = value + size;
    size_t used = wire_request_begin(request, VALUE_SIZE_MAX - size, (struct wire_client_id){1, 1},
                                     fuzz->number, take_near(fuzz->input, UINT64_C(1) << 40),
                                     internal ? WIRE_REQUEST_INTERNAL : 0);
    if (internal)
        memset(request + 8, 0, 32);
    used += wire_op_write(request + used, VALUE_SIZE_MAX - size - used, &op);
    wire_request_end(request, used, 1);
    return size + used;
}

static struct consensus_members members_on(struct fuzz *fuzz, uint32_t node)
{
    const struct consensus_members *members =
        shard_node_members(trio_node(fuzz->trio, node), fuzz->group);
    return members != NULL ? *members : (struct consensus_members){0};
}

static void take_entries(struct fuzz *fuzz, struct base_pool *pool,
                         struct consensus_message *message,
                         struct consensus_entry entries[ENTRIES_MAX])
{
    uint32_t count = take(fuzz->input) % (ENTRIES_MAX + 1);
    message->entries = entries;
    for (uint32_t i = 0; i < count; i++) {
        uint8_t value[VALUE_SIZE_MAX];
        uint8_t kind = take(fuzz->input);
        bool other = kind / 16 == 0;
        struct consensus_entry *entry = &entries[message->entry_count++];
        *entry = (struct consensus_entry){
            .slot = take_near(fuzz->input, message->first + i),
            .generation = other ? take_generation(fuzz) : message->generation,
            .origin = other ? take_generation(fuzz) : message->generation,
            .kind = kind % 8 == 0   ? CONSENSUS_NOOP
                    : kind % 8 == 1 ? CONSENSUS_BARRIER
                                    : CONSENSUS_VALUE,
        };
        if (fuzz->mode != 0 && kind % 8 == 2) {
            entry->kind = CONSENSUS_MEMBERS;
            size_t size = take_members(fuzz->input, members_on(fuzz, fuzz->to), value);
            entry->value = base_buffer_copy(pool, base_bytes_of(value, size));
        }
        if (entry->kind == CONSENSUS_VALUE)
            entry->value = base_buffer_copy(pool, base_bytes_of(value, take_value(fuzz, value)));
        if (message->last < entry->slot)
            message->last = take_near(fuzz->input, entry->slot);
    }
}

static void deliver(struct fuzz *fuzz, enum wire_type type, struct base_bytes body,
                    struct base_bytes payload)
{
    const struct cluster_map *map = trio_map(fuzz->trio);
    bool peer = take(fuzz->input) % 32 != 0;
    struct wire_envelope envelope = {.type = type,
                                     .incarnation = incarnation_of(fuzz, fuzz->from),
                                     .number = ++fuzz->number,
                                     .wall_ms = take_near(fuzz->input, 1000000),
                                     .body = body,
                                     .payload = payload};
    if (peer) {
        envelope.node = fuzz->from;
        envelope.storage = map->nodes[fuzz->from - 1].storage;
        envelope.durable_batch = take_near(fuzz->input, 1);
    }
    /* These types arrive on the connection on which the peer itself sends little. On the other one,
     * the high message numbers from here would make the peer's real messages look old. */
    bool on_dealer = type == WIRE_TYPE_CONSENSUS || type == WIRE_TYPE_TRANSACTION ||
                     type == WIRE_TYPE_WELCOME || type == WIRE_TYPE_MAP ||
                     type == WIRE_TYPE_RESULT || type == WIRE_TYPE_SNAPSHOT;
    (void)!trio_receive(fuzz->trio, fuzz->to, on_dealer, envelope);
}

/* Raft checks more fields against each other than chance would get right. */
static void fit_to_raft(struct fuzz *fuzz, struct consensus_message *message)
{
    static const uint8_t types[] = {RAFT_REQUEST_VOTE, RAFT_VOTE,
                                    RAFT_APPEND,       RAFT_APPEND,
                                    RAFT_APPEND,       RAFT_APPENDED,
                                    RAFT_MISMATCH,     RAFT_SNAPSHOT,
                                    REPLICA_CANVASS,   REPLICA_REFUSED,
                                    REPLICA_HEARTBEAT, REPLICA_HEARTBEAT_REPLY,
                                    REPLICA_TRANSFER,  REPLICA_CANVASS_REPLY};
    struct input *input = fuzz->input;
    uint8_t how = take(input);
    message->type = types[take(input) % sizeof(types)];
    if (how % 4 != 0)
        message->other = fuzz->info.barrier;
    if (how / 4 % 4 == 0)
        message->flags |= RAFT_FULL;
    if (message->type == RAFT_MISMATCH)
        message->echo = take_near(input, fuzz->info.last + 1);
    if (message->type == RAFT_SNAPSHOT)
        message->decided = message->last = take_near(input, message->first);
}

static void send_consensus(struct fuzz *fuzz)
{
    struct base_pool pool;
    struct consensus_entry entries[ENTRIES_MAX];
    const struct cluster_map_group *group = &trio_map(fuzz->trio)->groups[fuzz->group];
    base_pool_init(&pool, base_allocator_system(), 1 << 20);
    struct input *input = fuzz->input;
    const struct consensus_info *info = &fuzz->info;
    struct consensus_message message = {.type = (uint8_t)(1 + take(input) % 13),
                                        .from = group->replicas[fuzz->from - 1].id,
                                        .to = group->replicas[fuzz->to - 1].id,
                                        .incarnation = incarnation_of(fuzz, fuzz->from),
                                        .generation = take_generation(fuzz),
                                        .other = take_generation(fuzz),
                                        .first = take_near(input, info->decided + 1),
                                        .last = take_near(input, info->last),
                                        .decided = take_near(input, info->decided),
                                        .durable = take_near(input, info->durable),
                                        .floor = take_near(input, info->floor),
                                        .round = take_near(input, 10),
                                        .echo = take_near(input, 10),
                                        .confirmed = take_near(input, 10),
                                        .flags = take(input)};
    if ((fuzz->mode & WITH_RAFT) != 0)
        fit_to_raft(fuzz, &message);
    take_entries(fuzz, &pool, &message, entries);
    struct shard_codec_outbox *outbox = shard_codec_outbox_new(base_allocator_system());
    shard_codec_outbox_add(outbox, fuzz->group, &message);
    size_t capacity = shard_codec_outbox_payload_size(outbox) + 1;
    uint8_t *payload = base_alloc(base_allocator_system(), capacity);
    deliver(fuzz, WIRE_TYPE_CONSENSUS, shard_codec_outbox_body(outbox),
            shard_codec_outbox_payload_write(outbox, payload, capacity));
    base_free(base_allocator_system(), payload, capacity);
    shard_codec_outbox_free(outbox);
    shard_codec_release(&message);
    base_pool_fini(&pool);
}

static void deliver_snapshot(struct fuzz *fuzz, const struct snapshot_message *message)
{
    const struct cluster_map_group *group = &trio_map(fuzz->trio)->groups[fuzz->group];
    Torc__Wire__Snapshot body = TORC__WIRE__SNAPSHOT__INIT;
    uint8_t packed[128];
    body.group = fuzz->group;
    body.type = message->type;
    body.from = take_near(fuzz->input, group->replicas[fuzz->from - 1].id);
    body.to = group->replicas[fuzz->to - 1].id;
    body.slot = message->slot;
    body.offset = message->offset;
    body.limit = message->limit;
    deliver(fuzz, WIRE_TYPE_SNAPSHOT,
            base_bytes_of(packed, torc__wire__snapshot__pack(&body, packed)), message->bytes);
}

static void send_snapshot_message(struct fuzz *fuzz)
{
    struct input *input = fuzz->input;
    struct snapshot_message message = {.type = take(input) % (SNAPSHOT_GONE + 2)};
    message.slot = take_near(input, fuzz->info.applied);
    message.offset = take_near(input, 0);
    message.limit = take_near(input, 1000);
    message.bytes = take_bytes(input, 15);
    deliver_snapshot(fuzz, &message);
}

/* Gives the replica that is behind its leader's snapshot, with a changed offer and changed rows. */
static void send_whole_snapshot(struct fuzz *fuzz)
{
    static uint8_t bytes[1 << 16];
    const struct base_allocator *system = base_allocator_system();
    struct snapshot_start start;
    fuzz->group = 1;
    fuzz->to = fuzz->behind;
    fuzz->from = trio_leader(fuzz->trio, 1);
    if (fuzz->from == 0 || fuzz->from == fuzz->to || trio_node(fuzz->trio, fuzz->to) == NULL ||
        snapshot_start_read(trio_kv(fuzz->trio, fuzz->from), 1, &start) != TORC_OK)
        return;
    start.members = members_on(fuzz, fuzz->from);
    struct snapshot_sender *sender =
        snapshot_sender_new(system, trio_kv(fuzz->trio, fuzz->from), 1, &start, SIZE_MAX);
    if (sender == NULL)
        return;
    struct snapshot_message message = {SNAPSHOT_PULL, start.state.slot, .limit = 1};
    bool has_rows = snapshot_sender_receive(sender, &message) == TORC_OK &&
                    snapshot_sender_chunk(sender, sizeof(bytes) / 2, &message) == TORC_OK;
    TORC_ASSERT(has_rows && message.bytes.size <= sizeof(bytes));
    memcpy(bytes, message.bytes.data, message.bytes.size);
    snapshot_sender_free(sender);
    message.bytes.data = bytes;
    for (int changes = take(fuzz->input) % 4; changes > 1; changes--) {
        size_t at = take_many(fuzz->input, 2) % (message.bytes.size + 1);
        bytes[at] = take(fuzz->input);
    }
    uint8_t offer[OFFER_SIZE_MAX];
    message.slot = start.state.slot = take_near(fuzz->input, start.state.slot);
    struct base_bytes offered = base_bytes_of(offer, take_offer(fuzz->input, start, offer));
    deliver_snapshot(fuzz,
                     &(struct snapshot_message){SNAPSHOT_OFFER, message.slot, .bytes = offered});
    trio_run(fuzz->trio, 5);
    deliver_snapshot(fuzz, &message);
    trio_run(fuzz->trio, 20);
}

static void send_transaction(struct fuzz *fuzz)
{
    uint8_t payload[VALUE_SIZE_MAX], body[512];
    struct input *input = fuzz->input;
    struct txn_message message = {
        .type = (enum txn_message_type)(1 + take(input) % (TXN_SAYS_ABORTED + 1)),
        .from = 1 + take(input) % GROUPS,
        .to = fuzz->group,
        .attempt = {1 + take(input) % GROUPS, take_generation(fuzz), take_near(input, 1)},
        .age = {take_near(input, 1 << 20), 1, 1, take_near(input, 1)},
        .vote = (enum txn_vote)(take(input) % 6),
    };
    if (message.vote == 0)
        message.moved = (struct txn_moved){take(input), take(input) % (GROUPS + 2), take(input)};
    message.mark = (struct txn_attempt){message.attempt.group, take_generation(fuzz),
                                        take_near(input, message.attempt.counter)};
    size_t size = take_value(fuzz, payload);
    size_t head =
        size > WIRE_ENTRY_HEADER_SIZE && take(input) % 4 != 0 ? WIRE_ENTRY_HEADER_SIZE : 0;
    if (message.type >= TXN_SAYS_COMMIT && message.type != TXN_SAYS_VOTE && size % 4 != 0) {
        base_put_le32(payload + head, 1); /* The payload that is right for the type. */
        base_put_le32(payload + head + 4, 2);
        size = head + (message.type == TXN_SAYS_PRECOMMIT ? 8 : 0);
    }
    struct shard_codec_transaction packed;
    shard_codec_transaction_init(&packed, &message);
    size_t body_size = torc__wire__transaction__pack(&packed.body, body);
    deliver(fuzz, WIRE_TYPE_TRANSACTION, base_bytes_of(body, body_size),
            base_bytes_of(payload + head, size - head));
}

static void send_request(struct fuzz *fuzz)
{
    uint8_t payload[VALUE_SIZE_MAX], body[128];
    Torc__Wire__Request request = TORC__WIRE__REQUEST__INIT;
    size_t size = take_value(fuzz, payload);
    size_t head = size > WIRE_ENTRY_HEADER_SIZE ? WIRE_ENTRY_HEADER_SIZE : 0;
    request.group = fuzz->group;
    request.request_count = (uint32_t)take_near(fuzz->input, 1);
    request.sequence = take_near(fuzz->input, fuzz->number);
    struct base_bytes requests = base_bytes_of(payload + head, size - head);
    if (size % 2 == 0) {
        deliver(fuzz, WIRE_TYPE_REQUEST,
                base_bytes_of(body, torc__wire__request__pack(&request, body)), requests);
        return;
    }
    /* The second part has the same numbers, but no bytes. */
    Torc__Wire__Request hollow = request, *parts[] = {&request, &hollow};
    Torc__Wire__Requests bundle = TORC__WIRE__REQUESTS__INIT;
    request.payload_size = (uint32_t)requests.size;
    bundle.parts = parts;
    bundle.n_parts = 2;
    bundle.question = request.question = size / 2 % 2;
    bundle.asked_groups = &request.group;
    bundle.n_asked_groups = 1;
    deliver(fuzz, WIRE_TYPE_REQUESTS,
            base_bytes_of(body, torc__wire__requests__pack(&bundle, body)), requests);
}

/* Changes one number of the map, and the id of a replica. */
static void change_map(struct input *input, struct cluster_map *map)
{
    struct cluster_map_group *group = &map->groups[take(input) % map->group_count];
    struct cluster_map_replica *replica = &group->replicas[take(input) % TRIO_NODES];
    struct cluster_map_node *node = &map->nodes[take(input) % map->node_count];
    /* The first four are sizes of the map's arrays, so they may only shrink. */
    uint32_t *const numbers[] = {&map->node_count,
                                 &map->group_count,
                                 &group->replica_count,
                                 &map->vnode_bits,
                                 &group->id,
                                 &replica->node,
                                 &replica->used_by,
                                 &map->lease_ms,
                                 &map->read_mode,
                                 &map->limits.key_size_max,
                                 &node->id,
                                 &map->limits.request_size_max,
                                 &map->owners[0]};
    size_t which = take(input) % (sizeof(numbers) / sizeof(numbers[0]));
    uint32_t value = (uint32_t)take_near(input, *numbers[which]);
    if (which >= 4 || (value > 0 && value < *numbers[which]))
        *numbers[which] = value;
    replica->id = take_near(input, replica->id);
    replica->used = take(input) % 4 != 0;
}

/* Sends the cluster's map with a few changes, either as a newer map or as the first one. */
static void send_map(struct fuzz *fuzz)
{
    const struct base_allocator *system = base_allocator_system();
    struct input *input = fuzz->input;
    struct cluster_map map;
    struct base_bytes encoded;
    cluster_map_init(&map, system);
    cluster_map_copy(&map, trio_map(fuzz->trio));
    map.version = 1 + take_near(input, 10) % UINT64_MAX;
    for (uint8_t changes = take(input) % 4; changes > 0; changes--)
        change_map(input, &map);
    cluster_map_encode(&map, system, &encoded);
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    reply.map = torc__wire__map__unpack(NULL, encoded.size, encoded.data);
    reply.version = map.version;
    size_t size = torc__wire__map_reply__get_packed_size(&reply);
    uint8_t *body = base_alloc(system, size);
    torc__wire__map_reply__pack(&reply, body);
    /* INIT and MAP have the map in the same field. */
    deliver(fuzz, take(input) % 4 == 0 ? WIRE_TYPE_INIT : WIRE_TYPE_MAP, base_bytes_of(body, size),
            base_bytes_of(NULL, 0));
    base_free(system, body, size);
    torc__wire__map__free_unpacked(reply.map, NULL);
    base_free(system, (void *)(uintptr_t)encoded.data, encoded.size);
    cluster_map_fini(&map);
}

/* Sends a message of any type with random content. */
static void send_random(struct fuzz *fuzz)
{
    enum wire_type type = (enum wire_type)(1 + take(fuzz->input) % WIRE_TYPE_TRANSACTION);
    struct base_bytes body = take_bytes(fuzz->input, 128);
    deliver(fuzz, type, body, take_bytes(fuzz->input, 64));
}

static void send_any(struct fuzz *fuzz, uint8_t what)
{
    if (fuzz->mode != 0 && what % 16 >= 9 && what % 16 < 12)
        send_snapshot_message(fuzz);
    else if (what % 16 < 8)
        send_consensus(fuzz);
    else if (what % 16 < 9)
        send_map(fuzz);
    else if (what % 16 < 12)
        send_transaction(fuzz);
    else if (what % 16 < 13)
        send_request(fuzz);
    else if (what % 16 < 14)
        send_random(fuzz);
    trio_run(fuzz->trio, what % 16 == 15 ? take(fuzz->input) * 4 : what / 64);
}

/* Gives the messages of the third phase an attempt to meet: group 1 has pre-committed it, and group 2
 * has only prepared it. */
static void leave_precommitted(struct trio *trio)
{
    struct trio_answer answer;
    struct trio_txn_keys keys = trio_txn_keys(trio, "k");
    struct wire_op ops[] = {trio_txn_add(keys.names[0], 1), trio_txn_add(keys.names[1], 1)};
    (void)trio_request_ops(trio, 1, 1, ops, 2, 0, &answer);
    while (trio_txn_rows(trio, 1, 1, 'q') == 0)
        trio_run(trio, 1);
    trio_lose(trio, WIRE_TYPE_TRANSACTION);
}

static void init_with_small_caches(struct trio *trio, bool with_raft)
{
    trio_config(trio)->timing.cache_bytes_max = 1; /* Old entries come from the log, or are gone. */
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        trio_kill(trio, node);
        trio_start(trio, node);
    }
    struct cluster_map map;
    cluster_map_init(&map, base_allocator_system());
    cluster_map_copy(&map, trio_map(trio));
    for (uint32_t group = 0; group <= GROUPS && with_raft; group++)
        map.groups[group].consensus = CLUSTER_CONSENSUS_RAFT;
    trio_init_with(trio, &map);
    cluster_map_fini(&map);
}

/* Lets a follower of group 1 miss entries that the others drop, and returns its node. It has asked
 * for a snapshot, and gets none but those of the input. */
static uint32_t leave_behind(struct trio *trio)
{
    struct trio_answer answer;
    struct consensus_info info;
    uint32_t leader = trio_leader(trio, 1), behind = leader % TRIO_NODES + 1;
    char key[] = "a";
    while (trio_group_of(trio, key) != 1)
        key[0]++;
    struct wire_op op = trio_txn_add(key, 1);
    trio_kill(trio, behind);
    for (uint64_t number = 1; number <= 8; number++) {
        (void)trio_request(trio, leader, number, &op, 500, &answer);
        for (uint32_t node = 1; node <= TRIO_NODES; node++)
            store_kv_flush(trio_kv(trio, node));
        shard_node_log_facts(trio_node(trio, leader), trio_config(trio)->log_size_max + 1, 0, 0);
        trio_run(trio, 200);
    }
    trio_lose(trio, WIRE_TYPE_SNAPSHOT);
    trio_start(trio, behind);
    for (int ms = 0;
         !shard_node_replica_info(trio_node(trio, behind), 1, &info) || !info.behind_compaction;
         ms++) {
        TORC_ASSERT(ms < 5000);
        trio_run(trio, 1);
    }
    trio_run(trio, 5);
    return behind;
}

/* An accepted message may do harm only later, in an election or when the node reads its disk. */
static void restart_and_elect(struct trio *trio, uint32_t node)
{
    uint32_t leader = trio_leader(trio, 1);
    trio_lose(trio, 0);
    if (leader != 0)
        trio_isolate(trio, leader, true);
    trio_run(trio, 700);
    if (trio_node(trio, node) != NULL)
        trio_kill(trio, node);
    (void)trio_start_fails(trio, node);
    if (leader != 0)
        trio_isolate(trio, leader, false);
    trio_run(trio, 300);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct input input = {data, size};
    uint8_t mode = size > 0 && data[0] >= SMALL_CACHES ? take(&input) : 0;
    bool three_phases = mode == 0 && size % 4 == 3;
    struct trio *trio = three_phases ? trio_txn_new(CLUSTER_COMMIT_THREE_PHASE, TRIO_TXN_REPLICATED)
                                     : trio_new(GROUPS);
    if (three_phases)
        leave_precommitted(trio);
    else if (mode != 0)
        init_with_small_caches(trio, (mode & WITH_RAFT) != 0);
    else
        trio_init(trio);
    bool served = trio_run_until_serving(trio, 10000);
    TORC_ASSERT(served);
    struct fuzz fuzz = {.trio = trio, .input = &input, .number = 1000000, .mode = mode};
    if ((mode & WITH_ONE_BEHIND) != 0) {
        fuzz.behind = leave_behind(trio);
        send_whole_snapshot(&fuzz);
    }
    for (int i = 0; i < MESSAGES_MAX && input.size > 0; i++) {
        uint8_t who = take(&input);
        fuzz.to = 1 + who % TRIO_NODES;
        fuzz.from = 1 + (who + 1u + who / TRIO_NODES % 2) % TRIO_NODES;
        fuzz.group = who / 8 % (GROUPS + 1);
        if (trio_node(trio, fuzz.to) == NULL ||
            !shard_node_replica_info(trio_node(trio, fuzz.to), fuzz.group, &fuzz.info))
            continue;
        send_any(&fuzz, take(&input));
    }
    trio_run(trio, 100);
    if (mode != 0)
        restart_and_elect(trio, fuzz.behind != 0 ? fuzz.behind : 1 + (uint32_t)(size % TRIO_NODES));
    trio_free(trio);
    return 0;
}
