/*
 * Keeps the expiry index, and the places in it at which the searches of removals begin. The index has a row for
 * each key with an expiry, in the order of the expiries. The row holds the version of the key's row. A hash with
 * expiring fields stands at the first of these expiries, unless its own is earlier.
 *
 * Below feature level 14, a blind write replaces a row without reading it. So it cannot delete the index row
 * of the old expiry. That outdated row stays until its time comes, or until the sweep meets it (sweep.c).
 */
#include "lib/base/key.h"
#include "lib/base/mutant.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/rows/rows_int.h"
#include "shard/machine/state/settings.h"

/* ---- When keys expire ---- */

static bool pattern_since(const struct shard_machine *machine, struct base_bytes key,
                          uint64_t *ret_since)
{
    const struct txn_locks *locks = txn_participant_locks(machine->participant);
    unsigned bits = machine->config.vnode_bits;
    return txn_locks_have_patterns(locks) && !TORC_MUTANT(PATTERN_LETS_EXPIRE) &&
           txn_locks_pattern_since(locks, key, ring_vnode(ring_token(key, bits), bits), ret_since);
}

uint64_t shard_expiry_clock(const struct shard_run *run, struct base_bytes key, uint64_t clock)
{
    const struct txn_locks *locks = txn_participant_locks(run->machine->participant);
    uint64_t since;
    if (shard_settings_keep_expired(&run->machine->settings))
        return 0;
    if (pattern_since(run->machine, key, &since) && since < clock)
        clock = since;
    return txn_locks_since(locks, key, &since) && since < clock ? since : clock;
}

/* The leader begins a walk only when all prepared transactions are younger than its request, so `locked_since` shows
 * no key too long for an ordinary client. A transaction needs the exact answer, since it may read the key too. Its
 * pattern was locked before the walk began, and has kept the key from changing since. */
uint64_t shard_walk_expiry_clock(struct shard_machine *machine, const struct shard_walk_time *time,
                                 struct base_bytes key)
{
    uint64_t since;
    if (machine->state.slot == time->slot || shard_settings_keep_expired(&machine->settings) ||
        (pattern_since(machine, key, &since) && since <= time->clock))
        return shard_expiry_clock(&(struct shard_run){.machine = machine}, key, time->clock);
    return time->locked_since;
}

/* ---- Where a search begins ---- */

struct base_bytes shard_index_position_write(uint8_t at[SHARD_INDEX_POSITION_SIZE],
                                             const struct shard_machine *machine,
                                             uint64_t expiry_ms)
{
    shard_key_space_write(at, 'e', machine->config.group);
    base_put_be64(at + SHARD_KEY_SPACE_SIZE, expiry_ms);
    return base_bytes_of(at, SHARD_INDEX_POSITION_SIZE);
}

void shard_queue_seek(const struct shard_machine *machine, struct shard_removal_queue *queue,
                      uint64_t expiry_ms)
{
    (void)shard_index_position_write(base_builder_resize(&queue->from, SHARD_INDEX_POSITION_SIZE),
                                     machine, expiry_ms);
}

uint64_t shard_queue_position_ms(const struct shard_removal_queue *queue)
{
    return base_get_be64(queue->from.data + SHARD_KEY_SPACE_SIZE);
}

void shard_removal_seek_row(struct shard_machine *machine, enum shard_removal_kind kind,
                            const struct shard_index_row *row, bool is_after)
{
    size_t size = SHARD_KEY_INDEX_SIZE + row->key.size;
    uint8_t *at = base_builder_resize(&machine->queues[kind].from, size + is_after);
    shard_key_index_write(at, machine->config.group, row->expiry_ms,
                          ring_token(row->key, machine->config.vnode_bits), row->key);
    if (is_after) /* Nothing sorts between a key and the same key with a zero byte appended. */
        at[size] = 0;
}

/* Moves the start of the next search back to this expiry, unless it is earlier already. */
static void queue_rewind(const struct shard_machine *machine, struct shard_removal_queue *queue,
                         uint64_t expiry_ms)
{
    if (queue->next_ms == 0 || expiry_ms < queue->next_ms) {
        queue->next_ms = expiry_ms;
        queue->horizon_step = 0;
    }
    if (queue->running != NULL)
        queue->unseen_ms = shard_earlier_ms(queue->unseen_ms, expiry_ms);
    if (expiry_ms <= shard_queue_position_ms(queue))
        shard_queue_seek(machine, queue, expiry_ms);
}

