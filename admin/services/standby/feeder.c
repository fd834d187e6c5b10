#include "admin/services/standby/feeder.h"

#include "admin/client/leader.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/hash.h"
#include "lib/base/hlc.h"
#include "lib/base/search.h"
#include "lib/wire/troubles.h"

enum {
    BATCH_SIZE_MIN = 32 << 10,
    BATCH_SIZE_MAX = 256 << 10,
    BATCHES_SIZE =
        32 << 20, /* One batch of each shard. A queue holds two, and its request a third. */
    REDIRECT_MS = 2,
    RETRY_MS = 50,
    SILENCE_MS = 1500, /* Then another voter is asked. */
    /* A request may run for so long. Nodes can be set to allow as little as a second. */
    LIFETIME_MS = 10000,
    LIFETIME_MIN_MS = 800,
    /* A clock that is ahead runs at half speed, so the feeder does not count on it for longer. */
    CLOCK_GUESS_MAX_MS = 30000,
};

struct shard {
    uint32_t group, node;
    uint64_t layout;
    struct base_builder
        queue; /* The items that are not finished. The request has the first ones. */
    struct base_builder request; /* Empty: none is under way. */
    size_t items_size;
    uint64_t number, sequence;
    uint64_t due_ms;
    bool is_silent;            /* The last copy has no answer so far. */
    uint64_t waiting_since_ms; /* BASE_NEVER: it waits for nothing. */
    enum wire_trouble obstacle;
    uint64_t clock, clock_ms; /* The last reading of its clock, and when that came. */
    bool is_asked;
    struct base_builder position;
};

struct admin_feeder {
    struct admin_feeder_config config;
    struct shard *shards;
    size_t shard_count;
    uint32_t *shard_ats; /* For each vnode. */
    size_t vnode_count;
    uint64_t number, lifetime_ms;
    struct admin_feeder_failure failure;
};

static size_t find(const struct admin_feeder *feeder, uint32_t group)
{
    size_t at = BASE_LOWER_BOUND(i, feeder->shard_count, feeder->shards[i].group < group);
    return at < feeder->shard_count && feeder->shards[at].group == group ? at : SIZE_MAX;
}

/* A move or a recovery gives a vnode another epoch. A position says nothing about the rows that came with it. */
static void vnodes_take(struct admin_feeder *feeder, const struct cluster_map *map)
{
    feeder->vnode_count = (size_t)1 << map->vnode_bits;
    feeder->shard_ats =
        base_alloc(feeder->config.allocator, feeder->vnode_count * sizeof(*feeder->shard_ats));
    for (uint32_t vnode = 0; vnode < feeder->vnode_count; vnode++) {
        uint8_t bytes[12];
        size_t at = find(feeder, map->owners[vnode]);
        TORC_ASSERT(at != SIZE_MAX); /* A rule of the map. */
        base_put_le32(bytes, vnode);
        base_put_le64(bytes + 4, map->epochs[vnode]);
        feeder->shard_ats[vnode] = (uint32_t)at;
        feeder->shards[at].layout =
            base_hash_seeded(base_bytes_of(bytes, sizeof(bytes)), feeder->shards[at].layout);
    }
}

struct admin_feeder *admin_feeder_new(const struct admin_feeder_config *config)
{
    const struct cluster_map *map = config->map;
    TORC_ASSERT(map->group_count > 1);
    struct admin_feeder *feeder = base_alloc(config->allocator, sizeof(*feeder));
    *feeder = (struct admin_feeder){.config = *config,
                                    .number = config->number,
                                    .shard_count = map->group_count - 1,
                                    .lifetime_ms = LIFETIME_MS};
    size_t share = base_earlier(BATCHES_SIZE / feeder->shard_count, BATCH_SIZE_MAX);
    if (config->batch_size == 0)
        feeder->config.batch_size = share > BATCH_SIZE_MIN ? share : BATCH_SIZE_MIN;
    feeder->shards = base_alloc(config->allocator, feeder->shard_count * sizeof(struct shard));
    const struct base_builder empty = base_builder_empty(config->allocator);
    for (size_t at = 0; at < feeder->shard_count; at++)
        feeder->shards[at] = (struct shard){.group = map->groups[at + 1].id,
                                            .node = map->groups[at + 1].replicas[0].node,
                                            .layout = map->recovery.begun,
                                            .queue = empty,
                                            .request = empty,
                                            .waiting_since_ms = BASE_NEVER,
                                            .position = empty};
    vnodes_take(feeder, map);
    return feeder;
}

