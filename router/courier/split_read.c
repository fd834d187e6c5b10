/*
 * router/courier/split_read -- reads keys of several groups at one instant, without the log.
 *
 * The first round reads each group's part. Usually the answers show that no key has changed since the
 * round began (settled.h), and the read ends. Otherwise a second round asks for the versions again. Reads are
 * linearizable and wait for locks. So if no version has changed, all keys had these values at every
 * instant between the rounds. If one has, the read begins again. After some tries it goes as a
 * transaction, which locks the keys and so cannot fail for ever.
 *
 * A read keeps its values between the rounds, and their size is not known before they come. So all
 * reads together may keep inflight_size_max bytes. A read whose values find no room drops them, and
 * begins again when there is room. The read with the earliest deadline always has room, so one makes
 * progress, and no read waits past its deadline.
 *
 * This file plans the rounds and judges their answers. route.c makes the requests.
 */
#include "router/courier/courier_int.h"

#include "lib/base/assert.h"
#include "lib/base/mutant.h"

enum {
    TRIES_MAX = 2,
    SMALL_SIZE_MAX = 64 << 10, /* Values of this size in all never wait for room. */
};

enum round { ROUND_READ, ROUND_CONFIRM, ROUND_LOCK };

struct part {
    uint32_t group;
    uint16_t op_count;
    struct base_builder ops, results;
    size_t cursor; /* The next result to merge. */
};

struct router_split_read {
    struct router_courier_request request; /* Its operations are in `ops`. */
    struct base_builder ops;
    uint16_t *part_of; /* For each operation. */
    struct part *parts;
    size_t part_count, part_capacity, pending;
    enum round round;
    uint32_t tries;
    uint64_t instant;  /* When this try began. */
    bool is_unchanged; /* All its answers so far are of that instant. */
    bool changed;
    bool has_rounds; /* The cluster's feature level has them. */
    size_t size;     /* Bytes of results that this try has got, whether it keeps them or not. */
    size_t room;     /* The read's part of courier->split_reads_size. */
    bool lacks_room; /* It keeps no results. Once none is pending, it waits. */
    uint64_t clock, swaps;         /* From the answers so far. Clock 0: there is none. */
    uint64_t failed_check;         /* The first one. op_count: none. */
    struct router_outcome failure; /* Type 0: none. */
    struct router_split_read *next, **link;
};

static void parts_clear(struct router_split_read *read)
{
    for (; read->part_count > 0; read->part_count--) {
        base_builder_fini(&read->parts[read->part_count - 1].ops);
        base_builder_fini(&read->parts[read->part_count - 1].results);
    }
}

void router_split_read_free(struct router_courier *courier, struct router_split_read *read)
{
    *read->link = read->next;
    if (read->next != NULL)
        read->next->link = read->link;
    courier->split_reads_size -= read->room;
    parts_clear(read);
    base_builder_fini(&read->ops);
    base_array_free(courier->allocator, read->parts, &read->part_capacity, sizeof(*read->parts));
    base_free(courier->allocator, read->part_of, read->request.op_count * sizeof(*read->part_of));
    base_free(courier->allocator, read, sizeof(*read));
}

bool router_courier_reads_changed_within(const struct router_courier *courier, uint64_t us)
{
    return courier->read_changed_us != 0 && courier->now_us - courier->read_changed_us < us;
}

void *router_split_read_call(const struct router_split_read *read)
{
    return read->request.call;
}

/* ---- Rounds ---- */

static bool op_next(const struct base_builder *ops, size_t *cursor, struct wire_op *ret_op)
{
    return wire_op_next(&(struct wire_request){.ops = base_builder_bytes(ops)}, cursor, ret_op);
}

static bool result_next(const struct part *part, size_t *cursor, struct wire_result *ret_result)
{
    return wire_result_next(&(struct wire_answer){.results = base_builder_bytes(&part->results)},
                            cursor, ret_result);
}

