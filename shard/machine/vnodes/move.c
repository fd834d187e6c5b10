#include "lib/base/hlc.h"
#include "lib/base/mutant.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/locks/locks_int.h"
#include "shard/machine/rows/emptying.h"
#include "shard/machine/vnodes/vnodes_int.h"

/*
 * Applies the entries about vnodes that move between groups (shard/move/entry.h). shard/move/vnode.c decides
 * whether an entry changes the state of its vnode. The functions here then write rows, request records
 * and clocks.
 */

/* ---- Before anything changes ---- */

static bool rows_fit(const struct shard_machine *machine, const struct move_entry *entry)
{
    unsigned vnode_bits = machine->config.vnode_bits;
    struct move_row row;
    /* A group that keeps expired keys writes rows after their expiries, and these outlast its mark. */
    bool may_be_late = machine->state.level >= CLUSTER_LEVEL_HISTORY;
    for (size_t cursor = 0; move_row_next(entry->rows, &cursor, &row);) {
        if (ring_vnode(ring_token(row.key, vnode_bits), vnode_bits) != entry->vnode ||
            (shard_expired(row.expiry_ms, row.version) && !may_be_late) ||
            (row.is_head && row.value.size == 0))
            return false;
    }
    return true;
}

bool shard_move_fits(const struct shard_machine *machine, struct base_bytes value)
{
    struct move_entry entry;
    if (move_entry_read(value, &entry) != TORC_OK ||
        entry.vnode >> machine->config.vnode_bits != 0 || entry.to == machine->config.group ||
        !rows_fit(machine, &entry))
        return false;
    struct move_record record;
    for (size_t cursor = 0; move_record_next(entry.records, &cursor, &record);) {
        if (!shard_answer_fits(record.answer))
            return false;
    }
    return true;
}

static struct move_entry entry_read(struct base_bytes value)
{
    struct move_entry entry;
    enum torc_status status = move_entry_read(value, &entry);
    TORC_ASSERT(status == TORC_OK);
    return entry;
}

uint32_t shard_move_records(struct base_bytes value)
{
    struct move_entry entry = entry_read(value);
    struct move_record record;
    uint32_t count = 0;
    for (size_t cursor = 0; move_record_next(entry.records, &cursor, &record);)
        count++;
    return count;
}

/* ---- What comes from the source ---- */

/* Writes a row of the source as it is there, with its version and expiry. `arrival`: what is known of
 * the rows that came before, or NULL. */
static enum torc_status row_take(struct shard_run *run, struct shard_arrival *arrival,
                                 const struct move_row *row)
{
    uint64_t token = ring_token(row->key, run->machine->config.vnode_bits);
    struct shard_row old = {0};
    bool is_new = arrival != NULL && shard_arrival_is_new(arrival, token);
    enum torc_status status = is_new ? TORC_OK : shard_row_read(run, token, row->key, &old);
    if (status != TORC_OK)
        return status;
    if (row->present) {
        uint8_t *value = shard_row_value(run, row->value.size);
        if (row->value.size > 0)
            memcpy(value, row->value.data, row->value.size);
        run->clock = row->version;
        run->key_is_new = is_new;
        (row->is_head ? shard_row_put_head : shard_row_put)(run, token, row->key, &old,
                                                            row->expiry_ms, row->value.size);
        run->key_is_new = false;
    } else if (old.stored) {
        shard_row_drop(run, token, row->key, &old);
    }
    shard_row_release(&old);
    return TORC_OK;
}

static enum torc_status rows_take(struct shard_run *run, struct shard_arrival *arrival,
                                  struct base_bytes rows)
{
    uint64_t clock = run->clock;
    struct move_row row;
    enum torc_status status = TORC_OK;
    for (size_t cursor = 0; status == TORC_OK && move_row_next(rows, &cursor, &row);)
        status = row_take(run, arrival, &row);
    run->clock = clock;
    return status;
}

/* Returns what is known of the rows before a chunk, or NULL. A version before the sums may have left
 * rows of an earlier stay behind. So only the sums can prove that a copy begins with an empty vnode. */
