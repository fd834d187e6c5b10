/*
 * shard/machine/state/journal -- keeps the key journal (shard/machine/format/journal.h) while a history is on.
 *
 * run.c collects a record for each change of a key or page in an owned vnode. At its end, the entry stores
 * these records, and drops the oldest rows if the journal has passed its limit. There the journal also begins
 * or ends, once SETTINGS has named another history and the first count is done.
 *
 * Rows that are no longer needed go in steps, by the leader's operation TRIM.
 */
#ifndef TORC_SHARD_MACHINE_STATE_JOURNAL_H
#define TORC_SHARD_MACHINE_STATE_JOURNAL_H

#include <stdint.h>

#include "shard/machine/format/journal.h"
#include "shard/machine/state/state.h"

enum {
    /* One TRIM deletes at most so many rows. All replicas must use the same limit, so it never changes. */
    SHARD_JOURNAL_TRIM_ROWS = 256,
    /* The size to which a leader trims the journal while the disk of a voter is nearly full. */
    SHARD_JOURNAL_SHORTAGE_SIZE = 16 << 20,
};

/* The positions after the last applied entry. */
const struct shard_journal_span *shard_machine_journal(const struct shard_machine *machine);

/* Returns true if a TRIM up to `position` would delete a row. Less than a row is not worth an entry. */
bool shard_journal_needs_trim(const struct shard_machine *machine, uint64_t position);
/* Writes the leader's request TRIM for the journal as it is now, and returns its size. If the history has
 * changed when the entry is applied, `position` is ignored. */
size_t shard_journal_trim_write(const struct shard_machine *machine, uint64_t position, uint8_t *at,
                                size_t capacity);

#endif /* TORC_SHARD_MACHINE_STATE_JOURNAL_H */
