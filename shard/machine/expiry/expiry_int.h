/*
 * shard/machine/expiry/expiry_int -- applies REMOVE_EXPIRED, and opens and closes the searches for its rows.
 */
#ifndef TORC_SHARD_MACHINE_EXPIRY_EXPIRY_INT_H
#define TORC_SHARD_MACHINE_EXPIRY_EXPIRY_INT_H

#include "lib/base/mutant.h"
#include "shard/machine/expiry/removal.h"
#include "shard/machine/rows/rows_int.h"
#include "shard/machine/state/settings.h"

/* ---- expiry.c ---- */

/* Returns true if a row that is due must not be removed now. */
bool shard_removal_is_blocked(const struct shard_machine *machine, uint64_t token,
                              struct base_bytes key, enum shard_blocker *ret_blocker);

/* REMOVE_EXPIRED. */
shard_fits_function shard_removal_fits;
shard_run_function shard_removal_run;
/* Removes the expired keys of a request that is about to be prepared. Its commit would find them too late: the client
 * may have its answer by then, and `expired` would follow the transaction's own events. TORC_OK, TORC_DAMAGED. */
enum torc_status shard_removal_run_before(struct shard_run *run,
                                          const struct wire_request *request) TORC_MUST_CHECK;

/* ---- removal.c ---- */

void shard_removal_init(struct shard_machine *machine);
/* Finds the first row of each kind. TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_removal_open(struct shard_machine *machine) TORC_MUST_CHECK;
void shard_removal_close(struct shard_machine *machine);

/* ---- purge.c ---- */

shard_run_function shard_purge_run;
/* Runs the trial of PURGE, and names the other rows that it will read. */
void shard_purge_name(struct shard_needs *needs);

/* ---- sweep.c ---- */

enum { SHARD_SWEEP_STEP = 1, SHARD_SWEEP_END = 2 }; /* `b` of a REMOVE_EXPIRED. */
/* TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_sweep_open(struct shard_machine *machine) TORC_MUST_CHECK;
/* Call it when the level of a group that has begun rises to 14. */
void shard_sweep_begin(struct shard_run *run);
/* Names the row that the beginning and each step write. */
void shard_sweep_name(struct shard_needs *needs);
shard_run_function shard_sweep_run;

/* On a standby, only the source's deletions remove expired keys and garbage. Otherwise a key that the source has
 * extended in time would lose its pages. A Redis sends deletions only for keys, so its follower frees the garbage. */
static inline bool shard_removals_are_off(const struct shard_machine *machine,
                                          enum shard_removal_kind kind)
{
    if (shard_settings_keep_expired(&machine->settings))
        return kind == SHARD_REMOVAL_KEYS;
    return kind != SHARD_REMOVAL_SWEEP && shard_settings_are_standby(&machine->settings) &&
           !TORC_MUTANT(STANDBY_REMOVES_EXPIRED);
}

#endif /* TORC_SHARD_MACHINE_EXPIRY_EXPIRY_INT_H */
