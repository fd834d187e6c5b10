/*
 * shard/machine/state/counts_int -- what the layers of the machine ask about counts and marks (counts.h).
 */
#ifndef TORC_SHARD_MACHINE_STATE_COUNTS_INT_H
#define TORC_SHARD_MACHINE_STATE_COUNTS_INT_H

#include "shard/machine/format/flush_marks.h"
#include "shard/machine/state/counts.h"
#include "shard/machine/state/state_int.h"

/* The kinds of a count. Lower ones are stored databases, and BASE_ALL_DATABASES has only a mark. They are stored. */
enum {
    SHARD_COUNT_NO_KEYS = BASE_ALL_DATABASES + 1, /* Tables of databases, and rows of code. */
    SHARD_COUNT_TIMED,                            /* Hashes whose fields expire, in any database. */
    SHARD_COUNT_KINDS,
};

#define SHARD_COUNT_UNKNOWN UINT64_MAX

/* ---- counts.c ---- */

/* TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_counts_open(struct shard_machine *machine) TORC_MUST_CHECK;
void shard_counts_close(struct shard_machine *machine);

/* The counts need only this of a row in the space of keys. All zero: there is no row. */
struct shard_counted_row {
    uint64_t version;
    bool is_timed;
    uint64_t
        surplus; /* The size of a collection's items less that of its head. It may wrap around. */
};

struct shard_counted_row shard_counted_head_of(struct base_bytes row);

static inline struct shard_counted_row shard_counted_row_of(struct base_bytes row)
{
    if (row.size < SHARD_DATA_HEAD_SIZE)
        return (struct shard_counted_row){0};
    /* In the place of the expiry, a head has a mark that no expiry equals. */
    return base_get_le64(row.data + 8) > INT64_MAX
               ? shard_counted_head_of(row)
               : (struct shard_counted_row){.version = base_get_le64(row.data)};
}

void shard_counts_change(struct shard_run *run, struct base_bytes state_key,
                         struct shard_counted_row old, struct shard_counted_row row);

/* Call it for each write in the space of keys. Most writes change no count. */
static inline void shard_counts_note(struct shard_run *run, struct base_bytes state_key,
                                     struct shard_counted_row old, struct shard_counted_row row)
{
    struct base_bytes key =
        base_bytes_of(state_key.data + SHARD_KEY_DATA_SIZE, state_key.size - SHARD_KEY_DATA_SIZE);
    if (run->machine->counts.mark_count > 0 || old.is_timed != row.is_timed ||
        base_key_is_marked(key))
        shard_counts_change(run, state_key, old, row);
}

/* Adds rows that the fill has found. */
void shard_counts_add(struct shard_run *run, uint32_t vnode, uint16_t kind, uint64_t rows);
/* Stores `machine->counts.head`, which was `before`. */
void shard_counts_head_store(struct shard_run *run, const struct shard_counts_head *before);

/* Returns the stored rows of a kind, or for BASE_ALL_DATABASES those of all clients' keys. Flushed and expired rows
 * count. Until the counts are filled, it returns an upper bound. All replicas get the same number. */
uint64_t shard_counts_rows(const struct shard_machine *machine, uint32_t vnode, uint16_t kind);
/* Returns the rows of a stored database, or of all, that are not flushed. Replicas may differ in whether they return
 * SHARD_COUNT_UNKNOWN, so only reads may ask. */
uint64_t shard_counts_keys(const struct shard_machine *machine, uint32_t vnode, uint16_t database);

/* Returns the version of the latest mark that concerns a stored database, or 0. */
uint64_t shard_flushed_below(const struct shard_machine *machine, uint32_t vnode, uint8_t database);

/* Returns the version of the mark that has flushed the row of this key. 0: the row is not flushed. */
static inline uint64_t shard_flushed_at(const struct shard_machine *machine, uint64_t token,
                                        struct base_bytes key, uint64_t version)
{
    if (machine->counts.mark_count == 0)
        return 0;
    const struct base_key read = base_key_read(key);
    uint64_t mark =
        shard_flushed_below(machine, ring_vnode(token, machine->config.vnode_bits), read.database);
    return read.kind == BASE_KEY_NAMED && version < mark ? mark : 0;
}

/* Moves *database on until the vnode has a mark for it. False: it has no further mark. */
bool shard_mark_next(const struct shard_machine *machine, uint32_t vnode, uint16_t *database);
/* Adds the marks of the vnodes from `first` on. */
void shard_marks_copy(const struct shard_machine *machine, uint32_t first,
                      struct shard_flush_marks *marks);
/* On a standby: get and set the version that a mark has in the source. 0: there is no such mark. */
uint64_t shard_mark_source(const struct shard_machine *machine, uint32_t vnode, uint16_t database);
void shard_mark_set_source(struct shard_run *run, uint32_t vnode, uint16_t database,
                           uint64_t version);

/* ---- counts_fill.c ---- */

/* Applies FILL_COUNTS. */
shard_run_function shard_counts_fill_run;
/* Runs its trial (iterations.c). */
void shard_counts_fill_name(struct shard_needs *needs);
/* Notes that the group is about to apply GENESIS, and so has no keys. */
void shard_counts_at_birth(struct shard_run *run);

#endif /* TORC_SHARD_MACHINE_STATE_COUNTS_INT_H */
