/*
 * The router's three steps of a round. Each shard stores its *part*, and may refuse operations. The router then *cuts*
 * the refused transactions out of the round, and asks the ordering shard for a place. That shard answers with its list
 * of rounds, which the router sends to the other shards. They then run their parts.
 *
 *   PREPARING ── all parts have answered, or the others are late ──▶ DECIDING ── a place ──▶ COMMITTING
 *        │                                                              │  │
 *        └── every command is cut ──▶ COMMITTING ◀── certainly no place ┘  └── in doubt ──▶ IN_DOUBT
 *
 * A cut transaction runs again, so the router cuts only while the round certainly has no place. It also cuts all later
 * transactions of the same connection. A part runs only with the list, and the router drops a part only if all its
 * operations are cut. The callbacks only note outcomes, and router_rounds_turn acts on them.
 */
#include "router/transaction/commit/round.h"

#include <stdlib.h>

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/mutant.h"
#include "lib/wire/round.h"
#include "router/connection/waits.h"
#include "router/transaction/commit/direct.h"

enum {
    /* Shards keep a part for at least this long before they ask about it, and the router waits half as long for a late
     * shard. Both wait longer while rounds take longer, or overload and distance would fail every round. A shard is
     * also not late before silence_timeout_ms. */
    PATIENCE_US_MIN = 500000,
    PATIENCE_FACTOR = 4,
    ASKING_US = 1000, /* So often a round looks whether its ordering group has answered. */
    /* A refused transaction on several keys tries each further round for this long, or for so many times as long as a
     * round takes. That must outlast the two-phase commits of all routers, or each would cause further ones. */
    REFUSED_US_MIN = 125000,
    REFUSED_FACTOR = 8,
    REFUSED_PAUSE_US = 20000,
    USED_SHARE_PART = 3, /* See router_rounds_are_possible. */
    CUT_COUNT_MIN = 16,  /* Each cut halves a pipeline's share of a round, down to this count. */
};

enum round_state { PREPARING, DECIDING, COMMITTING, IN_DOUBT };

enum part_state {
    PART_PREPARING,
    PART_PREPARED,
    PART_COMMITTING,
    PART_RAN,    /* `bytes` has its results. */
    PART_FAILED, /* Its commit has brought no results. */
    PART_OVER,   /* It has nothing to run, and needs no further request. */
};

struct part {
    uint32_t group;
    enum part_state state;
    size_t running_count; /* Its operations that are not cut. */
    struct base_builder positions;
    struct base_builder bytes; /* Its operations, and later its results. */
    uint64_t clock;
    struct router_outcome error;
};

/* An operation of the round. */
struct position {
    uint32_t result_at; /* In the bytes of its part. */
    uint16_t part;
    bool is_refused, is_too_large, is_cut;
};

struct router_round {
    struct router *router;
    struct router_round *next;
    struct router_batch *batch; /* NULL: all its transactions have left. */
    struct router_call prepares, steps;
    uint64_t number;
    uint32_t orderer;
    enum round_state state;
    /* The groups in its decision. SIZE_MAX: they have all run it, and that is noted. */
    size_t group_count;
    bool is_late;
    bool has_news; /* An outcome has come since the last turn. */
    uint64_t began_us;
    uint64_t deadline; /* By the clock of the ordering group. It gets no place after that. */
    uint64_t patience_us;
    uint64_t late_at_us; /* For the present step. The prepare counts from its first outcome. */
    struct base_builder parts, positions; /* Arrays of those structs. */
    struct base_builder list;             /* Empty until the round has its place. */
    struct router_outcome decision;       /* Type 0: none has come. */
};

struct router_rounds {
    struct router_round *first;
    uint64_t number_last;
    uint64_t
        slowest_us; /* From the beginning of a recent round to its decision, or to its last cut. */
    uint64_t may_leave_us; /* When the next refused transaction may take a two-phase commit. */
    uint32_t finished_orderer;
    struct base_builder finished; /* The numbers of the rounds that this group may forget. */
    struct base_builder value;    /* For the request or the results that are being put together. */
};