static struct shard_arrival *arrival_of(struct shard_machine *machine,
                                        const struct move_entry *chunk)
{
    if (chunk->number == 0 &&
        (!shard_sums_first_count(machine->sums)->is_done ||
         shard_sums_of_part(machine->sums, SHARD_PART_VNODES + chunk->vnode).rows != 0)) {
        shard_arrivals_end(&machine->arrivals, chunk->vnode);
        return NULL;
    }
    return shard_arrivals_chunk(&machine->arrivals, chunk->vnode, &chunk->copy, chunk->number);
}

/* Keeps the records of requests that wrote to the vnode. A record can exist already, from an earlier
 * stay of the vnode or from a leader of the source that was lost. */
static void records_take(struct shard_run *run, const struct move_entry *entry)
{
    struct shard_records *records = &run->machine->records;
    struct move_record taken;
    for (size_t cursor = 0; move_record_next(entry->records, &cursor, &taken);) {
        struct shard_record found, record = {
                                       .client = {taken.client_high, taken.client_low},
                                       .number = taken.number,
                                       .last_time = taken.last_time,
                                       .vnode = entry->vnode,
                                       .answer = taken.answer,
                                   };
        if ((record.last_time >= run->entry_clock || entry->expired_ms != 0) &&
            !shard_records_find(records, record.client, record.number, run->entry_clock, &found))
            shard_records_add(records, &record);
    }
}

/* Raises the clock to that of the source. Otherwise versions could fall, keys that have expired could
 * come back, and a request whose record the source has deleted could run again. */
static void clocks_take(struct shard_run *run, const struct move_entry *entry)
{
    struct shard_machine *machine = run->machine;
    struct shard_vnode_state *vnode = shard_vnode_to_change(machine, entry->vnode);
    uint64_t clock = entry->clock < SHARD_CLOCK_STAMP_MAX ? entry->clock : SHARD_CLOCK_STAMP_MAX;
    if (clock > machine->state.clock)
        machine->state.clock = clock;
    if (clock > run->entry_clock)
        run->entry_clock = clock;
    shard_vnode_page_to_change(machine, entry->vnode)->arrivals[entry->vnode % SHARD_PAGE_VNODES] =
        entry->expired_ms == 0 ? machine->state.clock
                               : clock - base_earlier(clock, base_hlc_from_ms(entry->expired_ms));
    uint64_t deleted =
        entry->deleted < machine->state.clock ? entry->deleted : machine->state.clock;
    if (deleted > vnode->deleted)
        vnode->deleted = deleted;
    shard_deleted_keys_add_vnode(run, entry->vnode);
}

/* ---- The keys that a seal leaves open ---- */

static void open_put(struct shard_run *run, const struct move_entry *entry)
{
    struct shard_machine *machine = run->machine;
    uint8_t key[SHARD_KEY_VNODE_SIZE];
    size_t size = SHARD_OPEN_HEAD_SIZE + entry->rows.size;
    uint8_t *value = base_builder_resize(&machine->value, size);
    shard_key_open_write(key, machine->config.group, entry->vnode);
    shard_open_head_write(value);
    if (entry->rows.size > 0)
        memcpy(value + SHARD_OPEN_HEAD_SIZE, entry->rows.data, entry->rows.size);
    shard_run_put(run, base_bytes_of(key, sizeof(key)), base_bytes_of(value, size));
}

void shard_move_open_delete(struct shard_run *run, uint32_t vnode)
{
    uint8_t key[SHARD_KEY_VNODE_SIZE];
    shard_key_open_write(key, run->machine->config.group, vnode);
    shard_run_delete(run, base_bytes_of(key, sizeof(key)));
}

/* ---- DELETE ---- */

void shard_move_deletion_name(struct shard_needs *needs, uint32_t vnode)
{
    if (shard_vnode_state(needs->machine, vnode)->move.state == MOVE_LEAVING)
        shard_emptying_name(needs, vnode);
}

static enum torc_status delete_run(struct shard_run *run, uint32_t vnode)
{
    struct shard_machine *machine = run->machine;
    if (shard_vnode_state(machine, vnode)->move.state != MOVE_LEAVING)
        return TORC_OK;
    enum torc_status status = shard_emptying_step(run, vnode);
    if (status != TORC_NOT_FOUND)
        return status;
    if (move_vnode_deleted(&shard_vnode_to_change(machine, vnode)->move))
        shard_vnode_changed(run, vnode, MOVE_LEAVING);
    return TORC_OK;
}

/* ---- The entries ---- */

/* Changes the state of the vnode. Returns false if the vnode is not in the state that the entry needs:
 * then the entry has no effect. */
