/*
 * shard/machine/locks/stages_int -- what the files about long transactions share. stages.c keeps stages in memory
 * and in rows, and parts.c checks the requests that add to them.
 */
#ifndef TORC_SHARD_MACHINE_LOCKS_STAGES_INT_H
#define TORC_SHARD_MACHINE_LOCKS_STAGES_INT_H

#include "shard/machine/format/prepared.h"
#include "shard/machine/locks/locks_int.h"
#include "shard/machine/locks/stages.h"

/* ---- stages.c ---- */

struct shard_stage_key {
    uint8_t bytes[SHARD_KEY_STATE_SIZE + BASE_KEY_STAGE_SIZE + sizeof(uint32_t)];
};

/* Both write a key of the state to `room`: that of the stage's own row, and that of one of its parts. */
struct base_bytes shard_stage_row_key(const struct shard_machine *machine, const uint8_t *stage_key,
                                      struct shard_stage_key *room);
struct base_bytes shard_part_row_key(const struct shard_machine *machine, const uint8_t *stage_key,
                                     uint32_t index, struct shard_stage_key *room);

/* Stages are older than all attempts of two-phase commit. So an attempt gives way to a stage, and a part
 * may wait for an attempt. */
struct txn_age shard_stage_age(struct base_bytes key);

struct shard_stage *shard_stage_find(const struct shard_machine *machine, struct base_bytes key);
/* Adds an open stage, which must get its first part at once. */
struct shard_stage *shard_stage_new(struct shard_machine *machine, struct base_bytes key);
/* Writes the row of a stage that has changed. Deletes and frees a stage whose parts are all finished. */
void shard_stage_store(struct shard_run *run, struct shard_stage *stage);

/* Takes the locks of a part's row (prepared.h). TORC_DAMAGED, TORC_NEWER: the row does not decode. */
enum torc_status shard_stage_lock(struct shard_machine *machine, struct shard_stage *stage,
                                  struct base_bytes row) TORC_MUST_CHECK;
/* Releases the locks of the first part. */
void shard_stage_unlock(struct shard_machine *machine, struct shard_stage *stage);

/* TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_stages_open(struct shard_machine *machine) TORC_MUST_CHECK;
void shard_stages_close(struct shard_machine *machine);

/* Commits the stages whose keys a committed attempt has locked. */
void shard_stages_commit(struct shard_run *run, const struct shard_prepared *attempt);
/* Renews, commits or aborts a stage. */
shard_run_function shard_stage_op_run;

/* ---- patterns.c ---- */

/* Answers with the vnodes that the lock of the pattern covers. The part's row takes the lock. */
shard_run_function shard_pattern_op_run;
/* Returns the bytes that the row of a part keeps of its answer. Empty: the part locks no pattern. */
struct base_bytes shard_pattern_cover(const struct wire_request *rest, struct base_bytes answer);

/* Call them before a part takes its locks, and after it has released them. They do nothing for other parts.
 * False: the row is damaged. */
bool shard_pattern_keep(struct shard_machine *machine, struct shard_stage *stage,
                        struct shard_staged_part *part, const struct shard_prepared *row);
void shard_pattern_release(struct shard_machine *machine, struct shard_stage *stage,
                           struct shard_staged_part *part);

/* Returns a hold of the oldest other long transaction that keeps a part from locking the pattern, or NULL. */
const struct txn_hold *shard_pattern_other_holder(const struct shard_machine *machine,
                                                  struct base_bytes key, const struct txn_age *age);

/* ---- parts.c ---- */

/* Returns the first operation, and sets *ret_rest to the request with the others. */
struct wire_op shard_first_op(const struct wire_request *request, struct wire_request *ret_rest);

/* shard_request_keys_fit for a request that begins with an operation on a stage. */
bool shard_stage_request_fits(const struct wire_request *request);

/* Says whether a part can lock its keys now, must wait, or must give way. */
enum txn_lock_verdict shard_part_verdict(const struct shard_machine *machine,
                                         const struct wire_request *stored);

/* Evaluates the condition of a STAGE_COMMIT. */
bool shard_stage_is_whole(const struct shard_machine *machine, const struct wire_op *op);

#endif /* TORC_SHARD_MACHINE_LOCKS_STAGES_INT_H */