static struct router_rounds *rounds_of(const struct router *router)
{
    return router_transactions_of(router)->rounds;
}

static size_t part_count(const struct router_round *round)
{
    return round->parts.size / sizeof(struct part);
}

static struct part *part_at(const struct router_round *round, size_t i)
{
    return (struct part *)(void *)round->parts.data + i;
}

static size_t position_count(const struct router_round *round)
{
    return round->positions.size / sizeof(struct position);
}

static struct position *position_at(const struct router_round *round, size_t i)
{
    return (struct position *)(void *)round->positions.data + i;
}

static size_t count_in_state(const struct router_round *round, enum part_state state)
{
    size_t count = 0;
    for (size_t i = 0; i < part_count(round); i++)
        count += part_at(round, i)->state == state;
    return count;
}

/* ---- Life ---- */

struct router_rounds *router_rounds_new(const struct base_allocator *allocator)
{
    struct router_rounds *rounds = base_alloc_zero(allocator, sizeof(*rounds));
    rounds->finished = rounds->value = base_builder_empty(allocator);
    return rounds;
}

static void round_free(const struct base_allocator *allocator, struct router_round *round)
{
    for (size_t i = 0; i < part_count(round); i++) {
        base_builder_fini(&part_at(round, i)->positions);
        base_builder_fini(&part_at(round, i)->bytes);
    }
    base_builder_fini(&round->parts);
    base_builder_fini(&round->positions);
    base_builder_fini(&round->list);
    base_free(allocator, round, sizeof(*round));
}

void router_rounds_free(const struct base_allocator *allocator, struct router_rounds *rounds)
{
    for (struct router_round *round; (round = rounds->first) != NULL; round_free(allocator, round))
        rounds->first = round->next;
    base_builder_fini(&rounds->finished);
    base_builder_fini(&rounds->value);
    base_free(allocator, rounds, sizeof(*rounds));
}

void router_round_leave(struct router_batch *batch)
{
    if (batch->round != NULL)
        batch->round->batch = NULL;
}

/* All routers choose the same group while it answers. 0: none does. */
static uint32_t orderer_choose(const struct router *router)
{
    const struct router_map *map = router_courier_map(router->courier);
    for (size_t i = 0; router_rounds_exist(router) && i < map->group_count; i++) {
        if (!map->groups[i].is_closing &&
            !router_courier_misses_leader(router->courier, map->groups[i].id))
            return map->groups[i].id;
    }
    return 0;
}

bool router_rounds_exist(const struct router *router)
{
    const struct router_map *map = router_courier_map(router->courier);
    return map != NULL && map->has_rounds;
}

/* Where scripts have a third of the keys, they and the rounds would keep undoing each other's work. Without rounds they share batches. */
bool router_rounds_are_possible(const struct router *router)
{
    return router_transactions_of(router)->used_share < ROUTER_USED_SHARE_ALL / USED_SHARE_PART &&
           orderer_choose(router) != 0;
}

uint64_t router_rounds_patience_us(const struct router *router)
{
    uint64_t patience_us = PATIENCE_FACTOR * rounds_of(router)->slowest_us;
    uint64_t silent_us = 2 * (uint64_t)router->config.courier.silence_ms * 1000;
    uint64_t least_us = silent_us > PATIENCE_US_MIN ? silent_us : PATIENCE_US_MIN;
    return patience_us > least_us ? patience_us : least_us;
}

/* The answer to a pop has the only copy of its element, and only an ordinary request can ask for that after its deadline.
 * An EXEC with LRANGE and LTRIM is such a pop. */
bool router_round_admits(const struct router *router, const struct router_transaction *transaction)
{
    /* In a pipeline, the second trait says that the values are known to be large. */
    unsigned allowed =
        ROUTER_WRITES |
        (transaction->is_pipelined || transaction->reads_and_removes ? 0 : ROUTER_RETURNS_VALUES);
    return (transaction->traits & ~allowed) == 0 && !transaction->takes &&
           !transaction->publishes && !transaction->avoids_company && transaction->waiter == NULL &&
           transaction->receipt == NULL && router_transaction_has_time(router, transaction) &&
           !(transaction->has_ranges && transaction->call->connection->has_large_ranges);
}

