/*
 * `rounds`: a round takes effect in all its groups or in none, and all groups run rounds in the same order.
 *
 *   - A group stores its part of a round once, and runs it at most once.
 *   - A part shares a key only with parts that have the same ordering group.
 *   - When a round gets its place, each group with an operation that is not cut has its part. That group ends the part
 *     only by running it, and has one result for each such operation. No other group runs anything.
 *   - A group runs the parts of one ordering group in the order of their places.
 *   - A round leaves the list only when all its groups have run it. At rest all rounds have left.
 *
 * shard/machine/txn/round_parts.c, round_places.c and shard/leader/transactions_rounds.c keep these rules. The checker
 * looks at the newest state of each group. Nobody proposes the end of a place, or of a part that must run, before a
 * replica has reported it. So the checker misses none of those. A recovery may undo any step, and ends these checks.
 */
#include "tests/sim/rounds/rounds.h"

#include <stdarg.h>

#include "lib/base/hash_table.h"
#include "shard/machine/format/keys.h"
#include "shard/machine/machine.h"
#include "tests/sim/sim.h"

struct round_op {
    uint16_t position;
    uint32_t group;
    const struct sim_key *counter; /* NULL: it adds to none. */
    int64_t added;
};

struct round {
    struct round *next;
    struct wire_round_id id;
    struct base_builder ops, cuts;
    uint32_t orderer;
    uint64_t place;                      /* From 1, over all ordering groups. 0: it has none. */
    uint64_t last_times[SIM_GROUPS_MAX]; /* Until then, each group keeps the results. */
    /* These have a bit for each group. */
    uint32_t placed;            /* The place names it. */
    uint32_t proposed;          /* Its ROUND_PREPARE is in `ops`. */
    uint32_t prepared, ended;   /* Its state has had the part, and no longer has it. */
    uint32_t listed, own_ended; /* It has got a list with the round; the round's own list. */
    uint32_t answered;          /* It has stored results. */
    bool has_left, is_overdue, is_split;
};

/* An array of struct round *. */
struct round_list {
    struct base_builder bytes;
};

struct sim_rounds {
    struct round *first;
    struct base_hash_table by_id;
    uint64_t place_last;
    struct round_group {
        uint64_t slot; /* The newest state that the checker has seen. */
        struct round_list parts, places;
        uint64_t run_places[SIM_GROUPS_MAX]; /* By ordering group: the place of the last results. */
    } groups[SIM_GROUPS_MAX];
};

/* ---- Rounds ---- */

static size_t list_count(const struct round_list *list)
{
    return list->bytes.size / sizeof(struct round *);
}

static struct round *list_at(const struct round_list *list, size_t i)
{
    return ((struct round **)(void *)list->bytes.data)[i];
}

static void list_add(struct round_list *list, struct round *round)
{
    base_builder_append(&list->bytes, base_bytes_of(&round, sizeof(struct round *)));
}

static bool list_has(const struct round_list *list, const struct round *round)
{
    size_t i = 0;
    while (i < list_count(list) && list_at(list, i) != round)
        i++;
    return i < list_count(list);
}

void rounds_init(struct sim *sim)
{
    sim->rounds = base_alloc_zero(sim->allocator, sizeof(*sim->rounds));
    sim->rounds->by_id = base_hash_table_empty(sim->allocator);
    for (uint32_t g = 0; g < SIM_GROUPS_MAX; g++)
        sim->rounds->groups[g].parts.bytes = sim->rounds->groups[g].places.bytes =
            base_builder_empty(sim->allocator);
    sim->coverage->round_runs += sim->options.narrowing.rounds;
}