/* Adds an operation to the part of a group. Returns the index of that part. */
static uint16_t part_add(const struct router_courier *courier, struct router_split_read *read,
                         uint32_t group, const struct wire_op *op)
{
    uint16_t i = 0;
    while (i < read->part_count && read->parts[i].group != group)
        i++;
    if (i == read->part_count) {
        read->parts = base_array_reserve(courier->allocator, read->parts, &read->part_capacity,
                                         ++read->part_count, sizeof(*read->parts));
        read->parts[i] = (struct part){.group = group,
                                       .ops = base_builder_empty(courier->allocator),
                                       .results = base_builder_empty(courier->allocator)};
    }
    router_ops_append(&read->parts[i].ops, op);
    read->parts[i].op_count++;
    return i;
}

size_t router_split_read_part_count(const struct router_split_read *read)
{
    return read->part_count;
}

struct router_courier_request router_split_read_part(struct router_split_read *read, uint32_t i)
{
    TORC_ASSERT(i < read->part_count);
    /* The versions show whether the keys are of one instant, so each key needs to be read only as a single one would. */
    uint8_t flags = read->request.flags |
                    (read->part_count > 1 && read->has_rounds ? WIRE_REQUEST_PASSES_PARTS : 0);
    return (struct router_courier_request){
        .ops = base_builder_bytes(&read->parts[i].ops),
        .op_count = read->parts[i].op_count,
        .flags = flags & (read->round == ROUND_LOCK ? WIRE_REQUEST_AVOIDS_PARTS : UINT8_MAX),
        .deadline_us = read->request.deadline_us,
        .instant = read->round == ROUND_READ ? read->instant : 0,
        .call = read,
        .part = i,
    };
}

/* A read takes locks by an empty write to its last key. That write must fit into the request too. */
static bool has_room_to_lock(const struct router_courier *courier,
                             const struct router_split_read *read)
{
    const struct router_map *map = courier->map;
    struct wire_op op = {0};
    for (size_t cursor = 0; op_next(&read->ops, &cursor, &op);)
        continue;
    size_t size = WIRE_REQUEST_HEADER_SIZE + read->ops.size + WIRE_OP_HEADER_SIZE + op.key.size;
    return map != NULL && size <= map->limits.request_size_max &&
           read->request.op_count < WIRE_OPS_MAX;
}

static void try_begin(struct router_courier *courier, struct router_split_read *read)
{
    bool locks = read->tries++ >= TRIES_MAX && has_room_to_lock(courier, read);
    struct wire_op op = {0};
    parts_clear(read);
    for (size_t i = 0, cursor = 0; op_next(&read->ops, &cursor, &op); i++) {
        uint32_t group =
            locks || courier->map == NULL ? 0 : router_courier_key_group(courier, op.key);
        read->part_of[i] = part_add(courier, read, group, &op);
    }
    if (locks) {
        op = wire_op_empty_write(op.key);
        (void)part_add(courier, read, 0, &op);
    }
    read->round = locks ? ROUND_LOCK : ROUND_READ;
    read->has_rounds = courier->map != NULL && courier->map->has_rounds;
    read->instant = router_courier_instant(courier);
    read->is_unchanged = true;
    read->changed = read->lacks_room = false;
    read->size = read->clock = 0;
    read->pending = read->part_count;
}

BASE_COUNTER(router_courier_counters, reads_second_rounds, "reads_second_rounds", TOTAL, "requests",
             "Reads of several shards that took a second round, mostly because a key had just been "
             "written.");

static void confirm_begin(struct router_courier *courier, struct router_split_read *read)
{
    for (struct part *part = read->parts; part < read->parts + read->part_count; part++) {
        struct base_builder stats = base_builder_empty(courier->allocator);
        struct wire_op op;
        for (size_t cursor = 0; op_next(&part->ops, &cursor, &op);)
            router_ops_append(&stats, &(struct wire_op){.type = WIRE_OP_STAT, .key = op.key});
        base_builder_fini(&part->ops);
        part->ops = stats;
    }
    read->round = ROUND_CONFIRM;
    courier->counters.reads_second_rounds++;
    read->pending = read->part_count;
}