/* A transaction that is cut has had its chance of a round. Otherwise it could be sent back until its deadline. */
bool router_round_could_take(const struct router_batch *batch)
{
    bool has_several_keys = false;
    for (const struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        if (at->is_cut || !router_round_admits(batch->router, at))
            return false;
        has_several_keys |=
            at->claim_count > 1 || at->claims[0].hash != batch->first->claims[0].hash;
    }
    return has_several_keys && router_rounds_are_possible(batch->router);
}

void router_round_take_over(struct router_batch *batch)
{
    struct router *router = batch->router;
    if ((batch->traits & ROUTER_WRITES) != 0)
        router_transactions_of(router)->crowded_until_us =
            router->now_us + router_rounds_patience_us(router);
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch)
        at->is_cut = true;
}

/* ---- Outcomes ---- */

static struct wire_result only_result(const struct router_outcome *outcome)
{
    struct wire_result result = {.kind = WIRE_RESULT_NIL};
    if (outcome->type == ROUTER_ANSWERED)
        (void)wire_result_next(outcome->answer, &(size_t){0}, &result);
    return result;
}

static void prepare_done(struct router *router, struct router_call *call, uint32_t index,
                         const struct router_outcome *outcome)
{
    struct router_round *round = call->work;
    struct part *part = part_at(round, index);
    const struct wire_result refused = only_result(outcome);
    bool is_prepared =
        refused.kind == WIRE_RESULT_BYTES && refused.bytes.size < part->positions.size;
    part->state = is_prepared ? PART_PREPARED : PART_OVER;
    round->has_news = true;
    if (round->state == PREPARING && !round->is_late && round->late_at_us == BASE_NEVER)
        round->late_at_us = router->now_us + round->patience_us / 2;
    for (size_t at = 0; refused.kind == WIRE_RESULT_BYTES && at + 2 <= refused.bytes.size;
         at += 2) {
        size_t bits = base_get_le16(refused.bytes.data + at),
               position = bits & (WIRE_ROUND_TOO_LARGE - 1);
        if (position >= position_count(round))
            continue;
        position_at(round, position)->is_refused = true;
        position_at(round, position)->is_too_large = bits != position;
    }
}

/* A prepare that is still in the router would only take locks for nothing. */
static bool prepare_is_unwanted(const struct router *, const struct router_call *call, bool)
{
    return ((const struct router_round *)call->work)->state != PREPARING;
}

/* False: the bytes are not one result for each operation that was not cut. */
static bool results_keep(struct router_round *round, struct part *part, struct base_bytes bytes)
{
    struct wire_answer answer;
    size_t cursor = 0;
    if (wire_answer_read(bytes, &answer) != TORC_OK || answer.result_count != part->running_count)
        return false;
    base_builder_append(&part->bytes, answer.results);
    part->clock = answer.clock;
    for (size_t at = 0; at < part->positions.size; at += 2) {
        struct position *position = position_at(round, base_get_le16(part->positions.data + at));
        position->result_at = (uint32_t)cursor;
        if (!position->is_cut)
            (void)wire_result_next(&answer, &cursor, &(struct wire_result){0});
    }
    return true;
}

/* The round has its place, so no failure may say that nothing was done. */
static void commit_done(struct router_round *round, struct part *part,
                        const struct router_outcome *outcome)
{
    const struct wire_result result = only_result(outcome);
    bool has_run = result.kind == WIRE_RESULT_BYTES && results_keep(round, part, result.bytes);
    part->state = has_run ? PART_RAN : PART_FAILED;
    part->error = (struct router_outcome){
        .type = ROUTER_UNKNOWN,
        .group = part->group,
        .reason = outcome->reason != NULL ? outcome->reason : "its results were lost"};
}

#define DECISION UINT32_MAX /* In the place of a part's index. */

