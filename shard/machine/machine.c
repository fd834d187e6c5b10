#include "shard/machine/machine.h"

#include "lib/base/mutant.h"
#include "shard/machine/expiry/expiry_int.h"
#include "shard/machine/format/flushed.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/state/counts_int.h"
#include "shard/machine/state/empty_ranges.h"
#include "shard/machine/state/names_int.h"
#include "shard/machine/txn/txn_int.h"
#include "shard/machine/vnodes/vnodes_int.h"

/* ---- Opening ---- */

/* TORC_OK, TORC_NOT_FOUND, TORC_DAMAGED, TORC_NEWER. */
static enum torc_status state_load(struct shard_machine *machine)
{
    uint8_t key[SHARD_KEY_STATE_SIZE];
    shard_key_state_write(key, machine->config.group);
    struct store_value value;
    enum torc_status status =
        store_kv_get(machine->kv, NULL, base_bytes_of(key, sizeof(key)), &value);
    if (status != TORC_OK)
        return status;
    status = shard_state_read(value.bytes, &machine->state);
    store_value_release(&value);
    return status == TORC_OK && machine->state.installing ? TORC_DAMAGED : status;
}

static enum torc_status records_load(struct shard_machine *machine)
{
    uint8_t first[SHARD_KEY_RECORDS_SIZE], end[SHARD_KEY_RECORDS_SIZE];
    shard_key_records_write(first, machine->config.group, 0);
    shard_key_records_write(end, machine->config.group, UINT64_MAX);
    struct store_iterator *iterator = store_kv_iterate(
        machine->kv, NULL, base_bytes_of(first, sizeof(first)), base_bytes_of(end, sizeof(end)));
    struct base_bytes key, value;
    enum torc_status status;
    while ((status = store_iterator_next(iterator, &key, &value)) == TORC_OK) {
        uint64_t slot;
        status = shard_key_records_read(key, &slot);
        if (status == TORC_OK && slot > machine->state.slot)
            status = TORC_DAMAGED;
        if (status == TORC_OK)
            status = shard_records_load(&machine->records, slot, value);
        if (status != TORC_OK)
            break;
    }
    store_iterator_free(iterator);
    shard_records_note_forgotten(&machine->records, machine->state.clock);
    return status == TORC_NOT_FOUND ? TORC_OK : status;
}

/* Returns TORC_NEWER if the group has rows of a kind ('g' group32 letter) that only a later version
 * of torc knows: this one would ignore what they say. Reads one row of each kind. */
static enum torc_status letters_check(struct shard_machine *machine)
{
    static const char known[] =
        "abcdefghijklmnopqrstuvwxyzM"; /* shard/machine/machine.h has the list. */
    uint8_t first[SHARD_KEY_STATE_SIZE], end[SHARD_KEY_SPACE_SIZE];
    shard_key_state_write(first, machine->config.group);
    shard_key_space_end_write(end, 'g', machine->config.group);
    for (unsigned letter = 0; letter <= UINT8_MAX; letter++) {
        struct base_bytes key, value;
        first[SHARD_KEY_SPACE_SIZE] = (uint8_t)letter;
        struct store_iterator *iterator =
            store_kv_iterate(machine->kv, NULL, base_bytes_of(first, sizeof(first)),
                             base_bytes_of(end, sizeof(end)));
        enum torc_status status = store_iterator_next(iterator, &key, &value);
        if (status == TORC_OK)
            letter = key.data[SHARD_KEY_SPACE_SIZE];
        store_iterator_free(iterator);
        if (status != TORC_OK)
            return status == TORC_NOT_FOUND ? TORC_OK : status;
        if (memchr(known, (int)letter, sizeof(known) - 1) == NULL)
            return TORC_NEWER;
    }
    return TORC_OK;
}

