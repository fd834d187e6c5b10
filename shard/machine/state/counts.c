#include "shard/machine/state/counts.h"

#include "lib/base/mutant.h"
#include "lib/collection/head.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/state/counts_int.h"

enum { KEY_SIZE = SHARD_KEY_STATE_SIZE + 4 + 2, COUNT_SIZE = 32, HEAD_SIZE = 24 };

struct shard_count {
    uint16_t kind;
    uint64_t rows, mark, source;
    /* While a mark concerns this database: its rows that are not flushed. That number is only in memory. */
    uint64_t keys;
};

/* ---- In memory ---- */

static const struct shard_vnode_counts *counts_of(const struct shard_machine *machine,
                                                  uint32_t vnode)
{
    static const struct shard_vnode_counts never_here;
    const struct shard_vnode_page *page = machine->vnode_pages[vnode / SHARD_PAGE_VNODES];
    return page == NULL ? &never_here : &page->counts[vnode % SHARD_PAGE_VNODES];
}

static struct shard_vnode_counts *counts_to_change(struct shard_machine *machine, uint32_t vnode)
{
    return &shard_vnode_page_to_change(machine, vnode)->counts[vnode % SHARD_PAGE_VNODES];
}

/* Returns the place of the first count whose kind is not lower. */
static size_t place_of(const struct shard_vnode_counts *counts, uint16_t kind)
{
    size_t at = 0;
    while (at < counts->count && counts->list[at].kind < kind)
        at++;
    return at;
}

static struct shard_count count_get(const struct shard_machine *machine, uint32_t vnode,
                                    uint16_t kind)
{
    const struct shard_vnode_counts *counts = counts_of(machine, vnode);
    size_t at = place_of(counts, kind);
    return at < counts->count && counts->list[at].kind == kind ? counts->list[at]
                                                               : (struct shard_count){.kind = kind};
}

/* A list has exactly the size of its counts, since most vnodes have one or none. */
static void list_resize(const struct shard_machine *machine, struct shard_vnode_counts *counts,
                        size_t at, bool grows)
{
    const size_t size = sizeof(struct shard_count);
    size_t count = grows ? counts->count + 1U : counts->count - 1U;
    size_t behind = grows ? counts->count - at : count - at;
    struct shard_count *list = count == 0 ? NULL : base_alloc(machine->allocator, count * size);
    if (list != NULL && counts->list != NULL) {
        memcpy(list, counts->list, at * size);
        memcpy(list + count - behind, counts->list + counts->count - behind, behind * size);
    }
    base_free(machine->allocator, counts->list, counts->count * size);
    counts->list = list;
    counts->count = (uint16_t)count;
}

static void count_set(struct shard_machine *machine, uint32_t vnode, struct shard_count count)
{
    struct shard_vnode_counts *counts = counts_to_change(machine, vnode);
    size_t at = place_of(counts, count.kind);
    bool is_listed = at < counts->count && counts->list[at].kind == count.kind;
    bool is_needed = (count.rows | count.mark | count.keys) != 0;
    int marks = (count.mark != 0) - (is_listed && counts->list[at].mark != 0);
    counts->mark_count = (uint16_t)(counts->mark_count + marks);
    machine->counts.mark_count += (uint32_t)marks;
    if (is_listed != is_needed)
        list_resize(machine, counts, at, is_needed);
    if (is_needed)
        counts->list[at] = count;
}

void shard_counts_close(struct shard_machine *machine)
{
    for (uint32_t vnode = 0; shard_vnode_next_in_memory(machine, &vnode); vnode++) {
        const struct shard_vnode_counts *counts = counts_of(machine, vnode);
        base_free(machine->allocator, counts->list, counts->count * sizeof(*counts->list));
    }
}

/* ---- Rows ---- */

static struct base_bytes key_write(uint8_t at[KEY_SIZE], const struct shard_machine *machine,
                                   uint32_t vnode, uint16_t kind)
{
    shard_key_space_write(at, 'g', machine->config.group);
    at[SHARD_KEY_SPACE_SIZE] = SHARD_COUNTS_LETTER;
    base_put_be32(at + SHARD_KEY_STATE_SIZE, vnode);
    at[KEY_SIZE - 2] = (uint8_t)(kind >> 8);
    at[KEY_SIZE - 1] = (uint8_t)kind;
    return base_bytes_of(at, KEY_SIZE);
}

/* These two return no bytes for what is not stored. */
static struct base_bytes count_write(uint8_t at[COUNT_SIZE], const struct shard_count *count)
{
    base_put_le64(at, SHARD_STATE_VERSION);
    base_put_le64(at + 8, count->rows);
    base_put_le64(at + 16, count->mark);
    base_put_le64(at + 24, count->source);
    return base_bytes_of(at, (count->rows | count->mark) != 0 ? COUNT_SIZE : 0);
}

