/*
 * shard/machine/locks/stages -- what a group keeps of long transactions (docs/understand/long-transactions.md).
 *
 * A router sends the checks and writes of such a transaction in *parts*. The group prepares each part as
 * it prepares an attempt of two-phase commit: it locks the keys, and stores the changes without showing
 * them. The parts of one transaction in one group are a *stage*.
 *
 *     part 0 ──▶ OPEN ── STAGE_COMMIT ──────────────▶ COMMITTED ──┐
 *                 └───── STAGE_ABORT, or no renewal ─▶ ABORTED ────┴── a STAGE_STEP for each part ──▶ gone
 *
 * A stage has a key (lib/base/key.h), by which requests reach it. Two-phase commit locks that key, and a stage
 * whose key is locked is not aborted. So all stages of a transaction commit, or none does.
 */
#ifndef TORC_SHARD_MACHINE_LOCKS_STAGES_H
#define TORC_SHARD_MACHINE_LOCKS_STAGES_H

#include "lib/base/key.h"
#include "shard/machine/state/state.h"

/* Stored, so the numbers never change. */
enum shard_stage_state { SHARD_STAGE_OPEN = 1, SHARD_STAGE_COMMITTED, SHARD_STAGE_ABORTED };

/* Parts take about so many bytes of memory for locks, and of rows. */
struct shard_staged_size {
    uint64_t locks, rows;
};

struct shard_staged_part {
    struct txn_hold hold;
    struct shard_staged_size size;
    bool *vnodes; /* Not NULL: the part locks a pattern in the vnodes that are true (patterns.c). */
    struct shard_staged_part *next;
};

/* Invariant: between two operations a stage has at least one part that is not finished. */
struct shard_stage {
    uint8_t key[BASE_KEY_STAGE_SIZE];
    enum shard_stage_state state;
    uint32_t finished_count, part_count;
    uint64_t opened, used; /* The group's clock at part 0, and at the last part or renewal. */
    uint64_t swaps;        /* How often databases were swapped before part 0. */
    uint64_t tree_token, tree_id; /* The collection that STORE_MORE continues. Id 0: none. */

    /* The rest follows from the rows of the parts. */
    struct shard_staged_part *first, *last;
    struct shard_staged_size size;
    uint32_t *vnode_locks;    /* The number of its locks in each vnode. */
    struct shard_stage *next; /* Stages are in the order of their keys. */
};

/* Returns the first stage, or NULL. Stages are borrowed until the next entry is applied. */
const struct shard_stage *shard_stages_first(const struct shard_machine *machine);

/* Returns a stage that has locked a key of the vnode, or NULL. */
const struct shard_stage *shard_stage_in_vnode(const struct shard_machine *machine, uint32_t vnode);

/* Returns true if a long transaction may be committed, and the rows lack some of its changes. */
bool shard_stages_are_committing(const struct shard_machine *machine);

/* Returns the stage of which a STAGE_STEP would finish a part, or NULL. Open stages that were last used
 * before the clock `abandoned` count as aborted. */
const struct shard_stage *shard_stage_to_finish(const struct shard_machine *machine,
                                                uint64_t abandoned);
/* Writes that internal request, and returns its size. */
size_t shard_stage_step_write(uint64_t abandoned, uint8_t *at, size_t capacity);

#endif /* TORC_SHARD_MACHINE_LOCKS_STAGES_H */