static void step_done(struct router *, struct router_call *call, uint32_t index,
                      const struct router_outcome *outcome)
{
    struct router_round *round = call->work;
    round->has_news = true;
    if (index != DECISION) {
        commit_done(round, part_at(round, index), outcome);
        return;
    }
    const struct wire_result list = only_result(outcome);
    round->decision = *outcome;
    round->decision.answer = NULL;
    if (list.kind == WIRE_RESULT_BYTES && list.bytes.size > 0 &&
        wire_round_list_is_valid(list.bytes))
        base_builder_append(&round->list, list.bytes);
    else if (list.kind != WIRE_RESULT_NIL)
        round->decision.type = ROUTER_UNKNOWN;
}

static void round_waited(struct router *, struct router_call *call, uint64_t began_us,
                         const struct wire_waits *waits)
{
    struct router_batch *batch = ((struct router_round *)call->work)->batch;
    if (batch != NULL)
        router_batch_add_waits(batch, began_us, waits);
}

/* ---- Requests ---- */

/* Sends a step whose value is in rounds->value, followed by `ops`. `call` NULL: nobody waits for the outcome.
 * Each step has a whole timeout. Otherwise a slow prepare would leave the outcome of the later steps unknown. */
static void step_send(struct router_round *round, enum wire_op_type type, uint32_t group,
                      struct base_bytes ops, struct router_call *call, uint32_t index)
{
    struct router *router = round->router;
    struct base_builder *request = &router_transactions_of(router)->ops,
                        *value = &rounds_of(router)->value;
    size_t op_count = type == WIRE_OP_ROUND_PREPARE ? part_at(round, index)->positions.size / 2 : 0;
    router_ops_append(request, &(struct wire_op){.type = type,
                                                 .a = group,
                                                 .b = round->number,
                                                 .value = base_builder_bytes(value)});
    base_builder_append(request, ops);
    if (call != NULL)
        call->pending++;
    router_courier_add_request(
        router->courier, &(struct router_courier_request){.ops = base_builder_bytes(request),
                                                          .op_count = (uint16_t)(1 + op_count),
                                                          .deadline_us = router_deadline_us(router),
                                                          .call = call,
                                                          .part = index});
    base_builder_clear(request);
    base_builder_clear(value);
}

/* Sends the list to each prepared part that has something to run, if there is a list, and drops the other parts. */
static void commits_send(struct router_round *round)
{
    struct base_builder *value = &rounds_of(round->router)->value;
    for (uint32_t i = 0; i < part_count(round); i++) {
        struct part *part = part_at(round, i);
        bool runs = part->running_count > 0;
        if (part->state != PART_PREPARED || (runs && round->list.size == 0))
            continue;
        part->state = runs ? PART_COMMITTING : PART_OVER;
        base_put_le32(base_builder_grow(value, 4), round->orderer);
        if (runs)
            base_builder_append(value, base_builder_bytes(&round->list));
        step_send(round, WIRE_OP_ROUND_COMMIT, part->group, base_bytes_of(NULL, 0),
                  runs ? &round->steps : NULL, i);
    }
}

/* ---- The prepare ---- */

/* A command on one key waits in its shard, where it passes later parts, and so must not wait in the router. */
static void leave_rounds(struct router_transaction *transaction)
{
    transaction->avoids_company = true;
    transaction->batch_count_max = 1;
    if (transaction->round_op_count == 1)
        transaction->takes_turns = false;
}

/* A two-phase commit makes the shards refuse others. If those all took one too, the rounds would never come back. So only
 * one leaves in each period of the patience, and the others try again after pauses, for half of their time. Those
 * that leave then share commits on their common keys. One by one they could take so long that all others leave too. */
