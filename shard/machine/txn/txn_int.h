/*
 * shard/machine/txn/txn_int -- declarations that the files about transactions share: txn.c applies
 * their entries, precommit.c those of three-phase commit, and staging.c the parts of long transactions.
 * txn_load.c reads the rows at a start.
 */
#ifndef TORC_SHARD_MACHINE_TXN_TXN_INT_H
#define TORC_SHARD_MACHINE_TXN_TXN_INT_H

#include "shard/machine/format/prepared.h"
#include "shard/machine/locks/stages_int.h"
#include "shard/machine/requests/requests_int.h"
#include "shard/machine/txn/txn.h"

enum {
    ENDED_SIZE = 2,                   /* u8 version, u8 committed */
    MARK_SIZE = 1 + TXN_ATTEMPT_SIZE, /* u8 version, the mark */
    UNFINISHED_HEAD_SIZE = 4,         /* u8 version, 3 zero; then the groups */
};

struct attempt_key {
    uint8_t bytes[SHARD_KEY_ATTEMPT_SIZE];
};

static inline struct base_bytes attempt_key(const struct shard_machine *machine,
                                            enum shard_attempt_letter letter,
                                            const struct txn_attempt *attempt,
                                            struct attempt_key *key)
{
    shard_key_attempt_write(key->bytes, machine->config.group, letter, attempt);
    return base_bytes_of(key->bytes, sizeof(key->bytes));
}

/* ---- txn.c ---- */

shard_fits_function shard_txn_prepare_fits, shard_txn_end_fits, shard_txn_commit_fits,
    shard_txn_refuse_fits, shard_txn_attempt_fits;
/* TORC_DAMAGED: also if the operation contradicts the state, for example commits an attempt that is
 * not prepared. */
shard_run_function shard_txn_prepare_run, shard_txn_end_run, shard_txn_commit_run,
    shard_txn_refuse_run, shard_txn_forget_run;

void shard_txn_unfinished_add(struct shard_machine *machine, const struct txn_attempt *attempt,
                              struct base_bytes groups);
/* Returns true if the group could record this answer with the vnode. */
bool shard_txn_record_fits(const struct shard_machine *machine, uint32_t vnode,
                           struct base_bytes answer);
/* Commits an attempt by this group's own decision. The bytes of the entry must not be in the batch.
 * TORC_DAMAGED: also if the attempt is not prepared. */
enum torc_status shard_txn_commit(struct shard_run *run,
                                  const struct txn_entry_commit *entry) TORC_MUST_CHECK;

/* ---- decision.c ---- */

/* Makes a COMMIT of a DECIDE. Its answer is then valid until the next PREPARE. TORC_CONDITION: the
 * entry must do nothing. TORC_DAMAGED. */
enum torc_status shard_decision_complete(struct shard_run *run,
                                         struct txn_entry_commit *entry) TORC_MUST_CHECK;

/* ---- staging.c ---- */

/* Prepares a part, and adds its answer. Fates and statuses are those of shard_request_evaluate, but a full
 * entry gives DEFERRED. */
enum torc_status shard_part_run(struct shard_run *run, const struct wire_request *stored,
                                enum shard_request_fate *ret_fate,
                                struct base_bytes *ret_answer) TORC_MUST_CHECK;
shard_run_function shard_stage_step_run;

/* ---- txn_load.c ---- */

/* TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_txn_open(struct shard_machine *machine) TORC_MUST_CHECK;
void shard_txn_close(struct shard_machine *machine);

/* ---- precommit.c ---- */

/* Reads and checks the value of a PRECOMMIT. False: it is not valid in this group. */
bool shard_precommit_read(const struct shard_machine *machine, struct base_bytes value,
                          struct txn_entry_commit *ret_entry);
/* Does the same with the row of an attempt. */
bool shard_precommit_row_read(const struct shard_machine *machine,
                              const struct txn_attempt *attempt, struct base_bytes row,
                              struct txn_entry_commit *ret_entry);
/* Apply PRECOMMIT and DO_COMMIT. TORC_DAMAGED: a row of the attempt does not decode. */
shard_run_function shard_precommit_run, shard_do_commit_run;
shard_fits_function shard_precommit_fits;

#endif /* TORC_SHARD_MACHINE_TXN_TXN_INT_H */
