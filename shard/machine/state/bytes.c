#include "shard/machine/state/bytes.h"

#include <string.h>

#include "ring/usage.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/state/state_int.h"

enum {
    SEGMENT_KEY_SIZE = SHARD_KEY_STATE_SIZE + 4,
    SEGMENT_HEAD_SIZE = 8,
    ITEM_SIZE = 8,
    SEGMENT_ITEMS = (SHARD_BYTES_SEGMENT_SIZE - SEGMENT_HEAD_SIZE) / ITEM_SIZE,
    ITEM_BYTES_BITS = 48,
    /* The journal begins again, with one item for each vnode, when it is twice as long as that and so many
     * segments more. So a start reads few rows, and a write pays for at most one further item. */
    SEGMENTS_SPARE = 16,
};
#define ITEM_BYTES_MASK ((UINT64_C(1) << ITEM_BYTES_BITS) - 1)

static_assert(ITEM_BYTES_BITS + RING_VNODE_BITS_MAX <= 64, "an item has room for any vnode");
static_assert(RING_USAGE_MAX < ITEM_BYTES_MASK, "a number below zero is stored as too large");

static struct base_bytes segment_key(const struct shard_machine *machine, uint32_t number,
                                     uint8_t at[SEGMENT_KEY_SIZE])
{
    shard_key_space_write(at, 'g', machine->config.group);
    at[SHARD_KEY_SPACE_SIZE] = SHARD_BYTES_LETTER;
    base_put_be32(at + SHARD_KEY_STATE_SIZE, number);
    return base_bytes_of(at, SEGMENT_KEY_SIZE);
}

static size_t item_at(uint32_t index)
{
    return SEGMENT_HEAD_SIZE + (size_t)index * ITEM_SIZE;
}

static uint32_t segments_max(uint32_t vnodes_with_bytes)
{
    return 2 * (vnodes_with_bytes / SEGMENT_ITEMS) + SEGMENTS_SPARE;
}

/* ---- Reading ---- */

bool shard_bytes_are_known(const struct shard_machine *machine)
{
    return machine->bytes.stage == SHARD_BYTES_KNOWN;
}

uint64_t shard_bytes_of_vnode(const struct shard_machine *machine, uint32_t vnode)
{
    uint64_t bytes = shard_vnode_usage(machine, vnode)->bytes;
    /* A recount that has missed rows leaves a number that can fall below zero. */
    return shard_bytes_are_known(machine) && bytes <= RING_USAGE_MAX ? bytes : 0;
}

/* ---- Writing the journal ---- */

/* The row goes to the batch directly, because it belongs neither into the running hash nor into the sums. */
static void segment_put(struct shard_run *run)
{
    struct shard_bytes *bytes = &run->machine->bytes;
    uint8_t key[SEGMENT_KEY_SIZE];
    bytes->segment[0] = SHARD_STATE_VERSION;
    bytes->segment[1] = (uint8_t)bytes->item_count;
    store_batch_put(run->batch, segment_key(run->machine, bytes->segment_number, key),
                    base_bytes_of(bytes->segment, sizeof(bytes->segment)));
}

static inline void item_add(struct shard_run *run, uint32_t vnode, uint64_t size)
{
    struct shard_bytes *bytes = &run->machine->bytes;
    if (bytes->item_count > 0 &&
        base_get_le64(bytes->segment + item_at(bytes->item_count - 1)) >> ITEM_BYTES_BITS == vnode)
        bytes->item_count--; /* A command on a collection writes several rows of one vnode. */
    base_put_le64(bytes->segment + item_at(bytes->item_count++),
                  (uint64_t)vnode << ITEM_BYTES_BITS | (size & ITEM_BYTES_MASK));
    bytes->is_changed = true;
    if (bytes->item_count < SEGMENT_ITEMS)
        return;
    segment_put(run);
    bytes->item_count = 0;
    bytes->segment_number++;
}