static bool vnode_step(struct shard_run *run, const struct move_entry *entry)
{
    struct move_vnode *vnode = &shard_vnode_to_change(run->machine, entry->vnode)->move;
    switch (entry->kind) {
    case MOVE_ENTRY_CHUNK:
        return move_vnode_chunk(vnode, &entry->copy, entry->number);
    case MOVE_ENTRY_FINAL:
        return move_vnode_final(vnode, &entry->copy, entry->sender, entry->number);
    case MOVE_ENTRY_ACTIVATE:
        if (!move_vnode_activate(vnode, &entry->copy, entry->sender, entry->number))
            return false;
        if (!TORC_MUTANT(MOVE_CLOCK_LEFT))
            clocks_take(run, entry);
        return true;
    case MOVE_ENTRY_GIVE_UP:
        return move_vnode_give_up(vnode, &entry->copy);
    case MOVE_ENTRY_SEAL:
        /* A prepared transaction may still commit, and another group would own its keys by then. */
        return (!shard_txn_locks_vnode(run->machine, entry->vnode) ||
                TORC_MUTANT(MOVE_LOCK_SEALED)) &&
               move_vnode_seal(vnode, &entry->copy, entry->to);
    case MOVE_ENTRY_ACTIVATED:
        return move_vnode_activated(vnode, &entry->copy);
    case MOVE_ENTRY_REFUSED:
        return move_vnode_refused(vnode, &entry->copy);
    case MOVE_ENTRY_DELETE:
        break;
    }
    return false;
}

/* Writes the rows, records and open keys that belong to the step. */
static enum torc_status step_finish(struct shard_run *run, const struct move_entry *entry)
{
    switch (entry->kind) {
    case MOVE_ENTRY_FINAL:
        shard_arrivals_end(&run->machine->arrivals, entry->vnode);
        if (!TORC_MUTANT(MOVE_RECORDS_LEFT))
            records_take(run, entry);
        return rows_take(run, NULL, entry->rows);
    case MOVE_ENTRY_CHUNK:
        return rows_take(run, arrival_of(run->machine, entry), entry->rows);
    case MOVE_ENTRY_SEAL:
        open_put(run, entry);
        return TORC_OK;
    case MOVE_ENTRY_ACTIVATED:
    case MOVE_ENTRY_REFUSED:
        shard_move_open_delete(run, entry->vnode);
        return TORC_OK;
    case MOVE_ENTRY_GIVE_UP:
        shard_arrivals_end(&run->machine->arrivals, entry->vnode);
        return TORC_OK;
    case MOVE_ENTRY_ACTIVATE:
    case MOVE_ENTRY_DELETE:
        break;
    }
    return TORC_OK;
}

static enum torc_status entry_run(struct shard_run *run, const struct move_entry *entry)
{
    if (entry->kind == MOVE_ENTRY_DELETE)
        return delete_run(run, entry->vnode);
    enum move_state before = shard_vnode_state(run->machine, entry->vnode)->move.state;
    bool steps = vnode_step(run, entry);
    /* Chunk 0 of a newer copy may end an older one without being taken itself. */
    if (steps || shard_vnode_state(run->machine, entry->vnode)->move.state != before)
        shard_vnode_changed(run, entry->vnode, before);
    return steps ? step_finish(run, entry) : TORC_OK;
}

enum torc_status shard_move_run(struct shard_run *run, const struct wire_op *op)
{
    struct move_entry entry = entry_read(op->value);
    struct shard_outcome outcome = {.kind = SHARD_VNODE_MOVES, .number = entry.vnode};
    struct shard_removal_queue *queues = run->machine->queues;
    uint64_t keys_load = queues[SHARD_REMOVAL_KEYS].load;
    uint64_t garbage_load = queues[SHARD_REMOVAL_GARBAGE].load;
    enum torc_status status = TORC_OK;
    /* A group takes no vnodes before GENESIS has given it its first ones, and none after CLOSE. */
    if (run->machine->state.genesis && !run->machine->state.closed)
        status = entry_run(run, &entry);
    /* Writers slow down only for the load that clients add. */
    queues[SHARD_REMOVAL_KEYS].load = keys_load;
    queues[SHARD_REMOVAL_GARBAGE].load = garbage_load;
    shard_outcomes_add(run->outcomes, &outcome);
    return status;
}
