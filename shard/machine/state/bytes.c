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
    /* The journal begins again, with one item for each vnode, when it is twice as long as that and so many
     * segments more. So a start reads few rows, and a write pays for at most one further item. */
    SEGMENTS_SPARE = 16,
};
#define ITEM_OF_PART (UINT64_C(3) << 46)

static_assert(SHARD_ITEM_BYTES_BITS + RING_VNODE_BITS_MAX <= 64, "an item has room for any vnode");
static_assert(RING_USAGE_MAX < SHARD_ITEM_BYTES_MASK, "a number below zero is stored as too large");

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

static bool journal_has_parts(const struct shard_machine *machine)
{
    return machine->state.level >= CLUSTER_LEVEL_SAFE;
}

static uint32_t segments_max(const struct shard_machine *machine)
{
    size_t count = 0;
    for (uint32_t vnode = 0; shard_vnode_next_in_memory(machine, &vnode); vnode++) {
        const struct shard_vnode_usage *usage = shard_vnode_usage(machine, vnode);
        count += (usage->bytes != 0) + (journal_has_parts(machine) ? 2 * usage->part_count : 0);
    }
    return 2 * (uint32_t)(count / SEGMENT_ITEMS) + SEGMENTS_SPARE;
}

/* ---- Parts ---- */

/* A part is an item with its number in place of the vnode. Returns part_count if the part is zero. */
static size_t part_place(const struct shard_vnode_usage *usage, uint8_t number)
{
    size_t at = 0;
    while (at < usage->part_count && usage->parts[at] >> SHARD_ITEM_BYTES_BITS != number)
        at++;
    return at;
}

static uint64_t part_get(const struct shard_vnode_usage *usage, uint8_t number)
{
    size_t at = part_place(usage, number);
    return at < usage->part_count ? usage->parts[at] & SHARD_ITEM_BYTES_MASK : 0;
}

static void parts_resize(const struct shard_machine *machine, struct shard_vnode_usage *usage,
                         size_t count)
{
    uint64_t *parts = count == 0 ? NULL : base_alloc(machine->allocator, count * sizeof(*parts));
    for (size_t i = 0; i < count && i < usage->part_count; i++)
        parts[i] = usage->parts[i];
    base_free(machine->allocator, usage->parts, usage->part_count * sizeof(*parts));
    usage->parts = parts;
    usage->part_count = count;
}

static void part_set(const struct shard_machine *machine, struct shard_vnode_usage *usage,
                     uint8_t number, uint64_t bytes)
{
    size_t at = part_place(usage, number);
    bytes &= SHARD_ITEM_BYTES_MASK;
    if (at == usage->part_count)
        parts_resize(machine, usage, at + 1);
    usage->parts[at] = (uint64_t)number << SHARD_ITEM_BYTES_BITS | bytes;
    if (bytes != 0)
        return;
    usage->parts[at] = usage->parts[usage->part_count - 1];
    parts_resize(machine, usage, usage->part_count - 1);
}

void shard_bytes_clear(struct shard_machine *machine, uint32_t first)
{
    for (uint32_t vnode = first; shard_vnode_next_in_memory(machine, &vnode); vnode++) {
        struct shard_vnode_usage *usage = shard_vnode_usage_to_change(machine, vnode);
        usage->bytes = 0;
        parts_resize(machine, usage, 0);
    }
}

struct shard_bytes_news shard_bytes_add(struct shard_machine *machine, struct base_bytes key,
                                        uint64_t change, uint64_t surplus)
{
    struct shard_bytes_news news = {.vnode = shard_vnode_of_row(machine, key),
                                    .has_total = change != 0};
    struct shard_vnode_usage *usage = shard_vnode_usage_to_change(machine, news.vnode);
    struct base_bytes stored =
        base_bytes_of(key.data + SHARD_KEY_DATA_SIZE, key.size - SHARD_KEY_DATA_SIZE);
    usage->bytes += change;
    if (base_key_is_marked(stored)) {
        const struct base_key read = base_key_read(stored);
        surplus = read.kind == BASE_KEY_NAMED ? surplus : -change;
        news.database = read.kind == BASE_KEY_NAMED ? read.database : 0;
    }
    news.has_rest = surplus != 0;
    if (news.has_rest)
        part_set(machine, usage, 0, part_get(usage, 0) + surplus);
    if (news.database != 0)
        part_set(machine, usage, news.database, part_get(usage, news.database) + change + surplus);
    return news;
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
    base_put_le64(bytes->segment + item_at(bytes->item_count++),
                  (uint64_t)vnode << SHARD_ITEM_BYTES_BITS | (size & SHARD_ITEM_BYTES_MASK));
    bytes->is_changed = true;
    if (bytes->item_count < SEGMENT_ITEMS)
        return;
    segment_put(run);
    bytes->item_count = 0;
    bytes->segment_number++;
}

static void part_add(struct shard_run *run, uint32_t vnode, uint8_t number)
{
    if (run->machine->bytes.segment[2] == 0)
        return;
    item_add(run, vnode, ITEM_OF_PART + number);
    item_add(run, vnode, part_get(shard_vnode_usage(run->machine, vnode), number));
}