static void journal_begin(struct shard_run *run)
{
    struct shard_machine *machine = run->machine;
    struct shard_bytes *bytes = &machine->bytes;
    uint32_t count = 0;
    bytes->segment_number = bytes->item_count = 0;
    for (uint32_t vnode = 0; shard_vnode_next_in_memory(machine, &vnode); vnode++) {
        uint64_t size = shard_vnode_usage(machine, vnode)->bytes;
        if (size != 0)
            item_add(run, vnode, size);
        count += size != 0;
    }
    bytes->segments_max = segments_max(count);
    bytes->has_journal = bytes->is_changed = true;
}

void shard_bytes_change(struct shard_run *run, struct base_bytes key, uint64_t change)
{
    struct shard_machine *machine = run->machine;
    uint32_t vnode = shard_vnode_of_row(machine, key);
    struct shard_vnode_usage *usage = shard_vnode_usage_to_change(machine, vnode);
    usage->bytes += change;
    if (machine->bytes.segment_number >= machine->bytes.segments_max)
        machine->bytes.has_journal = false; /* The end of this entry begins a new one. */
    if (machine->bytes.has_journal)
        item_add(run, vnode, usage->bytes);
}

void shard_bytes_store(struct shard_run *run)
{
    struct shard_machine *machine = run->machine;
    struct shard_bytes *bytes = &machine->bytes;
    if (!bytes->has_journal && bytes->stage == SHARD_BYTES_KNOWN &&
        machine->state.level >= CLUSTER_LEVEL_BALANCE)
        journal_begin(run);
    if (bytes->is_changed)
        segment_put(run);
    bytes->is_changed = false;
}

void shard_bytes_at_birth(struct shard_machine *machine)
{
    if (shard_sums_first_count(machine->sums)->is_done)
        machine->bytes.stage = SHARD_BYTES_KNOWN;
}

/* ---- Loading ---- */

static bool segment_take(struct shard_machine *machine, struct base_bytes value)
{
    struct shard_bytes *bytes = &machine->bytes;
    if (value.size != sizeof(bytes->segment) || value.data[0] != SHARD_STATE_VERSION ||
        value.data[1] > SEGMENT_ITEMS)
        return false;
    memcpy(bytes->segment, value.data, value.size);
    bytes->item_count = value.data[1];
    for (uint32_t i = 0; i < bytes->item_count; i++) {
        uint64_t item = base_get_le64(value.data + item_at(i));
        uint32_t vnode = (uint32_t)(item >> ITEM_BYTES_BITS);
        if (vnode >= shard_vnode_count(machine))
            return false;
        shard_vnode_usage_to_change(machine, vnode)->bytes = item & ITEM_BYTES_MASK;
    }
    return true;
}

/* False: there is no whole journal. */
static bool journal_load(struct shard_machine *machine)
{
    for (struct shard_bytes *bytes = &machine->bytes;; bytes->segment_number++) {
        uint8_t key[SEGMENT_KEY_SIZE];
        struct store_value value;
        if (store_kv_get(machine->kv, NULL, segment_key(machine, bytes->segment_number, key),
                         &value) != TORC_OK)
            return false;
        bool is_taken = segment_take(machine, value.bytes);
        store_value_release(&value);
        if (!is_taken || bytes->item_count < SEGMENT_ITEMS)
            return is_taken;
    }
}

void shard_bytes_open(struct shard_machine *machine)
{
    uint32_t count = 0;
    if (machine->state.level < CLUSTER_LEVEL_BALANCE || !journal_load(machine))
        return;
    for (uint32_t vnode = 0; shard_vnode_next_in_memory(machine, &vnode); vnode++) {
        uint64_t size = shard_vnode_usage(machine, vnode)->bytes;
        if (size > RING_USAGE_MAX)
            return;
        count += size != 0;
    }
    machine->bytes.segments_max = segments_max(count);
    machine->bytes.stage = SHARD_BYTES_KNOWN;
    machine->bytes.has_journal = true;
}