static enum torc_status machine_load(struct shard_machine *machine)
{
    enum torc_status status = shard_sums_load(machine->allocator, machine->kv, NULL,
                                              machine->config.group, &machine->sums);
    if (status == TORC_OK)
        status = state_load(machine);
    if (status == TORC_NOT_FOUND) /* The group has applied nothing yet, so it has no other rows. */
        return TORC_OK;
    if (status == TORC_OK)
        status = letters_check(machine);
    if (status == TORC_OK)
        status = shard_settings_open(machine);
    if (status == TORC_OK)
        status = shard_journal_open(machine);
    if (status == TORC_OK)
        status = shard_names_open(machine);
    if (status == TORC_OK)
        status = shard_loss_open(machine);
    if (status == TORC_OK)
        status = shard_vnodes_open(machine);
    if (status == TORC_OK)
        status = shard_counts_open(machine);
    if (status == TORC_OK)
        status = records_load(machine);
    if (status == TORC_OK)
        status = shard_owed_open(machine);
    if (status == TORC_OK)
        status = shard_removal_open(machine);
    if (status == TORC_OK)
        status = shard_txn_open(machine);
    if (status == TORC_OK)
        status = shard_stages_open(machine);
    if (status == TORC_OK)
        status = shard_deleted_keys_open(machine);
    if (status == TORC_OK)
        status = shard_databases_update(&(struct shard_run){.machine = machine});
    return status;
}

enum torc_status shard_machine_open(const struct shard_machine_config *config, struct store_kv *kv,
                                    const struct base_allocator *allocator,
                                    struct shard_machine **ret_machine)
{
    TORC_ASSERT(config->vnode_bits <= RING_VNODE_BITS_MAX);
    TORC_ASSERT(config->limits.key_size_max > 0 && config->limits.request_size_max > 0);
    struct shard_machine *machine = base_alloc_zero(allocator, sizeof(*machine));
    machine->config = *config;
    machine->kv = kv;
    machine->allocator = allocator;
    machine->settings.limits = config->limits;
    machine->key = machine->value = machine->tokens = base_builder_empty(allocator);
    machine->stored_ops = machine->locks = machine->prepared = base_builder_empty(allocator);
    machine->journal.records = machine->owed.commits = base_builder_empty(allocator);
    shard_removal_init(machine);
    shard_vnode_pages_init(machine);
    machine->vnodes_version = 1;
    shard_records_init(&machine->records, allocator);
    shard_records_share(&machine->records, config->records_budget);
    machine->participant = txn_participant_new(allocator);
    shard_drafts_init(&machine->drafts, allocator);
    machine->costs = store_batch_new(allocator);
    machine->tentative = store_batch_new(allocator);
    machine->tentative_outcomes = shard_outcomes_new(allocator);
    enum torc_status status = machine_load(machine);
    if (status != TORC_OK) {
        shard_machine_close(machine);
        TORC_ASSERT(status == TORC_DAMAGED || status == TORC_NEWER);
        return status;
    }
    shard_empty_ranges_note(machine);
    shard_bytes_open(machine);
    shard_note_unversioned(machine);
    *ret_machine = machine;
    return TORC_OK;
}

void shard_machine_trim(struct shard_machine *machine, size_t keep_max)
{
    struct base_builder *buffers[] = {
        &machine->key,   &machine->value,    &machine->tokens,         &machine->stored_ops,
        &machine->locks, &machine->prepared, &machine->journal.records};
    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++)
        base_builder_trim(buffers[i], keep_max);
    store_batch_clear(machine->costs);
    store_batch_trim(machine->costs, keep_max);
    store_batch_clear(machine->tentative);
    store_batch_trim(machine->tentative, keep_max);
    shard_outcomes_clear(machine->tentative_outcomes);
    shard_outcomes_trim(machine->tentative_outcomes, keep_max);
    shard_drafts_trim(&machine->drafts, keep_max);
    shard_records_trim(&machine->records, keep_max);
}

void shard_machine_close(struct shard_machine *machine)
{
    if (machine == NULL)
        return;
    const struct base_allocator *allocator = machine->allocator;
    shard_empty_ranges_forget(machine);
    shard_recount_close(machine);
    shard_records_fini(&machine->records);
    shard_drafts_fini(&machine->drafts);
    store_batch_free(machine->costs);
    shard_stages_close(machine);
    shard_txn_close(machine);
    shard_deleted_keys_close(machine);
    shard_vnodes_close(machine);
    shard_loss_close(machine);
    shard_journal_close(machine);
    shard_names_close(machine);
    shard_sums_free(machine->sums);
    shard_machine_drop_lookahead(machine);
    shard_removal_close(machine);
    base_builder_fini(&machine->owed.commits);
    base_builder_fini(&machine->key);
    base_builder_fini(&machine->value);
    base_builder_fini(&machine->tokens);
    base_builder_fini(&machine->stored_ops);
    shard_counts_close(machine);
    shard_bytes_clear(machine, 0 /* first vnode */);
    shard_vnode_pages_fini(machine);
    base_free(allocator, machine, sizeof(*machine));
}

