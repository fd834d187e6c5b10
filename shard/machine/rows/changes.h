/*
 * shard/machine/rows/changes -- notes which keys the applied entries change, for a leader whose routers want to know
 * (shard/leader/feed.h). The notes are no part of the replicated state.
 *
 * The keys of a transaction are noted when it is prepared, and not when it commits. Its client may get the answer
 * before this group has applied the commit, so that would be too late. And from the prepare on, reads of those keys wait.
 */
#ifndef TORC_SHARD_MACHINE_ROWS_CHANGES_H
#define TORC_SHARD_MACHINE_ROWS_CHANGES_H

#include "shard/machine/state/state.h"
#include "lib/wire/changes.h"

/* Past so many bytes, one WIRE_CHANGE_ALL stands for further written keys. Expired ones get as much again. */
enum { SHARD_CHANGES_SIZE_MAX = 1 << 20 };

/* The caller owns it. To empty it, clear `list` and set the rest to 0. */
struct shard_changes {
    struct base_builder list;    /* As in struct wire_report. */
    bool has_all;                /* The list has a WIRE_CHANGE_ALL. */
    bool is_commit;              /* The rows that are being written were noted at their prepare. */
    struct wire_change origin;   /* The request that is being applied. */
    uint64_t listed_a, listed_b; /* The last origin in the list. */
};

/* The machine notes changes there from now on. NULL: it notes none. */
void shard_machine_note_changes(struct shard_machine *machine, struct shard_changes *changes);
/* The same for a list of only the expiries, which has no limit. */
void shard_machine_note_expiries(struct shard_machine *machine, struct base_builder *expiries);

#endif /* TORC_SHARD_MACHINE_ROWS_CHANGES_H */