static void refusal_of_several_keys_note(struct router_round *round,
                                         struct router_transaction *transaction)
{
    const struct router *router = round->router;
    struct router_rounds *rounds = rounds_of(router);
    uint64_t waited_us = router->now_us - transaction->refused_us;
    if (waited_us < REFUSED_US_MIN || waited_us < REFUSED_FACTOR * rounds->slowest_us)
        return;
    if (router->now_us < rounds->may_leave_us &&
        waited_us < (router_deadline_us(router) - router->now_us) / 2) {
        transaction->round_at_us = router->now_us + REFUSED_PAUSE_US;
        return;
    }
    rounds->may_leave_us = router->now_us + round->patience_us;
    transaction->avoids_company = true;
}

/* Chooses how a transaction goes on that was cut for its own operations. */
static void refusal_note(struct router_round *round, struct router_transaction *transaction)
{
    const struct router *router = round->router;
    bool is_too_large = false, is_first = transaction->refused_us == 0;
    for (size_t i = 0; i < transaction->round_op_count; i++)
        is_too_large |= position_at(round, transaction->round_position + i)->is_too_large;
    if (is_first)
        transaction->refused_us = router->now_us;
    if (is_too_large && transaction->has_ranges) {
        transaction->call->connection->has_large_ranges = true;
    } else if (is_too_large && transaction->expects_small_values) {
        router_transaction_expect_large_values(transaction);
        round->batch->traits |= transaction->traits;
    } else if (!is_too_large && transaction->round_op_count > 1) {
        refusal_of_several_keys_note(round, transaction);
    } else if (is_too_large || transaction->round_op_count == 0 || !is_first) {
        leave_rounds(transaction);
    }
}

/* Returns the index of the group's part, which it may add. There must be room for one more. */
static uint16_t part_index(struct router_round *round, uint32_t group)
{
    const struct base_builder empty = base_builder_empty(round->router->allocator);
    uint16_t i = 0;
    while (i < part_count(round) && part_at(round, i)->group != group)
        i++;
    if (i == part_count(round))
        *(struct part *)(void *)base_builder_grow(&round->parts, sizeof(struct part)) =
            (struct part){.group = group, .positions = empty, .bytes = empty};
    return i;
}

static void ops_add(struct router_round *round, const struct base_builder *ops)
{
    struct wire_op op;
    for (size_t cursor = 0, at = 0; router_ops_next(ops, &cursor, &op); at = cursor) {
        uint16_t index =
            part_index(round, router_courier_key_group(round->router->courier, op.key));
        struct part *part = part_at(round, index);
        base_put_le16(base_builder_grow(&part->positions, 2), (uint16_t)position_count(round));
        base_builder_append(&part->bytes, base_bytes_of(ops->data + at, cursor - at));
        *(struct position *)(void *)base_builder_grow(&round->positions, sizeof(struct position)) =
            (struct position){.part = index};
    }
}

/* Splits the transactions into parts, as far as they certainly fit. The others are cut. */
static void parts_make(struct router_round *round, struct router_batch *batch)
{
    struct base_builder *ops = &router_transactions_of(batch->router)->ops;
    size_t size = WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE + WIRE_ROUND_PREPARE_HEAD_SIZE;
    size_t group_count = router_courier_map(batch->router->courier)->group_count;
    bool is_full = false;
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        size_t count = is_full ? 0 : router_direct_append(batch, at, ops);
        size += ops->size + 2 * count;
        is_full |= size > base_earlier(batch->limits.request_size_max,
                                       batch->router->config.transaction_size_max) ||
                   position_count(round) + count >= WIRE_OPS_MAX ||
                   base_earlier(part_count(round) + count, group_count) > WIRE_GROUPS_MAX;
        at->is_cut = is_full;
        at->round_position = (uint16_t)position_count(round);
        at->round_op_count = is_full ? 0 : (uint16_t)count;
        if (!is_full)
            ops_add(round, ops);
        else if (at == batch->first)
            refusal_note(round, at);
        ops->size = 0;
        router_booking_end(&at->call->booking); /* From here on the lanes count the parts. */
    }
}

BASE_COUNTER(router_stats, rounds, "rounds", TOTAL, "batches",
             "Batches of writes to several shards that were sent as a round.");

