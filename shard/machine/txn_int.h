/*
 * shard/machine/txn_int -- declarations that the files about transactions share: txn.c applies
 * their entries, and precommit.c those of three-phase commit. tentative.c makes and finishes prepared
 * rows, and txn_load.c reads the rows at a start.
 */
#ifndef TORC_SHARD_MACHINE_TXN_INT_H
#define TORC_SHARD_MACHINE_TXN_INT_H

#include "base/mutant.h"
#include "shard/machine/machine_int.h"
#include "shard/machine/prepared.h"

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

static inline enum txn_lock_mode shard_lock_mode(const struct wire_op *op)
{
    if (wire_op_writes(op->type) &&
        !(TORC_MUTANT(STAGE_RELEASES_EARLY) && op->type == WIRE_OP_STORE_MORE))
        return TXN_LOCK_EXCLUSIVE;
    return TXN_LOCK_SHARED;
}

bool shard_txn_is_of_swap(const struct txn_lock_want *first_lock);
void shard_txn_unfinished_add(struct shard_machine *machine, const struct txn_attempt *attempt,
                              struct base_bytes groups);
/* Returns true if the group could record this answer with the vnode. */
bool shard_txn_record_fits(const struct shard_machine *machine, uint32_t vnode,
                           struct base_bytes answer);
/* Commits an attempt by this group's own decision. The bytes of the entry must not be in the batch.
 * TORC_DAMAGED: also if the attempt is not prepared. */
enum torc_status shard_txn_commit(struct shard_run *run,
                                  const struct txn_entry_commit *entry) TORC_MUST_CHECK;

/* ---- tentative.c ---- */

/* Returns a run whose changes stay in machine->tentative, and whose answer no client gets. */
struct shard_run shard_tentative_begin(const struct shard_run *run);
void shard_tentative_end(struct shard_machine *machine);
/* Makes those changes at once. TORC_OK, TORC_DAMAGED. */
enum torc_status shard_tentative_keep(struct shard_run *run) TORC_MUST_CHECK;
/* Returns the prepared row with those changes, and with the locks of `request`. The row is valid until the
 * next one is made or finished. */
struct base_bytes shard_prepared_make(struct shard_machine *machine, const struct txn_age *age,
                                      uint64_t since, const struct wire_request *request,
                                      struct base_bytes answer);
/* Lists the locks of a prepared row. The list is valid until the next call. */
const struct txn_lock_want *shard_prepared_wants(struct shard_machine *machine,
                                                 const struct shard_prepared *prepared);
/* Deletes a prepared row, and makes its changes if it is committed. *ret_prepared is valid as long as a row
 * of shard_prepared_make. TORC_OK, TORC_DAMAGED. */
enum torc_status shard_prepared_finish(struct shard_run *run, struct base_bytes state_key,
                                       bool commits,
                                       struct shard_prepared *ret_prepared) TORC_MUST_CHECK;

/* ---- txn_load.c ---- */

/* Checks the size and the first byte of a row. TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_txn_version_check(struct base_bytes value, size_t size_min) TORC_MUST_CHECK;
/* Calls `load` for each of the group's own rows with this letter, until it fails. */
enum torc_status
shard_txn_rows_load(struct shard_machine *machine, char letter,
                    enum torc_status (*load)(struct shard_machine *machine, struct base_bytes key,
                                             struct base_bytes value)) TORC_MUST_CHECK;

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

#endif /* TORC_SHARD_MACHINE_TXN_INT_H */
