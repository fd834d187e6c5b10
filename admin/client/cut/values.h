/*
 * admin/client/cut/values -- turns the rows of a shard into those of an archive or a backup: it joins split values, lays a
 * committed change over the stored row, and converts expiries to Unix time.
 */
#ifndef TORC_ADMIN_CLIENT_CUT_VALUES_H
#define TORC_ADMIN_CLIENT_CUT_VALUES_H

#include "admin/client/cut/reader.h"
#include "shard/machine/format/pieces.h"
#include "shard/machine/format/prepared.h"
#include "shard/move/entry.h"

struct cut_taker {
    /* Borrows the row. False ends the reading. */
    bool (*take)(void *context, uint32_t vnode, const struct move_row *row);
    void (*begin_shard)(void *context); /* Only a walk calls it. May be NULL. */
    void *context;
};

struct cut_values {
    struct cut_reader *reader;
    struct cut_taker taker;
    struct base_builder heads; /* The split values that wait for their pieces. */
    size_t joined_at;          /* The head whose pieces come next. */
    struct shard_join join;    /* Its pieces so far, if `is_joining`. */
    bool is_joining;
    size_t asked_at; /* The head and the piece that the next question begins with. */
    uint32_t asked_index;
    struct base_builder changed, shifted;
};

/* Borrows the reader. */
void cut_values_init(struct cut_values *values, struct cut_reader *reader, struct cut_taker taker);
/* Also drops the waiting heads. The struct may then be used again. */
void cut_values_fini(struct cut_values *values);

struct cut_row {
    struct base_bytes state_key;
    struct base_bytes stored; /* No data: the view has no such row. */
    /* NULL, or a committed change that the shard has not applied. Its bytes must live until the value is joined. */
    const struct shard_change *change;
    struct admin_shard_clock clock;
};

/* Gives the row to the taker, or keeps it if its value is split. ADMIN_GOES_ON, ADMIN_FAILED. */
enum admin_step cut_values_add(struct cut_values *values, const struct cut_row *row);

/* Reads one more piece. The first call needs an idle reader, and nothing else may use the reader until
 * ADMIN_DONE, which means that no head waits. */
enum admin_step cut_values_join(struct cut_values *values);

#endif /* TORC_ADMIN_CLIENT_CUT_VALUES_H */