static struct base_bytes head_write(uint8_t at[HEAD_SIZE], const struct shard_counts_head *head)
{
    base_put_le32(at, 0);
    at[1] = head->is_filled;
    at[2] = head->purge.keeps_marks;
    base_put_le32(at + 4, head->purge.vnode);
    base_put_le64(at + 8, head->purge.token);
    base_put_le64(at + 16, head->fill_token);
    bool is_zero = (base_get_le64(at) | head->purge.token | head->fill_token) == 0;
    at[0] = SHARD_STATE_VERSION;
    return base_bytes_of(at, is_zero ? 0 : HEAD_SIZE);
}

static void count_store(struct shard_run *run, uint32_t vnode, struct shard_count count)
{
    const struct shard_count before = count_get(run->machine, vnode, count.kind);
    uint8_t key[KEY_SIZE], old[COUNT_SIZE], row[COUNT_SIZE];
    count_set(run->machine, vnode, count);
    shard_run_change(run, key_write(key, run->machine, vnode, count.kind),
                     count_write(old, &before), count_write(row, &count));
}

void shard_counts_head_store(struct shard_run *run, const struct shard_counts_head *before)
{
    uint8_t key[KEY_SIZE], old[HEAD_SIZE], row[HEAD_SIZE];
    (void)key_write(key, run->machine, 0, 0);
    shard_run_change(run, base_bytes_of(key, SHARD_KEY_STATE_SIZE), head_write(old, before),
                     head_write(row, &run->machine->counts.head));
}

static enum torc_status head_load(struct shard_machine *machine, struct base_bytes value)
{
    if (value.size != HEAD_SIZE || value.data[1] > 1 || value.data[2] > 1 ||
        base_get_le32(value.data + 4) >= shard_vnode_count(machine))
        return TORC_DAMAGED;
    machine->counts.head = (struct shard_counts_head){
        .is_filled = value.data[1] != 0,
        .fill_token = base_get_le64(value.data + 16),
        .purge = {.vnode = base_get_le32(value.data + 4),
                  .token = base_get_le64(value.data + 8),
                  .keeps_marks = value.data[2] != 0},
    };
    return TORC_OK;
}

static enum torc_status row_load(struct shard_machine *machine, struct base_bytes key,
                                 struct base_bytes value)
{
    enum torc_status status = shard_state_version_check(value, 1);
    if (status != TORC_OK)
        return status;
    if (key.size == SHARD_KEY_STATE_SIZE)
        return head_load(machine, value);
    if (key.size != KEY_SIZE || value.size != COUNT_SIZE)
        return TORC_DAMAGED;
    uint32_t vnode = base_get_be32(key.data + SHARD_KEY_STATE_SIZE);
    const struct shard_count count = {
        .kind = (uint16_t)(key.data[KEY_SIZE - 2] << 8 | key.data[KEY_SIZE - 1]),
        .rows = base_get_le64(value.data + 8),
        .mark = base_get_le64(value.data + 16),
        .source = base_get_le64(value.data + 24)};
    if (vnode >= shard_vnode_count(machine) || count.kind >= SHARD_COUNT_KINDS ||
        (count.mark != 0 && count.kind > BASE_ALL_DATABASES))
        return TORC_DAMAGED;
    count_set(machine, vnode, count);
    counts_to_change(machine, vnode)->lacks_keys |= count.mark != 0;
    return TORC_OK;
}

enum torc_status shard_counts_open(struct shard_machine *machine)
{
    return shard_state_rows_load(machine, SHARD_COUNTS_LETTER, row_load);
}

/* ---- Questions ---- */

bool shard_counts_are_filled(const struct shard_machine *machine)
{
    return machine->counts.head.is_filled;
}

uint64_t shard_flushed_below(const struct shard_machine *machine, uint32_t vnode, uint8_t database)
{
    if (counts_of(machine, vnode)->mark_count == 0)
        return 0;
    uint64_t own = count_get(machine, vnode, database).mark;
    uint64_t all = count_get(machine, vnode, BASE_ALL_DATABASES).mark;
    return own > all ? own : all;
}

uint64_t shard_counts_rows(const struct shard_machine *machine, uint32_t vnode, uint16_t kind)
{
    const struct shard_vnode_counts *counts = counts_of(machine, vnode);
    if (!shard_sums_first_count(machine->sums)->is_done)
        return UINT64_MAX;
    if (shard_counts_are_filled(machine) && kind != 0 && kind != BASE_ALL_DATABASES)
        return count_get(machine, vnode, kind).rows;
    uint64_t rows = shard_sums_of_part(machine->sums, SHARD_PART_VNODES + vnode).rows;
    uint64_t others = counts->mark_count;
    for (size_t i = 0; i < counts->count; i++) {
        const struct shard_count *count = &counts->list[i];
        if (count->kind == SHARD_COUNT_NO_KEYS || (kind == 0 && count->kind < BASE_DATABASES_MAX))
            others += count->rows;
    }
    return rows > others ? rows - others : 0;
}