void router_round_begin(struct router_batch *batch)
{
    static const struct router_call_type prepares = {
        .done = prepare_done, .is_unwanted = prepare_is_unwanted, .waited = round_waited};
    static const struct router_call_type steps = {.done = step_done, .waited = round_waited};
    struct router *router = batch->router;
    struct router_rounds *rounds = rounds_of(router);
    const struct base_builder empty = base_builder_empty(router->allocator);
    /* With the earliest deadline of its transactions, one that has waited long would leave all outcomes unknown. */
    uint64_t left_us = router_deadline_us(router) - router->now_us;
    struct router_round *round = base_alloc(router->allocator, sizeof(*round));
    *round = (struct router_round){
        .router = router,
        .next = rounds->first,
        .batch = batch,
        .prepares = {.type = &prepares, .work = round},
        .steps = {.type = &steps, .work = round},
        .number = ++rounds->number_last,
        .orderer = orderer_choose(router),
        .has_news = true,
        .began_us = router->now_us,
        .patience_us = base_earlier(router_rounds_patience_us(router), left_us),
        .late_at_us = BASE_NEVER,
        .parts = empty,
        .positions = empty,
        .list = empty,
    };
    TORC_ASSERT(batch->phase == ROUTER_PHASE_ROUND && batch->deadline_us > router->now_us &&
                round->orderer != 0);
    round->deadline = router_courier_group_clock(router->courier, round->orderer) +
                      base_hlc_from_ms(left_us / 1000);
    rounds->first = batch->round = round;
    batch->lapses_us = router->now_us + round->patience_us;
    batch->pending++;
    router->stats.rounds++;
    parts_make(round, batch);
    router_lanes_set_light(router->courier, batch->is_light);
    for (uint32_t i = 0; i < part_count(round); i++) {
        struct part *part = part_at(round, i);
        wire_round_prepare_write(
            &rounds->value,
            &(struct wire_round_prepare){round->orderer, (uint16_t)(round->patience_us / 1000),
                                         (uint16_t)(left_us / 1000), round->deadline,
                                         base_builder_bytes(&part->positions)});
        step_send(round, WIRE_OP_ROUND_PREPARE, part->group, base_builder_bytes(&part->bytes),
                  &round->prepares, i);
        base_builder_fini(&part->bytes);
        part->bytes = empty;
    }
    router_lanes_set_light(router->courier, false);
}

/* ---- The decision ---- */

static bool is_refused(const struct router_round *round,
                       const struct router_transaction *transaction)
{
    for (size_t i = 0; i < transaction->round_op_count; i++) {
        const struct position *position = position_at(round, transaction->round_position + i);
        if (position->is_refused || part_at(round, position->part)->state != PART_PREPARED)
            return true;
    }
    return false;
}

BASE_COUNTER(router_stats, round_cuts, "round_cuts", TOTAL, "commands",
             "Commands that a shard has left out of a round, so that they and the later ones of "
             "their connection went again.");

/* Cuts each connection at its first refused transaction, and counts the operations that each part has left. */
static void transactions_cut(struct router_round *round, bool refuses_all,
                             struct base_builder *cuts)
{
    struct base_hash_table stopped = base_hash_table_empty(round->router->allocator);
    TORC_ASSERT(round->state == PREPARING || (round->state == COMMITTING && round->list.size == 0));
    for (size_t i = 0; i < part_count(round); i++)
        part_at(round, i)->running_count = 0;
    for (struct router_transaction *at = round->batch->first; at != NULL; at = at->next_in_batch) {
        uint64_t hash = at->call->connection->id * UINT64_C(0x9e3779b97f4a7c15);
        struct base_hash_search search = base_hash_table_search(&stopped, hash);
        if (base_hash_search_next(&search) && !TORC_MUTANT(ROUND_CUTS_ONE)) {
            at->is_cut = true;
            if (at->batch_count_max / 2 >= CUT_COUNT_MIN)
                at->batch_count_max /= 2;
        } else if (!at->is_cut && (refuses_all || is_refused(round, at))) {
            at->is_cut = true;
            refusal_note(round, at);
            round->router->stats.round_cuts++;
            base_hash_table_add(&stopped, hash, base_hash_pointer(at));
        }
        if (at->is_cut)
            wire_round_cut_add(cuts, at->round_position,
                               (uint16_t)(at->round_position + at->round_op_count));
        for (size_t i = 0; i < at->round_op_count; i++) {
            struct position *position = position_at(round, at->round_position + i);
            position->is_cut = at->is_cut;
            part_at(round, position->part)->running_count += !at->is_cut;
        }
    }
    base_hash_table_fini(&stopped);
}