/* ---- Internal requests of the leader ---- */

size_t shard_tick_write(uint8_t *at, size_t capacity)
{
    struct wire_op op = {.type = WIRE_OP_TICK};
    return shard_internal_write(&op, at, capacity);
}

size_t shard_close_write(uint8_t *at, size_t capacity)
{
    struct wire_op op = {.type = WIRE_OP_CLOSE};
    return shard_internal_write(&op, at, capacity);
}

bool shard_machine_owns(const struct shard_machine *machine, uint32_t vnode)
{
    return shard_vnode_owned(machine, vnode);
}

unsigned shard_machine_vnode_bits(const struct shard_machine *machine)
{
    return machine->config.vnode_bits;
}

/* ---- Status ---- */

void shard_machine_info(const struct shard_machine *machine, struct shard_machine_info *ret_info)
{
    *ret_info = (struct shard_machine_info){
        .applied = machine->state.slot,
        .barrier = machine->state.barrier,
        .clock = machine->state.clock,
        .hash = machine->state.hash,
        .level = machine->state.level,
        .genesis = machine->state.genesis,
        .closed = machine->state.closed,
        .vnodes_owned = machine->vnodes_owned,
        .records_count = machine->records.count,
        .records_bytes = machine->records.bytes,
        .records_first_time = shard_records_first_time(&machine->records),
        .next_expiry_ms = machine->queues[SHARD_REMOVAL_KEYS].next_ms,
        .txn_prepared = txn_participant_prepared_count(machine->participant),
        .txn_ends = txn_participant_ends_count(machine->participant),
        .txn_unfinished = machine->unfinished_count + machine->rounds.place_count,
        .settings = machine->settings,
        .counters = machine->counters,
    };
}

struct shard_settled shard_machine_settled(const struct shard_machine *machine)
{
    /* A commit keeps the versions that its operations got when they took their locks. The time of a lock may be that
     * of the last operation, so the first one is less than WIRE_OPS_MAX ticks earlier. */
    uint64_t clock = machine->state.clock, since = shard_oldest_lock(machine, UINT64_MAX);
    if (since != UINT64_MAX && !TORC_MUTANT(SETTLED_IS_PLAIN_CLOCK))
        clock = since > WIRE_OPS_MAX ? since - WIRE_OPS_MAX : 0;
    return (struct shard_settled){.clock = clock, .unversioned_at = machine->unversioned_at};
}

uint64_t shard_machine_applied_slot(const struct shard_machine *machine)
{
    return machine->state.slot;
}

uint64_t shard_machine_clock(const struct shard_machine *machine)
{
    return machine->state.clock;
}

uint64_t shard_machine_records_bytes(const struct shard_machine *machine)
{
    return machine->records.bytes;
}

uint64_t shard_machine_flushed(struct shard_machine *machine)
{
    uint64_t slot = shard_state_flushed_slot(machine->kv, machine->config.group);
    TORC_ASSERT(slot <= machine->state.slot);
    return slot;
}

void shard_machine_check(const struct shard_machine *machine)
{
    uint32_t owned = 0;
    for (uint32_t vnode = 0; vnode >> machine->config.vnode_bits == 0; vnode++) {
        const struct shard_vnode_state *state = shard_vnode_state(machine, vnode);
        owned += state->move.state == MOVE_OWNED;
        move_vnode_check(&state->move);
        TORC_ASSERT(state->deleted <= machine->state.clock);
    }
    TORC_ASSERT(owned == machine->vnodes_owned);
    TORC_ASSERT(machine->state.genesis || owned == 0);
    TORC_ASSERT(!machine->state.closed || shard_machine_is_unused(machine));
    TORC_ASSERT(machine->settings.limits.key_size_max > 0);
    shard_records_check(&machine->records);
    txn_participant_check(machine->participant);
}