static uint64_t database_keys(const struct shard_machine *machine, uint32_t vnode, uint8_t database)
{
    return shard_flushed_below(machine, vnode, database) != 0
               ? count_get(machine, vnode, database).keys
               : shard_counts_rows(machine, vnode, database);
}

uint64_t shard_counts_keys(const struct shard_machine *machine, uint32_t vnode, uint16_t database)
{
    const struct shard_vnode_counts *counts = counts_of(machine, vnode);
    bool is_all = database == BASE_ALL_DATABASES;
    if (!shard_counts_are_filled(machine))
        return SHARD_COUNT_UNKNOWN;
    if (is_all ? counts->mark_count == 0
               : shard_flushed_below(machine, vnode, (uint8_t)database) == 0)
        return shard_counts_rows(machine, vnode, database);
    if (counts->lacks_keys)
        return shard_counts_rows(machine, vnode, database) == 0 ? 0 : SHARD_COUNT_UNKNOWN;
    uint64_t keys = database_keys(machine, vnode, is_all ? 0 : (uint8_t)database);
    for (size_t i = 0; is_all && i < counts->count; i++) {
        if (counts->list[i].kind != 0 && counts->list[i].kind < BASE_DATABASES_MAX)
            keys += database_keys(machine, vnode, (uint8_t)counts->list[i].kind);
    }
    return keys;
}

uint64_t shard_key_count_of_vnode(const struct shard_machine *machine, uint32_t vnode)
{
    uint64_t keys = shard_counts_keys(machine, vnode, BASE_ALL_DATABASES);
    if (keys != SHARD_COUNT_UNKNOWN)
        return keys;
    uint64_t rows = shard_sums_of_part(machine->sums, SHARD_PART_VNODES + vnode).rows;
    /* From the first SWAPDB on, each vnode has a row with the table of databases. */
    uint64_t others =
        counts_of(machine, vnode)->mark_count + (machine->databases.swaps > 0 ? 1U : 0U);
    return rows > others ? rows - others : 0;
}

uint64_t shard_flushed_rows_of_vnode(const struct shard_machine *machine, uint32_t vnode,
                                     uint16_t *ret_marks)
{
    *ret_marks = counts_of(machine, vnode)->mark_count;
    if (*ret_marks == 0 || !shard_sums_first_count(machine->sums)->is_done)
        return 0;
    uint64_t rows = shard_counts_rows(machine, vnode, BASE_ALL_DATABASES), flushed = 0;
    uint64_t keys = shard_counts_keys(machine, vnode, BASE_ALL_DATABASES);
    if (keys != SHARD_COUNT_UNKNOWN)
        return rows > keys ? rows - keys : 0;
    for (uint16_t database = 0; shard_mark_next(machine, vnode, &database); database++)
        flushed += shard_counts_rows(machine, vnode, database);
    return flushed < rows ? flushed : rows;
}

bool shard_mark_next(const struct shard_machine *machine, uint32_t vnode, uint16_t *database)
{
    const struct shard_vnode_counts *counts = counts_of(machine, vnode);
    for (size_t i = place_of(counts, *database); i < counts->count; i++) {
        *database = counts->list[i].kind;
        if (counts->list[i].mark != 0)
            return true;
    }
    return false;
}

void shard_marks_copy(const struct shard_machine *machine, uint32_t first,
                      struct shard_flush_marks *marks)
{
    for (uint32_t vnode = first;
         machine->counts.mark_count > 0 && shard_vnode_next_in_memory(machine, &vnode); vnode++) {
        const struct shard_vnode_counts *counts = counts_of(machine, vnode);
        for (size_t i = 0; i < counts->count; i++) {
            const struct shard_count *count = &counts->list[i];
            if (count->mark != 0)
                shard_flush_marks_add(marks,
                                      (struct shard_flush_mark){vnode, count->kind, count->mark});
        }
    }
}

uint64_t shard_mark_source(const struct shard_machine *machine, uint32_t vnode, uint16_t database)
{
    return count_get(machine, vnode, database).source;
}

/* ---- Changes ---- */

void shard_mark_set_source(struct shard_run *run, uint32_t vnode, uint16_t database,
                           uint64_t version)
{
    struct shard_count count = count_get(run->machine, vnode, database);
    TORC_ASSERT(count.mark != 0);
    count.source = version;
    count_store(run, vnode, count);
}

