/*
 * admin/services/record/values -- turns the rows of a shard into those of an archive: it joins split values, lays a
 * committed change over the stored row, and converts expiries to Unix time.
 */
#ifndef TORC_ADMIN_SERVICES_RECORD_VALUES_H
#define TORC_ADMIN_SERVICES_RECORD_VALUES_H

#include "admin/services/record/reader.h"
#include "shard/machine/format/pieces.h"
#include "shard/machine/format/prepared.h"

struct recorder_values {
    struct recorder_reader *reader;
    struct admin_history_packer *packer;
    struct base_builder heads; /* The split values that wait for their pieces. */
    size_t joined_at;          /* The head whose pieces come next. */
    struct shard_join join;    /* Its pieces so far, if `is_joining`. */
    bool is_joining;
    size_t asked_at; /* The head and the piece that the next question begins with. */
    uint32_t asked_index;
    struct base_builder changed, shifted;
};

/* Borrows the reader and the packer. */
void recorder_values_init(struct recorder_values *values, struct recorder_reader *reader,
                          struct admin_history_packer *packer);
/* Also drops the waiting heads. The struct may then be used again. */
void recorder_values_fini(struct recorder_values *values);

struct recorder_row {
    struct base_bytes state_key;
    struct base_bytes stored; /* No data: the view has no such row. */
    /* NULL, or a committed change that the shard has not applied. Its bytes must live until the value is joined. */
    const struct shard_change *change;
    struct admin_shard_clock clock;
};

/* Gives the row to the packer, or keeps it if its value is split. RECORDER_GOES_ON, RECORDER_FAILED. */
enum recorder_step recorder_values_add(struct recorder_values *values,
                                       const struct recorder_row *row);

/* Reads one more piece. The first call needs an idle reader, and nothing else may use the reader until
 * RECORDER_DONE, which means that no head waits. */
enum recorder_step recorder_values_join(struct recorder_values *values);

#endif /* TORC_ADMIN_SERVICES_RECORD_VALUES_H */