void admin_feeder_free(struct admin_feeder *feeder)
{
    if (feeder == NULL)
        return;
    const struct base_allocator *allocator = feeder->config.allocator;
    for (size_t at = 0; at < feeder->shard_count; at++) {
        base_builder_fini(&feeder->shards[at].queue);
        base_builder_fini(&feeder->shards[at].request);
        base_builder_fini(&feeder->shards[at].position);
    }
    base_free(allocator, feeder->shards, feeder->shard_count * sizeof(struct shard));
    base_free(allocator, feeder->shard_ats, feeder->vnode_count * sizeof(*feeder->shard_ats));
    base_free(allocator, feeder, sizeof(*feeder));
}

size_t admin_feeder_shard_count(const struct admin_feeder *feeder)
{
    return feeder->shard_count;
}

size_t admin_feeder_shard_of(const struct admin_feeder *feeder, uint32_t vnode)
{
    TORC_ASSERT(vnode < feeder->vnode_count);
    return feeder->shard_ats[vnode];
}

struct admin_feeder_shard admin_feeder_shard(const struct admin_feeder *feeder, size_t at)
{
    TORC_ASSERT(at < feeder->shard_count);
    const struct shard *shard = &feeder->shards[at];
    return (struct admin_feeder_shard){shard->group, shard->layout, shard->clock,
                                       base_builder_bytes(&shard->position)};
}

/* ---- Queues ---- */

void admin_feeder_ask(struct admin_feeder *feeder)
{
    for (size_t at = 0; at < feeder->shard_count; at++) {
        TORC_ASSERT(feeder->shards[at].queue.size == 0);
        feeder->shards[at].is_asked = true;
    }
}

bool admin_feeder_has_room(const struct admin_feeder *feeder, size_t at)
{
    return feeder->shards[at].queue.size < 2 * feeder->config.batch_size;
}

bool admin_feeder_add(struct admin_feeder *feeder, size_t at, const struct shard_load_item *item)
{
    TORC_ASSERT(at < feeder->shard_count && !feeder->shards[at].is_asked);
    shard_load_item_append(&feeder->shards[at].queue, item);
    return !admin_feeder_has_room(feeder, at);
}

/* ---- Sending ---- */

/* Takes the first items of the queue. A vnode may need many steps until it is empty, and each step sends the items
 * behind it again. So no rows follow an EMPTY in its request. */
static struct wire_op batch_of(const struct admin_feeder *feeder, const struct shard *shard)
{
    struct wire_op op = {.type = WIRE_OP_LOAD, .a = feeder->config.version};
    struct base_bytes items = base_builder_bytes(&shard->queue);
    struct shard_load_item item;
    bool empties = false;
    size_t size = 0;
    for (size_t cursor = 0, count = 0;
         count < SHARD_LOAD_ITEMS_MAX && shard_load_item_next(items, &cursor, &item); count++) {
        if (count > 0 &&
            (cursor > feeder->config.batch_size || (empties && item.kind != SHARD_LOAD_EMPTY)))
            break;
        empties |= item.kind == SHARD_LOAD_EMPTY;
        op.b |= item.kind == SHARD_LOAD_ROW && item.row.present;
        size = cursor;
    }
    op.value = base_bytes_of(items.data, size);
    return op;
}

/* Without a reading of the shard's clock, the first request comes too late, and its answer has one. */
static void request_make(struct admin_feeder *feeder, struct shard *shard, uint64_t now_ms)
{
    const struct wire_op op = batch_of(feeder, shard);
    const struct wire_client_id client = {WIRE_LOADER_HIGH, feeder->config.client};
    uint64_t last_ms = base_hlc_to_ms(shard->clock) + feeder->lifetime_ms +
                       base_earlier(now_ms - shard->clock_ms, CLOCK_GUESS_MAX_MS);
    size_t size = WIRE_REQUEST_HEADER_SIZE + wire_op_size(&op);
    uint8_t *at = base_builder_resize(&shard->request, size);
    shard->number = ++feeder->number;
    (void)wire_request_begin(at, size, client, shard->number,
                             shard->clock == 0 ? 0 : base_hlc_from_ms(last_ms), 0 /* flags */);
    (void)wire_op_write(at + WIRE_REQUEST_HEADER_SIZE, size - WIRE_REQUEST_HEADER_SIZE, &op);
    wire_request_end(at, size, 1 /* operation */);
    shard->items_size = op.value.size;
    shard->due_ms = now_ms;
    shard->is_silent = false;
    if (shard->waiting_since_ms == BASE_NEVER) {
        shard->waiting_since_ms = now_ms;
        shard->obstacle = WIRE_TROUBLE_FEED_NO_LEADER;
    }
}