/* The index has got this row. */
static void removal_note(struct shard_machine *machine, uint64_t expiry_ms, uint64_t token,
                         struct base_bytes key)
{
    bool is_far = expiry_ms >= SHARD_GARBAGE_MS;
    if (is_far && !base_key_is_page(key)) /* No clock ever reaches that expiry. */
        return;
    struct shard_removal_queue *queue =
        &machine->queues[is_far ? SHARD_REMOVAL_GARBAGE : SHARD_REMOVAL_KEYS];
    uint64_t *blocked_ms = &queue->blocked_ms[SHARD_BLOCKER_MOVE];
    if (shard_vnode_is_in_transit(machine, ring_vnode(token, machine->config.vnode_bits)))
        *blocked_ms = shard_earlier_ms(*blocked_ms, expiry_ms);
    else
        queue_rewind(machine, queue, expiry_ms);
}

void shard_index_unblock(struct shard_machine *machine, enum shard_blocker blocker)
{
    for (int kind = 0; kind < SHARD_REMOVAL_KIND_COUNT; kind++) {
        struct shard_removal_queue *queue = &machine->queues[kind];
        if (queue->blocked_ms[blocker] != 0)
            queue_rewind(machine, queue, queue->blocked_ms[blocker]);
        queue->blocked_ms[blocker] = 0;
    }
}

/* ---- The index ---- */

static struct base_bytes index_key(struct shard_machine *machine, uint64_t expiry_ms,
                                   uint64_t token, struct base_bytes key)
{
    size_t size = SHARD_KEY_INDEX_SIZE + key.size;
    uint8_t *at = base_builder_resize(&machine->key, size);
    shard_key_index_write(at, machine->config.group, expiry_ms, token, key);
    return base_bytes_of(at, size);
}

void shard_index_put(struct shard_run *run, uint64_t expiry_ms, uint64_t token,
                     struct base_bytes key)
{
    TORC_ASSERT(expiry_ms > 0);
    struct shard_machine *machine = run->machine;
    uint8_t version[SHARD_INDEX_SIZE];
    base_put_le64(version, run->clock);
    shard_run_put(run, index_key(machine, expiry_ms, token, key),
                  base_bytes_of(version, sizeof(version)));
    removal_note(machine, expiry_ms, token, key);
}

void shard_index_delete(struct shard_run *run, uint64_t expiry_ms, uint64_t token,
                        struct base_bytes key)
{
    run->machine->index_deleted_count++;
    shard_run_delete(run, index_key(run->machine, expiry_ms, token, key));
}

bool shard_index_may_have_rows(const struct shard_machine *machine)
{
    return !shard_sums_first_count(machine->sums)->is_done ||
           shard_sums_of_part(machine->sums, SHARD_PART_INDEX).rows != 0;
}

/* ---- Items of REMOVE_EXPIRED ---- */

void shard_removal_item_write(uint8_t *at, const struct shard_index_row *row)
{
    base_put_le64(at, row->version);
    base_put_le64(at + 8, row->expiry_ms);
    base_put_le16(at + 16, (uint16_t)row->key.size);
    memcpy(at + SHARD_REMOVAL_HEAD_SIZE, row->key.data, row->key.size);
}

bool shard_removal_item_next(struct base_bytes value, size_t *cursor,
                             struct shard_index_row *ret_item)
{
    size_t rest = value.size - *cursor;
    if (rest < SHARD_REMOVAL_HEAD_SIZE)
        return false;
    const uint8_t *at = value.data + *cursor;
    size_t key_size = base_get_le16(at + 16);
    if (key_size > rest - SHARD_REMOVAL_HEAD_SIZE)
        return false;
    *ret_item = (struct shard_index_row){
        .version = base_get_le64(at),
        .expiry_ms = base_get_le64(at + 8),
        .key = base_bytes_of(at + SHARD_REMOVAL_HEAD_SIZE, key_size),
    };
    *cursor += SHARD_REMOVAL_HEAD_SIZE + key_size;
    return true;
}