void rounds_fini(struct sim *sim)
{
    struct sim_rounds *rounds = sim->rounds;
    for (struct round *round; (round = rounds->first) != NULL;) {
        rounds->first = round->next;
        base_builder_fini(&round->ops);
        base_builder_fini(&round->cuts);
        base_free(sim->allocator, round, sizeof(*round));
    }
    for (uint32_t g = 0; g < SIM_GROUPS_MAX; g++) {
        base_builder_fini(&rounds->groups[g].parts.bytes);
        base_builder_fini(&rounds->groups[g].places.bytes);
    }
    base_hash_table_fini(&rounds->by_id);
    base_free(sim->allocator, rounds, sizeof(*rounds));
}

/* Adds the round if it is new. */
static struct round *round_of(struct sim *sim, struct wire_round_id id)
{
    struct sim_rounds *rounds = sim->rounds;
    uint64_t hash = base_hash(base_bytes_of(&id, sizeof(id)));
    struct base_hash_search search = base_hash_table_search(&rounds->by_id, hash);
    if (base_hash_search_next(&search))
        return search.item.pointer;
    struct round *round = base_alloc(sim->allocator, sizeof(*round));
    const struct base_builder empty = base_builder_empty(sim->allocator);
    *round = (struct round){.next = rounds->first, .id = id, .ops = empty, .cuts = empty};
    rounds->first = round;
    base_hash_table_add(&rounds->by_id, hash, base_hash_pointer(round));
    return round;
}

[[noreturn]] __attribute__((format(printf, 3, 4))) static void
fail(const struct sim *sim, const struct round *round, const char *format, ...)
{
    char text[200];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    sim_fail(sim, "rounds", "round %llu of %llu.%llu: %s", (unsigned long long)round->id.number,
             (unsigned long long)(round->id.router.high & ~WIRE_ROUND_BIT),
             (unsigned long long)round->id.router.low, text);
}

static bool has(uint32_t groups, uint32_t group)
{
    return (groups >> group & 1) != 0;
}

/* Gets the next operation that the round's place does not cut. `*cursor` starts as 0. */
static const struct round_op *running_next(const struct round *round, size_t *cursor)
{
    const struct round_op *ops = (const void *)round->ops.data;
    while (round->place != 0 && *cursor < round->ops.size / sizeof(*ops)) {
        const struct round_op *op = &ops[(*cursor)++];
        struct base_bytes cuts = base_builder_bytes(&round->cuts);
        if (!wire_round_is_cut(&cuts, op->position))
            return op;
    }
    return NULL;
}

static uint32_t running_count(const struct round *round, uint32_t group)
{
    uint32_t count = 0;
    size_t cursor = 0;
    for (const struct round_op *op; (op = running_next(round, &cursor)) != NULL;)
        count += op->group == group;
    return count;
}

/* ---- Proposed entries ---- */

static void prepare_note(struct sim *sim, uint32_t group, const struct wire_request *request)
{
    struct wire_round_prepare prepare;
    struct wire_op op;
    size_t cursor = 0;
    (void)wire_op_next(request, &cursor, &op);
    struct round *round = round_of(sim, wire_round_id_of(request->client, op.b));
    if (!wire_round_prepare_read(op.value, &prepare) || has(round->proposed, group))
        return;
    round->proposed |= 1U << group;
    round->orderer = prepare.orderer;
    round->last_times[group] = request->last_time;
    for (size_t at = 0; wire_op_next(request, &cursor, &op); at += 2) {
        struct round_op noted = {base_get_le16(prepare.positions.data + at) &
                                     (WIRE_ROUND_REFUSED - 1),
                                 group, NULL, (int64_t)op.a};
        for (struct sim_key *key = sim->keys; key < sim->keys + sim->key_count; key++) {
            if (!base_bytes_equal(base_bytes_text(key->name), op.key))
                continue;
            key->was_prepared = true;
            noted.counter = key->kind == SIM_KEY_COUNTER && op.type == WIRE_OP_ADD ? key : NULL;
        }
        base_builder_append(&round->ops, base_bytes_of(&noted, sizeof(noted)));
    }
}