static void next_node(const struct admin_feeder *feeder, struct shard *shard, uint32_t named)
{
    const struct cluster_map_group *group =
        cluster_map_find_group(feeder->config.map, shard->group);
    uint32_t nodes[CLUSTER_REPLICAS_MAX] = {shard->node};
    for (uint32_t i = 0; group != NULL && i < group->replica_count; i++)
        nodes[i] = group->replicas[i].node;
    shard->node =
        admin_leader_next(nodes, group != NULL ? group->replica_count : 1, shard->node, named);
}

static void request_send(struct admin_feeder *feeder, struct shard *shard, uint64_t now_ms)
{
    if (shard->is_silent)
        next_node(feeder, shard, 0 /* named */);
    shard->is_silent = true;
    shard->sequence++;
    const struct cluster_map_node *node = cluster_map_find_node(feeder->config.map, shard->node);
    bool is_sent = node != NULL && admin_request_shard(feeder->config.send, feeder->config.context,
                                                       node, shard->group, shard->sequence,
                                                       base_builder_bytes(&shard->request));
    shard->due_ms = now_ms + (is_sent ? SILENCE_MS : RETRY_MS);
}

uint64_t admin_feeder_tick(struct admin_feeder *feeder, bool flushes, uint64_t now_ms)
{
    uint64_t due_ms = BASE_NEVER;
    size_t size_min = flushes ? 1 : feeder->config.batch_size;
    for (size_t at = 0; at < feeder->shard_count && feeder->failure.status == ADMIN_FEEDER_OK;
         at++) {
        struct shard *shard = &feeder->shards[at];
        if (shard->request.size == 0 && (shard->is_asked || shard->queue.size >= size_min))
            request_make(feeder, shard, now_ms);
        if (shard->request.size == 0)
            continue;
        if (shard->due_ms <= now_ms)
            request_send(feeder, shard, now_ms);
        due_ms = base_earlier(due_ms, shard->due_ms);
    }
    return due_ms;
}

/* ---- Answers ---- */

static const struct admin_feeder_failure no_failure = {.status = ADMIN_FEEDER_OK},
                                         replaced = {ADMIN_FEEDER_REPLACED,
                                                     .why = WIRE_TROUBLE_FEED_REPLACED},
                                         too_large = {ADMIN_FEEDER_TOO_LARGE,
                                                      .why = WIRE_TROUBLE_FEED_TOO_LARGE},
                                         miscounted = {ADMIN_FEEDER_COUNT_DIFFERS,
                                                       .why = WIRE_TROUBLE_FEED_MISCOUNTED};

static struct admin_feeder_failure refused(enum wire_trouble why)
{
    return (struct admin_feeder_failure){ADMIN_FEEDER_REFUSED, .why = why};
}

static enum wire_trouble outcome_trouble(uint64_t outcome)
{
    switch (outcome) {
    case SHARD_LOAD_INVALID:
        return WIRE_TROUBLE_FEED_INVALID;
    case SHARD_LOAD_NOT_OWNED:
        return WIRE_TROUBLE_FEED_NOT_OWNED;
    case SHARD_LOAD_HAS_HISTORY:
        return WIRE_TROUBLE_STANDBY_HAS_HISTORY;
    default:
        return WIRE_TROUBLE_FEED_UNKNOWN;
    }
}

/* Returns the failure that the result means, if it means one. */
static struct admin_feeder_failure result_take(struct admin_feeder *feeder, struct shard *shard,
                                               const struct wire_result *result, uint64_t now_ms)
{
    if (result->kind != WIRE_RESULT_BYTES || result->number > shard->items_size)
        return refused(outcome_trouble(UINT64_MAX));
    if (result->version == SHARD_LOAD_REPLACED)
        return replaced;
    if (result->version == SHARD_LOAD_COUNT_DIFFERS)
        return miscounted;
    if (result->version == SHARD_LOAD_EARLY) {
        shard->obstacle = WIRE_TROUBLE_FEED_EARLY;
        request_make(feeder, shard, now_ms);
        shard->due_ms = now_ms + RETRY_MS;
        return no_failure;
    }
    if (result->version != SHARD_LOAD_GOES_ON)
        return refused(outcome_trouble(result->version));
    if (shard->is_asked) {
        shard->position.size = 0;
        base_builder_append(&shard->position, result->bytes);
    } else if (result->number > 0) {
        shard->queue.size -= result->number;
        memmove(shard->queue.data, shard->queue.data + result->number, shard->queue.size);
    }
    /* One large value must not leave a large buffer with each shard. */
    base_builder_trim(&shard->request, 2 * feeder->config.batch_size);
    if (shard->queue.size == 0)
        base_builder_trim(&shard->queue, 4 * feeder->config.batch_size);
    shard->is_asked = false;
    shard->waiting_since_ms = BASE_NEVER;
    return no_failure;
}