struct router_split_read *router_split_read_new(struct router_courier *courier,
                                                const struct router_courier_request *request)
{
    struct router_split_read *read = base_alloc(courier->allocator, sizeof(*read));
    *read = (struct router_split_read){
        .request = *request,
        .ops = base_builder_empty(courier->allocator),
        .part_of = base_alloc(courier->allocator, request->op_count * sizeof(*read->part_of)),
        .failed_check = request->op_count,
        .next = courier->split_reads,
        .link = &courier->split_reads,
    };
    if (read->next != NULL)
        read->next->link = &read->next;
    courier->split_reads = read;
    base_builder_append(&read->ops, request->ops);
    try_begin(courier, read);
    return read;
}

/* ---- Room ---- */

/* Returns the read with the earliest deadline, or NULL. Among equals it is the oldest. */
static struct router_split_read *most_urgent(const struct router_courier *courier,
                                             bool only_waiting)
{
    struct router_split_read *found = NULL;
    for (struct router_split_read *at = courier->split_reads; at != NULL; at = at->next) {
        if ((!only_waiting || (at->lacks_room && at->pending == 0)) &&
            (found == NULL || at->request.deadline_us <= found->request.deadline_us))
            found = at;
    }
    return found;
}

/* Takes room for read->size bytes. False: there is none. */
static bool room_take(struct router_courier *courier, struct router_split_read *read)
{
    if (read->size <= read->room || read->size <= SMALL_SIZE_MAX)
        return true;
    size_t all = courier->split_reads_size - read->room + read->size;
    if (all > courier->config.inflight_size_max && read != most_urgent(courier, false))
        return false;
    courier->split_reads_size = all;
    read->room = read->size;
    return true;
}

static void results_keep(struct router_courier *courier, struct router_split_read *read,
                         uint32_t part, struct base_bytes results)
{
    read->size += results.size;
    if (read->lacks_room)
        return;
    if (room_take(courier, read)) {
        base_builder_append(&read->parts[part].results, results);
        return;
    }
    read->lacks_room = true;
    courier->split_reads_size -= read->room;
    read->room = 0;
    for (size_t i = 0; i < read->part_count; i++) {
        base_builder_fini(&read->parts[i].results);
        read->parts[i].results = base_builder_empty(courier->allocator);
    }
}

struct router_split_read *router_split_reads_resume(struct router_courier *courier)
{
    struct router_split_read *read = courier->split_reads_wait ? most_urgent(courier, true) : NULL;
    courier->split_reads_wait = read != NULL;
    if (read == NULL || !room_take(courier, read))
        return NULL;
    read->tries--; /* A wait is no conflict, so it costs no try. */
    try_begin(courier, read);
    return read;
}

/* ---- Answers ---- */

static void finish(struct router_courier *courier, struct router_split_read *read,
                   const struct router_outcome *outcome)
{
    read->lacks_room = false; /* It waits no more, whatever the sink sets off. */
    courier->sink.done(courier->sink.context, read->request.call, read->request.part, outcome);
    router_split_read_free(courier, read);
}