static void list_note(struct sim *sim, uint32_t group, struct round *own, struct base_bytes list)
{
    own->own_ended |= 1U << group;
    for (struct wire_round_place place; wire_round_place_next(&list, &place);)
        round_of(sim, place.id)->listed |= 1U << group;
}

static void passing_note(struct sim *sim, uint32_t group, const struct wire_op *op)
{
    const struct sim_host *leader = host_leader(sim, group);
    if (leader == NULL)
        return;
    const struct txn_hold *holder = txn_locks_holder(
        txn_participant_locks(shard_machine_participant(shard_node_machine(leader->node, group))),
        op->key);
    sim->coverage->writes_passing_parts += holder != NULL && holder->orderer != 0;
}

void rounds_note_proposed(struct sim *sim, uint32_t group, const struct wire_request *request)
{
    struct wire_op op;
    struct txn_attempt attempt;
    struct base_bytes list;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        if (op.type == WIRE_OP_ROUND_PREPARE && op.a == group)
            prepare_note(sim, group, request);
        if (op.type == WIRE_OP_ROUND_COMMIT && op.a == group &&
            wire_round_commit_read(op.value, &(uint32_t){0}, &list))
            list_note(sim, group, round_of(sim, wire_round_id_of(request->client, op.b)), list);
        if (op.type == WIRE_OP_TXN_RUN_LISTED &&
            txn_attempt_read(op.value.data, &attempt) == TORC_OK) {
            struct round *round = round_of(sim, shard_round_of_attempt(&attempt));
            round->is_overdue = true;
            list_note(
                sim, group, round,
                base_bytes_of(op.value.data + TXN_ATTEMPT_SIZE, op.value.size - TXN_ATTEMPT_SIZE));
        }
        if (request->passes_parts)
            passing_note(sim, group, &op);
    }
}

/* ---- Records ---- */

void rounds_check_record(struct sim *sim, uint32_t group, struct wire_client_id router,
                         uint64_t number, struct base_bytes bytes)
{
    struct round *round = round_of(sim, (struct wire_round_id){router, number & ~WIRE_ROUND_BIT});
    struct wire_answer answer;
    if (wire_answer_read(bytes, &answer) != TORC_OK)
        fail(sim, round, "its record in group %u does not decode", group);
    if (answer.status != WIRE_DONE) {
        sim->coverage->rounds_denied++;
        return;
    }
    uint64_t *run_place = &sim->rounds->groups[group].run_places[round->orderer];
    if (round->place == 0 || has(round->answered, group))
        fail(sim, round, "group %u runs its part twice, or without a place", group);
    if (answer.result_count != running_count(round, group))
        fail(sim, round, "group %u has run %u operations, and the cuts leave %u", group,
             (unsigned)answer.result_count, running_count(round, group));
    if (round->place < *run_place)
        fail(sim, round, "group %u runs its part after that of a round with a later place", group);
    *run_place = round->place;
    round->answered |= 1U << group;
    sim->coverage->parts_run_by_other_rounds += !has(round->own_ended, group);
}

/* ---- Parts ---- */

static bool share_key(const struct txn_hold *one, const struct txn_hold *other)
{
    struct txn_lock_want a, b;
    for (const struct txn_lock *i = NULL; txn_hold_next(one, &i, &a);) {
        for (const struct txn_lock *k = NULL; txn_hold_next(other, &k, &b);) {
            if (base_bytes_equal(a.key, b.key))
                return true;
        }
    }
    return false;
}

static void sharing_check(struct sim *sim, const struct txn_participant *participant,
                          uint32_t group, const struct txn_prepared *part,
                          const struct round *round)
{
    const struct txn_prepared *other;
    for (size_t i = 0; (other = txn_participant_prepared(participant, i)) != NULL; i++) {
        bool is_round = txn_attempt_is_round(&other->attempt);
        sim->coverage->parts_of_two_orderers += is_round && other->attempt.group != round->orderer;
        if (other == part || !share_key(&part->hold, &other->hold))
            continue;
        if (!is_round || other->attempt.group != round->orderer)
            fail(sim, round, "in group %u it shares a key with an attempt of group %u", group,
                 other->attempt.group);
        sim->coverage->parts_sharing_keys++;
    }
}