static int groups_compare(const void *a, const void *b)
{
    return base_get_le32(a) < base_get_le32(b) ? -1 : base_get_le32(a) > base_get_le32(b);
}

static void duration_note(const struct router_round *round)
{
    struct router_rounds *rounds = rounds_of(round->router);
    uint64_t took_us = round->router->now_us - round->began_us;
    rounds->slowest_us =
        took_us > rounds->slowest_us ? took_us : rounds->slowest_us - rounds->slowest_us / 8;
}

/* A decision that is sent to a silent group would stay in doubt, and keep its keys locked. */
static void decide(struct router_round *round)
{
    struct router *router = round->router;
    struct router_rounds *rounds = rounds_of(router);
    struct base_builder cuts = base_builder_empty(router->allocator);
    uint8_t groups[4 * WIRE_GROUPS_MAX];
    size_t count = 0;
    transactions_cut(round, router_courier_misses_leader(router->courier, round->orderer), &cuts);
    for (size_t i = 0; i < part_count(round); i++) {
        if (part_at(round, i)->running_count > 0)
            base_put_le32(groups + 4 * count++, part_at(round, i)->group);
    }
    round->group_count = count;
    round->state = count > 0 ? DECIDING : COMMITTING;
    if (count > 0) {
        qsort(groups, count, 4, groups_compare);
        if (rounds->finished_orderer != round->orderer)
            rounds->finished.size = 0;
        wire_round_decision_write(
            &rounds->value, &(struct wire_round_decision){
                                round->deadline, base_bytes_of(groups, 4 * count),
                                base_builder_bytes(&cuts), base_builder_bytes(&rounds->finished)});
        rounds->finished.size = 0;
        step_send(round, WIRE_OP_ROUND_DECIDE, round->orderer, base_bytes_of(NULL, 0),
                  &round->steps, DECISION);
    } else {
        duration_note(round);
    }
    base_builder_fini(&cuts);
}

static void decision_take(struct router_round *round)
{
    struct router *router = round->router;
    duration_note(round);
    round->state = round->decision.type == ROUTER_UNKNOWN ? IN_DOUBT : COMMITTING;
    round->is_late = false;
    round->late_at_us = router->now_us + round->patience_us / 2;
    if (round->state == COMMITTING && round->list.size == 0) {
        struct base_builder cuts = base_builder_empty(router->allocator);
        transactions_cut(round, true /* refuses_all */, &cuts);
        base_builder_fini(&cuts);
    }
}

/* ---- The end ---- */

enum router_round_end router_round_end_of(struct router_batch *batch,
                                          struct router_transaction *transaction,
                                          struct router_outcome *ret_failure)
{
    const struct router_round *round = batch->round;
    struct base_builder *results = &rounds_of(batch->router)->value;
    uint64_t clock = 0;
    TORC_ASSERT(round->state == COMMITTING || round->state == IN_DOUBT);
    if (transaction->is_cut)
        return ROUTER_ROUND_CUT;
    *ret_failure = round->decision;
    if (round->state == IN_DOUBT)
        return ROUTER_ROUND_FAILED;
    for (size_t i = 0; i < transaction->round_op_count; i++) {
        const struct part *part =
            part_at(round, position_at(round, transaction->round_position + i)->part);
        *ret_failure = part->error;
        if (part->state != PART_RAN)
            return part->state == PART_FAILED ? ROUTER_ROUND_FAILED : ROUTER_ROUND_GOES_ON;
    }
    for (size_t i = 0; i < transaction->round_op_count; i++) {
        const struct position *position = position_at(round, transaction->round_position + i);
        const struct part *part = part_at(round, position->part);
        size_t end = position->result_at;
        (void)wire_result_next(&(struct wire_answer){.results = base_builder_bytes(&part->bytes)},
                               &end, &(struct wire_result){0});
        base_builder_append(results, base_bytes_of(part->bytes.data + position->result_at,
                                                   end - position->result_at));
        clock = part->clock > clock ? part->clock : clock;
    }
    router_direct_reply(
        batch, transaction,
        &(struct wire_answer){.clock = clock, .results = base_builder_bytes(results)});
    base_builder_clear(results);
    return ROUTER_ROUND_REPLIED;
}