static struct admin_feeder_failure refusal_of(uint32_t status)
{
    if (status == TORC_FULL)
        return refused(WIRE_TROUBLE_STANDBY_DISK_FULL);
    if (status == TORC_DENIED)
        return refused(WIRE_TROUBLE_FEED_DENIED);
    if (status == TORC_TOO_LARGE)
        return too_large;
    if (status == TORC_LOADING)
        return replaced;
    return refused(WIRE_TROUBLE_FEED_REFUSED);
}

static void redirect(const struct admin_feeder *feeder, struct shard *shard, uint32_t leader,
                     uint64_t now_ms)
{
    bool is_hint = leader != 0 && leader != shard->node;
    next_node(feeder, shard, leader);
    shard->is_silent = false;
    shard->due_ms = now_ms + (is_hint ? REDIRECT_MS : RETRY_MS);
}

static void answer_take(struct admin_feeder *feeder, struct shard *shard,
                        const struct wire_answer *answer, uint64_t now_ms)
{
    struct wire_result result;
    struct admin_feeder_failure failure = no_failure;
    if (answer->clock > shard->clock) {
        shard->clock = answer->clock;
        shard->clock_ms = now_ms;
    }
    if (answer->status == WIRE_DONE && wire_result_next(answer, &(size_t){0}, &result)) {
        failure = result_take(feeder, shard, &result, now_ms);
    } else if (answer->status == WIRE_TOO_LATE) { /* No copy of the request can run any more. */
        request_make(feeder, shard, now_ms);
    } else if (answer->status == WIRE_REFUSED) {
        failure = refusal_of((uint32_t)answer->detail);
    } else if (answer->status == WIRE_NOT_LEADER) {
        redirect(feeder, shard, (uint32_t)answer->detail, now_ms);
    } else {
        if (answer->status == WIRE_TOO_EARLY)
            feeder->lifetime_ms = LIFETIME_MIN_MS;
        if (answer->status == WIRE_BUSY && answer->detail >= WIRE_BUSY_KEY)
            shard->obstacle = WIRE_TROUBLE_STANDBY_LOCKED;
        else if (answer->status == WIRE_BUSY) /* The leader works, and only asks for less. */
            shard->waiting_since_ms = now_ms;
        shard->is_silent = false;
        shard->due_ms = now_ms + RETRY_MS;
    }
    failure.shard_at = (size_t)(shard - feeder->shards);
    /* The first cause counts, and the loader words it. */
    if (feeder->failure.status == ADMIN_FEEDER_OK)
        feeder->failure = failure;
}

void admin_feeder_receive(struct admin_feeder *feeder, const struct wire_envelope *envelope,
                          const void *body, uint64_t now_ms)
{
    if (envelope->type != WIRE_TYPE_REPLY)
        return;
    const struct admin_answer reply = admin_answer_of(envelope, body);
    size_t at = find(feeder, reply.group);
    if (at == SIZE_MAX)
        return;
    struct shard *shard = &feeder->shards[at];
    if (reply.answer_count == 0 && shard->request.size > 0 && envelope->node == shard->node &&
        reply.leader_node != shard->node)
        redirect(feeder, shard, reply.leader_node, now_ms);
    struct wire_answer answer;
    for (struct base_bytes rest = envelope->payload;
         rest.size > 0 && wire_answer_read(rest, &answer) == TORC_OK;
         rest = base_bytes_of(rest.data + answer.encoded.size, rest.size - answer.encoded.size)) {
        if (shard->request.size > 0 && answer.number == shard->number)
            answer_take(feeder, shard, &answer, now_ms);
    }
}

struct admin_feeder_failure admin_feeder_failure(const struct admin_feeder *feeder,
                                                 uint64_t patience_ms, uint64_t now_ms)
{
    for (size_t at = 0; at < feeder->shard_count && feeder->failure.status == ADMIN_FEEDER_OK;
         at++) {
        const struct shard *shard = &feeder->shards[at];
        if (shard->waiting_since_ms != BASE_NEVER && now_ms - shard->waiting_since_ms > patience_ms)
            return (struct admin_feeder_failure){ADMIN_FEEDER_REFUSED, at, shard->obstacle};
    }
    return feeder->failure;
}
