/*
 * Keeps the list of the rounds that this group has ordered (docs/understand/transactions.md#rounds).
 *
 * A round is in the list from its decision until all its groups have run it. So a group that still has a part finds
 * all earlier rounds in any list that has its own. And if the list lacks a round that can get no place any more, the
 * operations of its remaining parts must not run.
 *
 * A row: u8 version, u8 zero, u16 groups, u64 clock, each u32 group, the cuts.
 */
#include "lib/base/mutant.h"
#include "shard/machine/txn/rounds_int.h"

enum {
    ROW_HEAD_SIZE = 12,
    /* Replicas apply entries by this limit, so another one needs a new feature level. A router has about four. */
    PLACES_MAX = 1024,
};

/* ---- Rows ---- */

static struct shard_place place_of(const struct shard_round_row *row)
{
    const uint8_t *groups = row->bytes.data + ROW_HEAD_SIZE;
    size_t groups_size = 4 * (size_t)base_get_le16(row->bytes.data + 2);
    return (struct shard_place){
        row->attempt, base_get_le64(row->bytes.data + 4), base_bytes_of(groups, groups_size),
        base_bytes_of(groups + groups_size, row->bytes.size - ROW_HEAD_SIZE - groups_size)};
}

/* Takes the row's bytes. */
static void place_insert(struct shard_machine *machine, const struct shard_round_row *row)
{
    struct shard_rounds *rounds = &machine->rounds;
    size_t at = rounds->place_count++;
    rounds->places = base_array_reserve(machine->allocator, rounds->places, &rounds->place_capacity,
                                        rounds->place_count, sizeof(*rounds->places));
    for (; at > 0 && place_of(&rounds->places[at - 1]).clock > place_of(row).clock; at--)
        rounds->places[at] = rounds->places[at - 1];
    rounds->places[at] = *row;
}

static void place_add(struct shard_run *run, const struct txn_attempt *attempt,
                      const struct wire_round_decision *decision)
{
    struct shard_machine *machine = run->machine;
    struct shard_round_row row = {*attempt, .bytes = base_builder_empty(machine->allocator)};
    struct attempt_key key;
    uint8_t *head = base_builder_grow(&row.bytes, ROW_HEAD_SIZE);
    base_put_le16(head, SHARD_STATE_VERSION);
    base_put_le16(head + 2, (uint16_t)(decision->groups.size / 4));
    base_put_le64(head + 4, ++machine->state.clock);
    base_builder_append(&row.bytes, decision->groups);
    base_builder_append(&row.bytes, decision->cuts);
    shard_run_put_new(run, attempt_key(machine, SHARD_ATTEMPT_PLACED, attempt, &key),
                      base_builder_bytes(&row.bytes));
    place_insert(machine, &row);
    shard_outcomes_add(run->outcomes,
                       &(struct shard_outcome){.kind = SHARD_ROUND_PLACED, .attempt = *attempt});
}

void shard_place_forget(struct shard_run *run, const struct txn_attempt *attempt)
{
    struct shard_rounds *rounds = &run->machine->rounds;
    struct attempt_key key;
    size_t at = round_row_find(rounds->places, rounds->place_count, attempt);
    if (at == rounds->place_count)
        return;
    struct shard_round_row *row = &rounds->places[at];
    shard_run_change(run, attempt_key(run->machine, SHARD_ATTEMPT_PLACED, attempt, &key),
                     base_builder_bytes(&row->bytes), base_bytes_of(NULL, 0));
    base_builder_fini(&row->bytes);
    memmove(row, row + 1, (--rounds->place_count - at) * sizeof(*row));
}

enum torc_status shard_place_load(struct shard_machine *machine, struct base_bytes key,
                                  struct base_bytes value)
{
    struct shard_round_row row = {.bytes = base_builder_empty(machine->allocator)};
    enum torc_status status = shard_state_version_check(value, ROW_HEAD_SIZE);
    if (status == TORC_OK)
        status = shard_key_attempt_read(key, &row.attempt);
    if (status != TORC_OK)
        return status;
    size_t group_count = base_get_le16(value.data + 2);
    if (!txn_attempt_is_round(&row.attempt) || row.attempt.group != machine->config.group ||
        group_count == 0 || group_count > WIRE_GROUPS_MAX ||
        value.size < ROW_HEAD_SIZE + 4 * group_count || value.size % 4 != 0)
        return TORC_DAMAGED;
    base_builder_append(&row.bytes, value);
    place_insert(machine, &row);
    return TORC_OK;
}

/* ---- Entries ---- */

static bool is_denied(const struct shard_machine *machine, const struct txn_attempt *attempt,
                      uint64_t deadline, uint64_t clock)
{
    return machine->state.closed || deadline < clock ||
           round_record_find(machine, attempt, clock, &(struct shard_record){0});
}