/* shard/machine/txn/round_parts.c has the layout of the row. */
static bool is_half_run(const struct sim_host *host, uint32_t group,
                        const struct txn_attempt *attempt)
{
    uint8_t key[SHARD_KEY_ATTEMPT_SIZE];
    struct store_value row;
    shard_key_attempt_write(key, group, SHARD_ATTEMPT_PART, attempt);
    if (store_kv_get(host->gather, NULL, base_bytes_of(key, sizeof(key)), &row) != TORC_OK)
        return false;
    bool has_results = base_get_le16(row.bytes.data + 6) > 0;
    store_value_release(&row);
    return has_results;
}

/* `left` has the parts that the group still has. */
static void end_check(struct sim *sim, uint32_t group, struct round *round, uint64_t clock,
                      const struct round_list *left)
{
    round->ended |= 1U << group;
    if (!has(round->placed, group))
        return;
    if (!has(round->listed, group) ||
        (clock <= round->last_times[group] && !has(round->answered, group)))
        fail(sim, round, "it has a place, and group %u drops its part", group);
    for (size_t i = 0; i < list_count(left); i++) {
        const struct round *other = list_at(left, i);
        if (other->orderer == round->orderer && has(other->placed, group) &&
            other->place < round->place)
            fail(sim, other, "group %u has run a round with a later place first", group);
    }
    sim->coverage->parts_run_late += !has(round->answered, group);
}

static void parts_check(struct sim *sim, const struct sim_host *host, uint32_t group,
                        const struct shard_machine *machine, bool is_stored)
{
    const struct txn_participant *participant = shard_machine_participant(machine);
    struct round_list *before = &sim->rounds->groups[group].parts,
                      now = {base_builder_empty(sim->allocator)};
    const struct txn_prepared *part;
    for (size_t i = 0; (part = txn_participant_prepared(participant, i)) != NULL; i++) {
        if (!txn_attempt_is_round(&part->attempt))
            continue;
        struct round *round = round_of(sim, shard_round_of_attempt(&part->attempt));
        if (has(round->ended | round->answered, group))
            fail(sim, round, "group %u has a part that it has ended before", group);
        if (!has(round->prepared, group))
            sharing_check(sim, participant, group, part, round);
        round->prepared |= 1U << group;
        round->is_split |= has(round->listed, group) && is_half_run(host, group, &part->attempt);
        list_add(&now, round);
    }
    for (size_t i = 0; i < list_count(before); i++) {
        if (!list_has(&now, list_at(before, i)) && !is_stored)
            list_add(&now, list_at(before, i));
        else if (!list_has(&now, list_at(before, i)))
            end_check(sim, group, list_at(before, i), shard_machine_clock(machine), &now);
    }
    base_builder_fini(&before->bytes);
    *before = now;
}

/* ---- Places ---- */

static void place_check(struct sim *sim, struct round *round, const struct shard_place *place)
{
    round->place = ++sim->rounds->place_last;
    base_builder_append(&round->cuts, place->cuts);
    for (size_t at = 0; at < place->groups.size; at += 4)
        round->placed |= 1U << base_get_le32(place->groups.data + at);
    for (uint32_t g = 1; g <= sim->group_last; g++) {
        if (has(round->placed, g) != (running_count(round, g) > 0))
            fail(sim, round, "its place and its cuts disagree on group %u", g);
        if (has(round->placed, g) && !has(round->prepared & ~round->ended, g))
            fail(sim, round, "it gets a place, and group %u does not have its part", g);
    }
}

