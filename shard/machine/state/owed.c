#include "shard/machine/state/owed.h"

#include "lib/wire/owed.h"
#include "shard/machine/state/state_int.h"

enum {
    COMMIT_SIZE = WIRE_OWED_COMMIT_SIZE,
    NUMBER_AT = 16,
    KEY_SIZE = SHARD_KEY_STATE_SIZE + 8,
    ROW_SIZE = 2 + COMMIT_SIZE,
    OPEN_SIZE_MAX = 16384 * COMMIT_SIZE, /* The sequencer has no more sessions. */
};

struct base_bytes shard_owed_all(const struct shard_machine *machine)
{
    return base_builder_bytes(&machine->owed.commits);
}

struct base_bytes shard_owed_sealed(const struct shard_machine *machine)
{
    return base_bytes_of(machine->owed.commits.data, machine->owed.sealed_size);
}

size_t shard_reported_write(uint8_t *at, size_t capacity)
{
    return shard_internal_write(&(struct wire_op){.type = WIRE_OP_REPORTED}, at, capacity);
}

/* ---- Rows ---- */

struct row {
    uint8_t bytes[ROW_SIZE];
    size_t size; /* 0: there is no such row. */
};

/* `at` is an offset into the list. */
static struct row row_at(const struct shard_owed *owed, size_t at)
{
    struct row row = {{SHARD_STATE_VERSION, at + COMMIT_SIZE == owed->sealed_size}, ROW_SIZE};
    memcpy(row.bytes + 2, owed->commits.data + at, COMMIT_SIZE);
    return row;
}

static void row_change(struct shard_run *run, size_t at, struct row old, struct row row)
{
    uint8_t key[KEY_SIZE];
    base_put_be64(key + shard_state_row_key(run->machine, SHARD_OWED_LETTER, key).size,
                  run->machine->owed.first + at / COMMIT_SIZE);
    shard_run_change(run, base_bytes_of(key, sizeof(key)), base_bytes_of(old.bytes, old.size),
                     base_bytes_of(row.bytes, row.size));
}

static enum torc_status row_load(struct shard_machine *machine, struct base_bytes key,
                                 struct base_bytes row)
{
    struct shard_owed *owed = &machine->owed;
    if (row.size > 0 && row.data[0] > SHARD_STATE_VERSION)
        return TORC_NEWER;
    if (key.size != KEY_SIZE || row.size != ROW_SIZE || row.data[0] != SHARD_STATE_VERSION ||
        row.data[1] > (owed->sealed_size == 0))
        return TORC_DAMAGED;
    const uint64_t number = base_get_be64(key.data + SHARD_KEY_STATE_SIZE);
    if (owed->commits.size == 0)
        owed->first = number;
    if (number != owed->first + owed->commits.size / COMMIT_SIZE)
        return TORC_DAMAGED;
    base_builder_append(&owed->commits, base_bytes_of(row.data + 2, COMMIT_SIZE));
    if (row.data[1] == 1)
        owed->sealed_size = owed->commits.size;
    return TORC_OK;
}

enum torc_status shard_owed_open(struct shard_machine *machine)
{
    return shard_state_rows_load(machine, SHARD_OWED_LETTER, row_load);
}

/* ---- Entries ---- */

/* If any commit of a sender and tag is in doubt, then so is the one with the lowest number. So only that one is listed.
 * A full list names an unknown sender instead, for which the sequencer reports a loss. */
static void commit_add(struct shard_run *run, struct wire_client_id client, uint64_t number)
{
    struct shard_owed *owed = &run->machine->owed;
    size_t at = owed->sealed_size;
    for (; at < owed->commits.size; at += COMMIT_SIZE) {
        const uint8_t *commit = owed->commits.data + at;
        const uint64_t listed = base_get_le64(commit + NUMBER_AT);
        if (base_get_le64(commit) == client.high && base_get_le64(commit + 8) == client.low &&
            wire_owed_tag(listed) == wire_owed_tag(number)) {
            if (listed <= number)
                return;
            break;
        }
    }
    if (at - owed->sealed_size == OPEN_SIZE_MAX) {
        at -= COMMIT_SIZE;
        client = (struct wire_client_id){0};
        number |= base_get_le64(owed->commits.data + at + NUMBER_AT);
    }
    const struct row old = at < owed->commits.size ? row_at(owed, at) : (struct row){0};
    uint8_t *commit =
        old.size > 0 ? owed->commits.data + at : base_builder_grow(&owed->commits, COMMIT_SIZE);
    base_put_le64(commit, client.high);
    base_put_le64(commit + 8, client.low);
    base_put_le64(commit + NUMBER_AT, number);
    row_change(run, at, old, row_at(owed, at));
}

void shard_owed_note(struct shard_run *run, size_t cursor)
{
    struct shard_outcome outcome;
    while (run->machine->state.level >= CLUSTER_LEVEL_SAFE &&
           shard_outcomes_next(run->outcomes, &cursor, &outcome)) {
        if (outcome.kind == SHARD_ANSWERED &&
            (wire_owed_tag(outcome.number) & WIRE_OWES_EVENTS) != 0 &&
            wire_answer_status_of(outcome.answer) == WIRE_DONE)
            commit_add(run, outcome.client, outcome.number);
    }
}

enum torc_status shard_reported_run(struct shard_run *run, const struct wire_op *)
{
    struct shard_owed *owed = &run->machine->owed;
    for (size_t at = 0; at < owed->sealed_size; at += COMMIT_SIZE)
        row_change(run, at, row_at(owed, at), (struct row){0});
    owed->first += owed->sealed_size / COMMIT_SIZE;
    if (owed->sealed_size > 0)
        base_builder_consume(&owed->commits, owed->sealed_size);
    owed->sealed_size = 0;
    if (owed->commits.size == 0) {
        owed->first = 0; /* A replica that opens now must choose the same keys. */
        return TORC_OK;
    }
    const size_t last = owed->commits.size - COMMIT_SIZE;
    const struct row old = row_at(owed, last);
    owed->sealed_size = owed->commits.size;
    row_change(run, last, old, row_at(owed, last));
    return TORC_OK;
}