/* Sets the numbers of keys to zero: those of one database, or of all. */
static void keys_forget(struct shard_machine *machine, uint32_t vnode, uint16_t database)
{
    const struct shard_vnode_counts *counts = counts_of(machine, vnode);
    for (size_t i = counts->count; i-- > 0;) {
        struct shard_count count = counts->list[i];
        count.keys = 0;
        if (database == BASE_ALL_DATABASES || count.kind == database)
            count_set(machine, vnode, count);
    }
}

/* A new mark in the purge's vnode needs another pass over it. The present pass goes on, or frequent flushes would keep
 * the purge from ever reaching the other vnodes. Entries of older levels begin the vnode again, as their replicas do. */
static void purge_repeat(struct shard_run *run)
{
    const struct shard_counts_head before = run->machine->counts.head;
    struct shard_purge_position *purge = &run->machine->counts.head.purge;
    if (purge->token != 0 && run->machine->state.level >= CLUSTER_LEVEL_SAFE)
        purge->keeps_marks = true;
    else
        *purge = (struct shard_purge_position){.vnode = purge->vnode};
    shard_counts_head_store(run, &before);
}

/* A mark in an owned vnode is later than all its rows. A move may bring the mark after later rows, and then
 * only a walk can tell how many rows are flushed. */
static void mark_change(struct shard_run *run, uint32_t vnode, uint16_t database, uint64_t version)
{
    struct shard_machine *machine = run->machine;
    struct shard_vnode_counts *counts = counts_to_change(machine, vnode);
    struct shard_count count = count_get(machine, vnode, database);
    if (version == 0 && count.mark == 0)
        return;
    bool is_owned = shard_vnode_owned(machine, vnode);
    bool is_latest = is_owned || shard_counts_rows(machine, vnode, BASE_ALL_DATABASES) == 0;
    count.mark = version;
    count.source = 0;
    count_store(run, vnode, count);
    keys_forget(machine, vnode, counts->mark_count == 0 ? BASE_ALL_DATABASES : database);
    if (counts->mark_count == 0 || (version != 0 && is_latest && database == BASE_ALL_DATABASES))
        counts->lacks_keys = false;
    else if (version == 0 || !is_latest)
        counts->lacks_keys = true;
    if (version == 0)
        return;
    if (is_owned)
        shard_note_unversioned(machine);
    if (machine->counts.head.purge.vnode == vnode && !TORC_MUTANT(PURGE_NOT_REPEATED))
        purge_repeat(run);
}

void shard_counts_add(struct shard_run *run, uint32_t vnode, uint16_t kind, uint64_t rows)
{
    struct shard_count count = count_get(run->machine, vnode, kind);
    count.rows += rows;
    count_store(run, vnode, count);
}

struct shard_counted_row shard_counted_head_of(struct base_bytes row)
{
    struct shard_counted_row counted = {.version = base_get_le64(row.data)};
    struct shard_data data;
    if (shard_data_read(row, &data) != TORC_OK || !data.is_head)
        return counted;
    counted.is_timed = collection_head_is_timed(data.value);
    counted.surplus = collection_head_items_size(data.value) - data.value.size;
    return counted;
}

void shard_counts_change(struct shard_run *run, struct base_bytes state_key,
                         struct shard_counted_row old, struct shard_counted_row row)
{
    struct shard_machine *machine = run->machine;
    uint64_t token = base_get_be64(state_key.data + SHARD_KEY_SPACE_SIZE);
    uint32_t vnode = ring_vnode(token, machine->config.vnode_bits);
    struct base_bytes stored =
        base_bytes_of(state_key.data + SHARD_KEY_DATA_SIZE, state_key.size - SHARD_KEY_DATA_SIZE);
    const struct base_key key = base_key_read(stored);
    if (key.kind == BASE_KEY_FLUSH) {
        mark_change(run, vnode, base_key_flush_database(stored), row.version);
        return;
    }
    uint64_t mark =
        key.kind == BASE_KEY_NAMED ? shard_flushed_below(machine, vnode, key.database) : 0;
    if (mark != 0 && (old.version >= mark) != (row.version >= mark)) {
        struct shard_count count = count_get(machine, vnode, key.database);
        count.keys += row.version >= mark ? 1 : UINT64_MAX;
        count_set(machine, vnode, count);
    }
    if (!machine->counts.head.is_filled && token >= machine->counts.head.fill_token)
        return;
    uint16_t kind = key.kind == BASE_KEY_NAMED ? key.database : SHARD_COUNT_NO_KEYS;
    if (kind != 0 && (old.version != 0) != (row.version != 0))
        shard_counts_add(run, vnode, kind, row.version != 0 ? 1 : UINT64_MAX);
    if (old.is_timed != row.is_timed)
        shard_counts_add(run, vnode, SHARD_COUNT_TIMED, row.is_timed ? 1 : UINT64_MAX);
}