static void journal_begin(struct shard_run *run)
{
    struct shard_machine *machine = run->machine;
    struct shard_bytes *bytes = &machine->bytes;
    bytes->segment_number = bytes->item_count = 0;
    bytes->segment[2] = journal_has_parts(machine);
    for (uint32_t vnode = 0; shard_vnode_next_in_memory(machine, &vnode); vnode++) {
        const struct shard_vnode_usage *usage = shard_vnode_usage(machine, vnode);
        if (usage->bytes != 0)
            item_add(run, vnode, usage->bytes);
        for (size_t i = 0; i < usage->part_count; i++)
            part_add(run, vnode, (uint8_t)(usage->parts[i] >> SHARD_ITEM_BYTES_BITS));
    }
    bytes->segments_max = segments_max(machine);
    bytes->has_journal = bytes->is_changed = true;
}

static inline void news_store(struct shard_run *run)
{
    struct shard_bytes *bytes = &run->machine->bytes;
    const struct shard_bytes_news news = bytes->news;
    bytes->news = (struct shard_bytes_news){0};
    if (!news.has_total && !news.has_rest)
        return;
    if (bytes->segment_number >= bytes->segments_max)
        bytes->has_journal = false; /* The end of this entry begins a new one. */
    if (!bytes->has_journal)
        return;
    if (news.has_total)
        item_add(run, news.vnode, shard_vnode_usage(run->machine, news.vnode)->bytes);
    if (news.has_rest)
        part_add(run, news.vnode, 0);
    if (news.database != 0)
        part_add(run, news.vnode, news.database);
}

void shard_bytes_change(struct shard_run *run, struct base_bytes key, uint64_t change,
                        uint64_t surplus)
{
    struct shard_bytes_news *all = &run->machine->bytes.news;
    const struct shard_bytes_news news = shard_bytes_add(run->machine, key, change, surplus);
    if (news.vnode != all->vnode ||
        (news.database != 0 && all->database != 0 && news.database != all->database))
        news_store(run);
    all->vnode = news.vnode;
    all->has_total |= news.has_total;
    all->has_rest |= news.has_rest;
    all->database |= news.database;
}

void shard_bytes_store(struct shard_run *run)
{
    struct shard_machine *machine = run->machine;
    struct shard_bytes *bytes = &machine->bytes;
    news_store(run);
    if (journal_has_parts(machine) &&
        bytes->segment[2] == 0) { /* No later start takes the old journal. */
        bytes->has_journal = false;
        bytes->stage = bytes->lacks_parts ? SHARD_BYTES_UNKNOWN : bytes->stage;
        bytes->lacks_parts = false;
    }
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

/* `part` is the number that the last item has announced, or BASE_DATABASES_MAX. */
static bool segment_take(struct shard_machine *machine, struct base_bytes value, uint64_t *part)
{
    struct shard_bytes *bytes = &machine->bytes;
    if (value.size != sizeof(bytes->segment) || value.data[0] != SHARD_STATE_VERSION ||
        value.data[1] > SEGMENT_ITEMS || value.data[2] != journal_has_parts(machine))
        return false;
    memcpy(bytes->segment, value.data, value.size);
    bytes->item_count = value.data[1];
    for (uint32_t i = 0; i < bytes->item_count; i++) {
        uint64_t item = base_get_le64(value.data + item_at(i));
        uint32_t vnode = (uint32_t)(item >> SHARD_ITEM_BYTES_BITS);
        if (vnode >= shard_vnode_count(machine))
            return false;
        struct shard_vnode_usage *usage = shard_vnode_usage_to_change(machine, vnode);
        item &= SHARD_ITEM_BYTES_MASK;
        if (*part < BASE_DATABASES_MAX) {
            part_set(machine, usage, (uint8_t)*part, item);
            *part = BASE_DATABASES_MAX;
        } else if (item - ITEM_OF_PART < BASE_DATABASES_MAX) {
            *part = item - ITEM_OF_PART;
        } else {
            usage->bytes = item;
        }
    }
    return true;
}

/* False: there is no whole journal. */
static bool journal_load(struct shard_machine *machine)
{
    uint64_t part = BASE_DATABASES_MAX;
    for (struct shard_bytes *bytes = &machine->bytes;; bytes->segment_number++) {
        uint8_t key[SEGMENT_KEY_SIZE];
        struct store_value value;
        if (store_kv_get(machine->kv, NULL, segment_key(machine, bytes->segment_number, key),
                         &value) != TORC_OK)
            return false;
        bool is_taken = segment_take(machine, value.bytes, &part);
        store_value_release(&value);
        if (!is_taken || bytes->item_count < SEGMENT_ITEMS)
            return is_taken;
    }
}

void shard_bytes_open(struct shard_machine *machine)
{
    if (machine->state.level < CLUSTER_LEVEL_BALANCE || !journal_load(machine))
        return;
    for (uint32_t vnode = 0; shard_vnode_next_in_memory(machine, &vnode); vnode++) {
        if (shard_vnode_usage(machine, vnode)->bytes > RING_USAGE_MAX)
            return;
    }
    machine->bytes.segments_max = segments_max(machine);
    machine->bytes.lacks_parts = !journal_has_parts(machine);
    machine->bytes.stage = SHARD_BYTES_KNOWN;
    machine->bytes.has_journal = true;
}