/* Ends the read with one answer, which has the results in the order of the operations. */
static void finish_answered(struct router_courier *courier, struct router_split_read *read)
{
    struct base_builder bytes = base_builder_empty(courier->allocator);
    bool holds = read->failed_check == read->request.op_count;
    uint16_t count = holds ? read->request.op_count : 0;
    wire_answer_begin(base_builder_grow(&bytes, WIRE_ANSWER_HEADER_SIZE), WIRE_ANSWER_HEADER_SIZE,
                      holds ? WIRE_DONE : WIRE_CHECK_FAILED, 0 /* number */, read->clock,
                      holds ? read->swaps : read->failed_check);
    for (uint16_t i = 0; i < count; i++) {
        struct part *part = &read->parts[read->part_of[i]];
        struct wire_result result;
        bool more = result_next(part, &part->cursor, &result);
        TORC_ASSERT(more); /* The courier checks that there is a result for each operation. */
        if (bytes.size + result.bytes.size > INT32_MAX)
            result = (struct wire_result){.kind = WIRE_RESULT_ERROR, .error = WIRE_ERROR_TOO_LARGE};
        size_t size = wire_result_size(&result);
        wire_result_write(base_builder_grow(&bytes, size), size, &result);
    }
    wire_answer_end(bytes.data, bytes.size, count);
    struct wire_answer answer;
    enum torc_status status = wire_answer_read(base_builder_bytes(&bytes), &answer);
    TORC_ASSERT(status == TORC_OK);
    finish(
        courier, read,
        &(struct router_outcome){.type = ROUTER_ANSWERED, .answer = &answer, .clock = read->clock});
    base_builder_fini(&bytes);
}

static bool versions_differ(const struct part *part, const struct wire_answer *answer)
{
    struct wire_result first, second;
    for (size_t a = 0, b = 0;
         result_next(part, &a, &first) && wire_result_next(answer, &b, &second);) {
        if (first.version != second.version && first.kind != WIRE_RESULT_ERROR)
            return true;
    }
    return false;
}

static void answer_take(struct router_courier *courier, struct router_split_read *read,
                        uint32_t part, const struct wire_answer *answer)
{
    if (answer->status ==
        WIRE_CHECK_FAILED) { /* That is true of one instant, whatever the others say. */
        for (uint64_t i = 0, left = answer->detail; i < read->failed_check; i++) {
            if (read->part_of[i] == part && left-- == 0)
                read->failed_check = i;
        }
        read->changed = true;
        return;
    }
    read->changed |= read->clock != 0 && answer->detail != read->swaps;
    read->swaps = answer->detail;
    if (read->round != ROUND_CONFIRM) {
        results_keep(courier, read, part, answer->results);
        read->clock = answer->clock > read->clock ? answer->clock : read->clock;
    } else if (!TORC_MUTANT(READ_CONFIRMS_ONE_GROUP)) {
        read->changed |= versions_differ(&read->parts[part], answer);
    }
}

enum router_split_step router_split_read_done(struct router_courier *courier,
                                              struct router_split_read *read, uint32_t part,
                                              const struct router_outcome *outcome)
{
    read->is_unchanged &= outcome != NULL && outcome->is_unchanged;
    if (!read->is_unchanged)
        courier->read_changed_us = courier->now_us;
    if (outcome == NULL)
        read->changed = true;
    else if (outcome->type == ROUTER_ANSWERED)
        answer_take(courier, read, part, outcome->answer);
    else if (read->failure.type == 0)
        read->failure = *outcome;
    if (--read->pending > 0)
        return ROUTER_SPLIT_PENDING;
    bool holds = read->failed_check == read->request.op_count;
    if (read->failure.type == ROUTER_UNKNOWN) /* The transaction changes nothing in any case. */
        read->failure.type = ROUTER_NOTHING_DONE;
    if (holds && read->failure.type != 0) {
        finish(courier, read, &read->failure);
    } else if (holds && read->lacks_room) {
        /* The reads that took the room may have ended while the last parts of this one were pending. */
        courier->split_reads_wait = true;
    } else if (holds && read->changed) {
        try_begin(courier, read);
        return ROUTER_SPLIT_NEXT_ROUND;
    } else if (holds && read->round == ROUND_READ && read->part_count > 1 && !read->is_unchanged &&
               !TORC_MUTANT(READ_UNCONFIRMED)) {
        confirm_begin(courier, read);
        return ROUTER_SPLIT_NEXT_ROUND;
    } else {
        finish_answered(courier, read);
    }
    return ROUTER_SPLIT_ROOM_FREED;
}