/* ---- The turn ---- */

/* The ordering group forgets the other rounds by itself, once their groups have logged its list. */
static void finish_note(struct router_round *round)
{
    struct router_rounds *rounds = rounds_of(round->router);
    if (round->list.size == 0 || count_in_state(round, PART_RAN) != round->group_count)
        return;
    if (rounds->finished_orderer != round->orderer)
        rounds->finished.size = 0;
    rounds->finished_orderer = round->orderer;
    base_put_le64(base_builder_grow(&rounds->finished, 8), round->number);
    round->group_count = SIZE_MAX;
}

/* A step that is late no longer waits for all parts. */
static void round_advance(struct router_round *round)
{
    round->has_news = false;
    if (round->router->now_us >= round->late_at_us) {
        round->is_late = true;
        round->late_at_us = BASE_NEVER;
    }
    /* A router that has had no request for the ordering group may not know yet that the group is down. */
    bool asks = round->state == PREPARING &&
                router_courier_asks_leader(round->router->courier, round->orderer, round->began_us);
    if (round->state == PREPARING && (round->is_late || round->prepares.pending == 0)) {
        if (asks) {
            round->is_late = true;
            round->late_at_us = round->router->now_us + ASKING_US;
        } else {
            decide(round);
        }
    }
    if (round->state == DECIDING && round->decision.type != 0)
        decision_take(round);
    if (round->state != PREPARING)
        commits_send(round);
    finish_note(round);
    if (round->batch != NULL && round->state >= COMMITTING &&
        (round->is_late || round->steps.pending == 0))
        router_batch_settle(round->batch, NULL);
}

static bool is_over(const struct router_round *round)
{
    return round->batch == NULL && !round->has_news &&
           round->prepares.pending + round->steps.pending == 0;
}

void router_rounds_turn(struct router *router)
{
    for (struct router_round **link = &rounds_of(router)->first, *round; (round = *link) != NULL;) {
        if (round->has_news || router->now_us >= round->late_at_us)
            round_advance(round);
        if (!is_over(round)) {
            link = &round->next;
            continue;
        }
        *link = round->next;
        round_free(router->allocator, round);
    }
}

uint64_t router_rounds_wake_at_us(const struct router *router)
{
    uint64_t at_us = BASE_NEVER;
    for (const struct router_round *round = rounds_of(router)->first; round != NULL;
         round = round->next)
        at_us = base_earlier(at_us, round->has_news || is_over(round) ? router->now_us
                                                                      : round->late_at_us);
    return at_us;
}

void router_rounds_check(const struct router *router)
{
    for (const struct router_round *at = rounds_of(router)->first; at != NULL; at = at->next) {
        TORC_ASSERT(at->batch != NULL ? at->batch->round == at : at->state >= COMMITTING);
        TORC_ASSERT(at->prepares.pending == count_in_state(at, PART_PREPARING));
        for (size_t i = 0; i < part_count(at); i++) {
            const struct part *part = part_at(at, i);
            if (part->state == PART_PREPARING || part->state == PART_OVER)
                TORC_ASSERT(part->running_count == 0);
            else if (part->state != PART_PREPARED)
                TORC_ASSERT(at->state == COMMITTING && at->list.size > 0);
        }
    }
}