static void places_check(struct sim *sim, uint32_t group, const struct shard_machine *machine)
{
    struct round_list *before = &sim->rounds->groups[group].places,
                      now = {base_builder_empty(sim->allocator)};
    struct shard_place place;
    for (size_t i = 0; shard_machine_place(machine, i, &place); i++) {
        struct round *round = round_of(sim, shard_round_of_attempt(&place.attempt));
        if (round->place == 0)
            place_check(sim, round, &place);
        list_add(&now, round);
    }
    for (size_t i = 0; i < list_count(before); i++) {
        struct round *round = list_at(before, i);
        round->has_left = !list_has(&now, round);
        if (round->has_left && (round->placed & ~round->ended) != 0)
            fail(sim, round, "it leaves the list, and group %d has not run it",
                 __builtin_ctz(round->placed & ~round->ended));
    }
    base_builder_fini(&before->bytes);
    *before = now;
}

void rounds_check_applied(struct sim *sim, const struct sim_host *host, uint32_t group)
{
    const struct shard_machine *machine = shard_node_machine(host->node, group);
    uint64_t *slot = &sim->rounds->groups[group].slot;
    if (machine == NULL || host->identity != SIM_GENUINE || sim->recovery.forced != 0 ||
        shard_machine_applied_slot(machine) <= *slot)
        return;
    /* While the store is busy, the records of the last entry are not there yet. So ends wait for the next look. */
    bool is_stored = shard_machine_applied_slot(machine) == host->applied[group];
    *slot = shard_machine_applied_slot(machine) - !is_stored;
    parts_check(sim, host, group, machine, is_stored);
    places_check(sim, group, machine);
}

/* ---- At rest ---- */

int64_t rounds_added(const struct sim *sim, uint32_t key)
{
    int64_t sum = 0;
    for (const struct round *round = sim->rounds->first; round != NULL; round = round->next) {
        size_t cursor = 0;
        for (const struct round_op *op; (op = running_next(round, &cursor)) != NULL;)
            sum += op->counter == &sim->keys[key] ? op->added : 0;
    }
    return sum;
}

static void attempt_report(uint32_t group, const char *what, const struct txn_attempt *attempt)
{
    const struct wire_round_id id = shard_round_of_attempt(attempt);
    if (txn_attempt_is_round(attempt))
        fprintf(stderr, "group %u has a %s of round %llu of %llu.%llu, which group %u orders\n",
                group, what, (unsigned long long)id.number,
                (unsigned long long)(id.router.high & ~WIRE_ROUND_BIT),
                (unsigned long long)id.router.low, attempt->group);
}

void rounds_report(struct sim *sim)
{
    for (uint32_t g = 1; g <= sim->group_last; g++) {
        const struct sim_host *leader = host_leader(sim, g);
        const struct shard_machine *machine =
            leader == NULL ? NULL : shard_node_machine(leader->node, g);
        const struct txn_prepared *part;
        struct shard_place place;
        if (machine == NULL)
            continue;
        for (size_t i = 0;
             (part = txn_participant_prepared(shard_machine_participant(machine), i)) != NULL; i++)
            attempt_report(g, "part", &part->attempt);
        for (size_t i = 0; shard_machine_place(machine, i, &place); i++)
            attempt_report(g, "place", &place.attempt);
    }
}

void rounds_check_end(struct sim *sim)
{
    struct sim_coverage *coverage = sim->coverage;
    for (const struct round *round = sim->rounds->first; round != NULL; round = round->next) {
        bool is_open = round->prepared != round->ended || (round->place != 0 && !round->has_left);
        if (is_open && sim->recovery.forced == 0)
            fail(sim, round, "it still has a part or a place at rest");
        coverage->rounds_placed += round->place != 0;
        coverage->rounds_with_cuts += round->cuts.size > 0;
        coverage->rounds_dropped += round->place == 0 && round->prepared != 0;
        coverage->rounds_overdue += round->is_overdue;
        coverage->rounds_in_several_entries += round->is_split;
    }
}