struct base_bytes shard_round_decide_run(struct shard_run *run, const struct wire_request *request)
{
    struct shard_machine *machine = run->machine;
    const struct wire_op step = shard_first_op(request, &(struct wire_request){0});
    uint32_t group = machine->config.group;
    struct wire_round_decision decision;
    bool is_read = wire_round_decision_read(step.value, &decision);
    TORC_ASSERT(is_read);
    for (size_t at = 0; at < decision.finished.size; at += 8) {
        const struct txn_attempt finished = shard_attempt_of_round(
            group, wire_round_id_of(request->client, base_get_le64(decision.finished.data + at)));
        shard_place_forget(run, &finished);
    }
    const struct txn_attempt attempt =
        shard_attempt_of_round(group, wire_round_id_of(request->client, step.b));
    if (!shard_machine_find_place(machine, &attempt, &(struct shard_place){0})) {
        if (is_denied(machine, &attempt, decision.deadline, run->entry_clock) ||
            machine->rounds.place_count == PLACES_MAX)
            return round_answer(run, request, NULL);
        place_add(run, &attempt, &decision);
    }
    machine->prepared.size = 0;
    shard_machine_list_places(machine, &attempt, &machine->prepared);
    const struct base_bytes list = base_builder_bytes(&machine->prepared);
    return round_answer(run, request, &list);
}

bool shard_place_denial_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    struct txn_attempt attempt;
    return txn_entry_forget_read(op->value, &attempt) == TORC_OK &&
           txn_attempt_is_round(&attempt) && attempt.group == machine->config.group;
}

/* A round that has its place needs no record. That could also hide the results of this group's own part. */
enum torc_status shard_place_denial_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_machine *machine = run->machine;
    struct txn_attempt attempt;
    uint8_t answer[WIRE_ANSWER_HEADER_SIZE];
    enum torc_status status = txn_entry_forget_read(op->value, &attempt);
    TORC_ASSERT(status == TORC_OK);
    if (!shard_machine_find_place(machine, &attempt, &(struct shard_place){0}) &&
        !is_denied(machine, &attempt, op->a, run->entry_clock)) {
        struct shard_record record = round_record(&attempt);
        record.last_time = op->a;
        record.answer =
            base_bytes_of(answer, wire_answer_begin(answer, sizeof(answer), WIRE_TOO_LATE,
                                                    record.number, run->clock, 0 /* detail */));
        wire_answer_end(answer, sizeof(answer), 0 /* results */);
        shard_records_add(&machine->records, &record);
    }
    shard_outcomes_add(run->outcomes,
                       &(struct shard_outcome){.kind = SHARD_ROUND_DENIED, .attempt = attempt});
    return TORC_OK;
}

/* ---- Queries of the leader ---- */

bool shard_machine_place(const struct shard_machine *machine, size_t i,
                         struct shard_place *ret_place)
{
    if (i >= machine->rounds.place_count)
        return false;
    *ret_place = place_of(&machine->rounds.places[i]);
    return true;
}

bool shard_machine_find_place(const struct shard_machine *machine,
                              const struct txn_attempt *attempt, struct shard_place *ret_place)
{
    const struct shard_rounds *rounds = &machine->rounds;
    return shard_machine_place(
        machine, round_row_find(rounds->places, rounds->place_count, attempt), ret_place);
}

static void place_list(const struct shard_round_row *row, struct base_builder *list)
{
    wire_round_place_write(list, &(struct wire_round_place){shard_round_of_attempt(&row->attempt),
                                                            place_of(row).cuts});
}

void shard_machine_list_places(const struct shard_machine *machine, const struct txn_attempt *last,
                               struct base_builder *list)
{
    const struct shard_rounds *rounds = &machine->rounds;
    size_t own = round_row_find(rounds->places, rounds->place_count, last);
    for (size_t i = 0; i < own && !TORC_MUTANT(ROUND_SKIPS_EARLIER); i++)
        place_list(&rounds->places[i], list);
    if (own < rounds->place_count)
        place_list(&rounds->places[own], list);
}

size_t shard_place_denial_write(const struct txn_attempt *attempt, uint64_t deadline,
                                uint8_t at[SHARD_PLACE_DENIAL_SIZE])
{
    uint8_t value[TXN_ATTEMPT_SIZE];
    txn_attempt_write(value, attempt);
    const struct wire_op op = {.type = WIRE_OP_TXN_DENY_PLACE,
                               .a = deadline,
                               .value = base_bytes_of(value, sizeof(value))};
    return shard_internal_write(&op, at, SHARD_PLACE_DENIAL_SIZE);
}

bool shard_machine_denies_place(const struct shard_machine *machine,
                                const struct txn_attempt *attempt, uint64_t deadline)
{
    return is_denied(machine, attempt, deadline, machine->state.clock);
}
