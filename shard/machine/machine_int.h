/*
 * shard/machine/machine_int -- declarations that the files of the state machine share. To read the
 * code, begin with machine.c (opening, closing) and apply.c (how an entry is applied), then go on
 * with ops.c and walk.c (clients' operations), rows.c, expiry.c and ownership.c. txn.c and move.c
 * apply the leaders' entries about transactions and moving vnodes.
 */
#ifndef TORC_SHARD_MACHINE_MACHINE_INT_H
#define TORC_SHARD_MACHINE_MACHINE_INT_H

#include "base/assert.h"
#include "base/builder.h"
#include "base/hlc.h"
#include "base/key.h"
#include "ring/token.h"
#include "shard/machine/arrivals.h"
#include "shard/machine/database_table.h"
#include "shard/machine/drafts.h"
#include "shard/machine/keys.h"
#include "shard/machine/machine.h"
#include "shard/machine/merge.h"
#include "shard/machine/records.h"
#include "shard/machine/recover.h"
#include "shard/machine/removal.h"
#include "shard/machine/vnodes.h"
#include "value/cost.h"
#include "value/op.h"

/* Larger stamps count as this one (the year 2248). So a leader with a broken wall clock cannot make
 * the group's clock overflow. */
#define SHARD_CLOCK_STAMP_MAX (UINT64_MAX / 2)

/* A buffer of the machine that has grown larger, in bytes, is freed after the batch was written. */
enum { SHARD_MEMORY_KEPT_MAX = 1024 * 1024 };

/* The vnodes whose writes are reported to the leader, which copies them to another group. */
struct shard_vnodes_watch {
    struct shard_vnode_watcher watcher;
    bool *vnodes;   /* For each of the 2^vnode_bits vnodes: is it watched? NULL: none ever was. */
    uint32_t count; /* Number of watched vnodes. */
};

/* How far the rows of a leaving vnode are deleted: none is left before `token`. The next DELETE
 * starts there, and so does not step over the deleted rows again. All zero: not known. */
struct shard_deletion {
    uint32_t vnode;
    uint64_t token;
    uint8_t page[SHARD_KEY_DATA_SIZE +
                 BASE_KEY_PAGE_SIZE]; /* The same for pages: a key of the state. */
};

/* Number of rows that were deleted in the current period of the group's clock, and in the one
 * before. RocksDB keeps deleted rows for a while, and a walk has to step over them: walks use this
 * number to stop in time. It is not part of the replicated state, so only reads may use it. */
struct shard_deletion_count {
    uint64_t period, current, previous;
};

/* Why an expired key may not be removed yet. */
enum shard_blocker {
    SHARD_BLOCKER_LOCK, /* A transaction has locked the key. */
    SHARD_BLOCKER_MOVE, /* The key's vnode is RECEIVING or SEALED, so this group does not own it. */
    SHARD_BLOCKER_COUNT,
};

/* The rows of the expiry index that one kind of removal takes (removal.h). All rows before `from` are
 * blocked, and the next search does not look at them again. When a blocker goes away, `from` goes back to
 * the earliest row that it may have blocked. Only `from` and `next_ms` of the sweep are replicated. */
struct shard_removal_queue {
    struct base_builder from; /* A key of the index, or its first bytes up to the expiry. */
    uint64_t
        next_ms; /* No row that the leader may remove has an earlier expiry. 0: there is none. */
    /* For each blocker: no row that it blocks has an earlier expiry. 0: it blocks none. */
    uint64_t blocked_ms[SHARD_BLOCKER_COUNT];
    struct shard_removal_search *running; /* A search that waits for the disk, or NULL. */
    uint32_t horizon_step;                /* Searches in a row that have found nothing. */
    bool is_behind;
    /* The change of the stored load since the machine was opened, and the part that removals have
     * taken away. Both wrap around. */
    uint64_t load, removed;
};

/* Invariant: `state`, `settings` and `vnodes` already include the changes of the batch that is being
 * applied. */
struct shard_machine {
    struct shard_machine_config config;
    struct store_kv *kv;
    const struct base_allocator *allocator;

    struct shard_state state;
    struct shard_settings settings;
    struct shard_loss loss;
    /* The states of all vnodes, in pages. A page is NULL until the group has one of its vnodes: among
     * many groups, each has few. */
    struct shard_vnode_state **vnode_pages;
    uint32_t vnodes_owned;
    uint64_t vnodes_version; /* Rises whenever the state of a vnode's move or ownership changes. */
    struct shard_vnodes_watch watch;
    struct shard_changes *changes; /* Borrowed. NULL: nobody wants to know which keys change. */
    struct shard_deletion deletion;
    struct shard_arrivals arrivals;
    struct shard_sums *sums;
    struct shard_deletion_count deletions;
    struct shard_records records;
    struct shard_removal_queue queues[SHARD_REMOVAL_KIND_COUNT];
    uint64_t index_deleted_count;      /* Rows of the expiry index, since the machine was opened. */
    uint64_t sweep_clock;              /* The sweep checks the index rows up to this version. */
    bool unwritten;                    /* Applied changes are not yet written to kv. */
    struct shard_lookahead *lookahead; /* For the next entry, or NULL. */
    bool wants_lookahead;              /* That entry has got none, because the node had too many. */
    struct shard_machine_counters counters;

    struct base_builder key, value; /* Buffers for the row that is being read or written. */
    struct base_builder tokens;     /* uint64_t for each operation of the current request. */
    struct shard_drafts drafts;
    /* The work since the machine was opened, and its count at the last shard_machine_take_work. */
    uint64_t work, work_taken;
    struct store_batch *costs; /* The cost of the current request for each key (work.c). */

    struct shard_database_table databases;
    /* The vnodes_version at which the table was last known to be right. 0: a swap has run since. */
    uint64_t databases_version;
    uint32_t databases_vnode; /* The vnode from which it was read, */
    uint64_t databases_epoch; /* and the epoch of that vnode then. 0: none. */
    uint64_t rows_walked;
    uint32_t swaps_prepared;
    struct base_builder stored_ops; /* For shard_request_stored. */

    struct shard_deleted_keys *deleted_keys; /* NULL: no deletion was remembered yet. */

    struct txn_participant *participant;
    struct shard_stage *stages;
    struct shard_unfinished *unfinished; /* In the order of attempts. */
    size_t unfinished_count, unfinished_capacity;
    /* Buffers for the current PREPARE: the rows that its request would write, ... */
    struct store_batch *tentative;
    struct shard_outcomes *tentative_outcomes; /* ... its answer, ... */
    struct base_builder locks, prepared;       /* ... its locks, and the row that is stored. */
};

/* Returns true if the rules of feature level 7 hold. They change what entries do, so all replicas
 * have to begin with them at the same slot, whatever their maps say: at the first entry that names
 * the level. A later leader with an older map does not undo that. */
static inline bool shard_is_guarded(const struct shard_machine *machine)
{
    return machine->state.level >= WIRE_ENTRY_LEVEL_MIN;
}

/* The same for feature level 14. */
static inline bool shard_is_steady(const struct shard_machine *machine)
{
    return machine->state.level >= SHARD_LEVEL_STEADY;
}

/* An attempt that this group has committed as the coordinator's, and that some participants may not
 * have applied yet. */
struct shard_unfinished {
    struct txn_attempt attempt;
    uint8_t *groups; /* As in struct txn_entry_commit. */
    size_t groups_size;
};

/* The pages of one collection. */
struct shard_pages {
    uint64_t token; /* The token of any key in the vnode of the pages. */
    uint64_t id;
};

/* The pages that an entry has freed so far, and about their size (pages.h). */
struct shard_freed {
    uint64_t count, size;
    uint64_t more_shares; /* The entry may free so many shares beside the first (removal.h). */
};

/* The context in which a request or an internal operation runs. */
struct shard_run {
    struct shard_machine *machine;
    struct store_batch *batch; /* NULL: this is a read, directly from kv. */
    /* Only a read may have one. Its gets then return TORC_IO instead of waiting for the disk. */
    struct store_hold *hold;
    /* Not NULL: this is a PREPARE or a staged part. Changed rows go here, and nothing else changes. */
    struct store_batch *tentative;
    struct shard_outcomes *outcomes;
    /* Decides which records and last times have expired: the clock before the entry's first
     * request. If the entry activates a vnode, at least the clock of its old owner. */
    uint64_t entry_clock;
    uint64_t entry_work, request_work; /* machine->work when the entry and the request began. */
    uint64_t records_bytes_max;        /* The limit that the entry names. 0: none. */
    bool key_is_new;                   /* No row is stored for the key that is being written. */
    bool has_drafts;                   /* The request's large rows may stay in drafts. */
    size_t kept_size;   /* Bytes that it has put into drafts only to read them again. */
    uint64_t clock;     /* The current operation's tick. If it writes, the row's version. */
    uint64_t stamp;     /* For reads: the clock that an entry would get now. Otherwise 0. */
    size_t values_left; /* Bytes of values that the answer may still take. */
    bool is_bounded;    /* WIRE_REQUEST_BOUNDED. */
    bool read_overdue;  /* It has read a key that only a lock keeps from expiring. */
    bool has_written_pages;
    bool is_cut_short; /* A limit of the request has kept one of its operations from running. */
    struct shard_pages stored_tree; /* The collection of the last STORE. Id 0: none. */
    struct shard_freed freed;
    size_t answer_at;      /* Where the answer that is being written begins in `outcomes`. */
    uint16_t result_count; /* Number of results in that answer. */
};

/* The functions that wire/ops.def names for operations that are not on a key. */

/* Returns true if the value of a leader's operation decodes and fits this group. */
typedef bool shard_fits_function(const struct shard_machine *machine, const struct wire_op *op);
/* Applies an operation that fits, and adds its result if it is a client's. TORC_OK, TORC_DAMAGED. */
typedef enum torc_status shard_run_function(struct shard_run *run, const struct wire_op *op);

/* ---- outcomes.c ---- */

/* Write an answer: begin, then its results, then end. Or drop it, which leaves no trace of it. */
void shard_answer_begin(struct shard_run *run, enum wire_answer_status status, uint64_t number,
                        uint64_t clock, uint64_t detail);
void shard_answer_result(struct shard_run *run, const struct wire_result *result);
/* Adds the outcome. Returns the answer's bytes, borrowed until the next change of the outcomes. */
struct base_bytes shard_answer_end(struct shard_run *run, struct wire_client_id client,
                                   uint64_t number);
void shard_answer_drop(struct shard_run *run);
/* Adds a complete outcome, and copies its answer. */
void shard_outcomes_add(struct shard_outcomes *outcomes, const struct shard_outcome *outcome);

/* ---- run.c ---- */

/* Gets a key from the batch, or from kv if the batch does not change it. TORC_OK, TORC_NOT_FOUND;
 * TORC_IO if the run has a hold. Release the value only if it has a handle: a value from the batch has none. */
enum torc_status shard_run_get(struct shard_run *run, struct base_bytes key,
                               struct store_value *ret_value) TORC_MUST_CHECK;
/* Every write of an apply must go through these three, because they update the running hash. If the
 * first two replace or delete the head of a split value, they delete its pieces. */
void shard_run_put(struct shard_run *run, struct base_bytes key, struct base_bytes value);
void shard_run_delete(struct shard_run *run, struct base_bytes key);
/* Writes a piece, or the head of pieces that stay. `is_new`: no row has the key. Returns the change of
 * the rows' hash (sums.h). */
uint64_t shard_run_put_split(struct shard_run *run, struct base_bytes key, struct base_bytes value,
                             bool is_new);

/* ---- needs.c ---- */

/* The rows that a request or an entry will read, while they are being named. */
struct shard_needs {
    struct shard_machine *machine;
    const struct store_batch *batch; /* Applied changes that kv does not have yet. May be NULL. */
    struct store_hold *hold;         /* Gets the rows that are not in memory. */
    uint64_t clock;                  /* About the clock at which the operations will run. */
    /* Bytes of the pieces and pages that were named: those in memory, and the missing ones. */
    uint64_t found_size, missing_size;
    uint64_t earlier_size; /* The part of their sum that is of earlier requests. */
    uint64_t reply_size; /* Bytes that the request's commands on collections will reply at least. */
    uint64_t deletion_count; /* Deletions that were named. */
    struct shard_freed freed;
    bool is_missing; /* A row is not in memory. */
};

void shard_needs_row(struct shard_needs *needs, struct base_bytes state_key);

/* The same, and returns true if the row is in memory and exists. Release it if it has a handle. */
bool shard_needs_find(struct shard_needs *needs, struct base_bytes key,
                      struct store_value *ret_row);
/* Returns false if no further pieces and pages should be named in this round. */
bool shard_needs_have_room(const struct shard_needs *needs);
/* For a client's request, as shard_request_stored returns it. */
void shard_needs_request(struct shard_needs *needs, const struct wire_request *stored);
/* For one of the leader's own operations. */
void shard_needs_internal(struct shard_needs *needs, const struct wire_op *op);

/* For a key that the entry will delete. */
void shard_needs_deletion(struct shard_needs *needs, struct base_bytes key);

/* ---- iterations.c ---- */

/* Returns a merge for an iteration of a running operation. The caller adds its end. */
struct shard_merge shard_run_merge(const struct shard_run *run);
/* The same for the trial of that iteration, before the entry is applied. If the merge returns TORC_IO,
 * the caller sets `is_missing`. False: there is no trial now. */
bool shard_needs_merge(struct shard_needs *needs, struct shard_merge *ret_merge);

/* These run the trials, and name the other rows that the operations will read. */
void shard_walk_name(struct shard_needs *needs, const struct wire_op *op);
void shard_move_deletion_name(struct shard_needs *needs, uint32_t vnode);
void shard_first_count_name(struct shard_needs *needs);

/* ---- rows.c ---- */

/* A key's row, as an operation sees it. */
struct shard_row {
    bool stored; /* A row is stored. It may have expired. */
    bool live;   /* A row is stored and has not expired: the key exists. */
    /* Version of the key. If the key does not exist: the newest deletion or expiry in its vnode. */
    uint64_t version;
    uint64_t stored_version, expiry_ms; /* As stored, even if the row has expired. */
    /* Empty if the key does not exist. Borrowed until the row is released or the batch changes. */
    struct base_bytes value;
    /* The stored head if the value is split, even if it has expired. Otherwise all zero. Of such a
     * value `value` has only the size, until shard_row_load gives it bytes from value_at on. */
    struct shard_data split;
    size_t value_at;
    /* The stored head if the key is a collection, even if it has expired. Borrowed as `value` is. */
    struct base_bytes head;
    struct store_value held;
    enum shard_draft_state
        draft; /* The state of the row's draft. HEAD: `value` may have only a size. */
};
/* While a client's request runs, a large row may come from a draft, or stay in one.
 * TORC_DAMAGED. TORC_STALE, TORC_IO: see shard_machine_read. */
enum torc_status shard_row_read(struct shard_run *run, uint64_t token, struct base_bytes key,
                                struct shard_row *ret_row) TORC_MUST_CHECK;
/* The same, but reads the row again only if its draft lacks what `use` needs. */
enum torc_status shard_row_read_for(struct shard_run *run, uint64_t token, struct base_bytes key,
                                    enum value_use use, struct shard_row *ret_row) TORC_MUST_CHECK;
/* If the value is split, gets the pieces that the operation needs. TORC_DAMAGED, TORC_IO: the row
 * is released. */
enum torc_status shard_row_load(struct shard_run *run, uint64_t token, const struct wire_op *op,
                                struct shard_row *row) TORC_MUST_CHECK;
void shard_row_release(struct shard_row *row);
/* Number of rows that were deleted in the last one to two minutes of the group's clock. */
uint64_t shard_rows_deleted_lately(const struct shard_machine *machine);
/* In a tentative batch, a row with this expiry means that the key is deleted. Its version is that
 * of the deletion. */
#define SHARD_ROW_DELETED_MS ((uint64_t)INT64_MAX + 1)
/* Returns room for a new value of `size` bytes. Fill it, then call shard_row_put. */
uint8_t *shard_row_value(struct shard_run *run, size_t size);
/* Writes a row with the value from shard_row_value. `old` is the row that it replaces. NULL: that
 * row was not read (a blind write), so its row in the expiry index stays behind. */
void shard_row_put(struct shard_run *run, uint64_t token, struct base_bytes key,
                   const struct shard_row *old, uint64_t expiry_ms, size_t value_size);
/* The same for the head of a collection. */
void shard_row_put_head(struct shard_run *run, uint64_t token, struct base_bytes key,
                        const struct shard_row *old, uint64_t expiry_ms, size_t head_size);

/* Writes the row whose value an operation has patched. A large one is only changed in its draft. */
void shard_row_patch(struct shard_run *run, uint64_t token, struct base_bytes key,
                     const struct shard_row *old, const struct value_change *value);
/* Writes the changed drafts, and drops all. Only clients' operations on keys see drafts, so this must
 * come before anything else reads or writes rows. */
void shard_rows_settle(struct shard_run *run);
/* Deletes a row at the operation's tick. `old` as above. */
void shard_row_delete(struct shard_run *run, uint64_t token, struct base_bytes key,
                      const struct shard_row *old);
/* Deletes an expired row. The deletion counts as of old->expiry_ms. */
void shard_row_expire(struct shard_run *run, uint64_t token, struct base_bytes key,
                      const struct shard_row *old);
/* Removes a row of a vnode that this group does not own. This is no deletion by a client, so the
 * vnode's deletion clock stays. */
void shard_row_drop(struct shard_run *run, uint64_t token, struct base_bytes key,
                    const struct shard_row *old);

/* ---- changes.c. Only shard_changes_row needs machine->changes; without it the others do nothing. ---- */

/* Says which request the next changes are of. */
void shard_changes_origin(const struct shard_machine *machine, const struct wire_request *request);
/* A row is written or deleted. `old` may be NULL. */
void shard_changes_row(const struct shard_machine *machine, uint64_t token, struct base_bytes key,
                       const struct shard_row *old, bool is_deleted);
/* The request has locked the keys of machine->tentative. */
void shard_changes_prepared(const struct shard_machine *machine,
                            const struct wire_request *request);
/* The writing of such keys begins or ends. */
void shard_changes_commit(const struct shard_machine *machine, bool begins);
/* The group has given a vnode away. */
void shard_changes_vnode(const struct shard_machine *machine, uint32_t vnode);
void shard_changes_all(const struct shard_machine *machine);

/* ---- work.c ---- */

/* Returns true if the entry has done so much that only what is cheap or must be done may follow.
 * Never below feature level 7. */
bool shard_entry_is_full(const struct shard_run *run);

/* Returns true if a limit that stops one operation of this run must refuse the whole request. */
static inline bool shard_runs_whole(const struct shard_run *run)
{
    return run->tentative != NULL && run->machine->state.level >= SHARD_LEVEL_STEADY;
}

enum shard_verdict {
    SHARD_VERDICT_RUNS = 1,
    SHARD_VERDICT_TRIED,     /* Only its run can tell whether the request passes a limit. */
    SHARD_VERDICT_DEFERRED,  /* The entry is full. */
    SHARD_VERDICT_BUSY,      /* The request records have no room for the answer. */
    SHARD_VERDICT_TOO_LARGE, /* The request passes a limit in any entry. */
};
/* Decides whether a request of an entry may run, and changes no row. `tokens` has one for each
 * operation. TORC_OK, TORC_DAMAGED. */
enum torc_status shard_request_judge(struct shard_run *run, const struct wire_request *request,
                                     const uint64_t *tokens, bool is_recorded,
                                     enum shard_verdict *ret_verdict) TORC_MUST_CHECK;

/* ---- apply.c ---- */

enum shard_request_fate {
    SHARD_REQUEST_RAN = 1, /* Also if one of its CHECKs failed, or if it costs too much. */
    SHARD_REQUEST_REFUSED, /* The answer says why, or comes from the record of a first execution. */
    SHARD_REQUEST_BLOCKED, /* A transaction has locked a key: there is no answer. */
    SHARD_REQUEST_DEFERRED, /* The entry is full: there is no answer. */
};
/* Checks and runs a request, and adds its answer to the outcomes, but no record. `with_record`:
 * this group would have the request's record, so it also looks for one, and checks the last time.
 * A request that a full entry defers counts as BLOCKED. TORC_OK, TORC_DAMAGED. */
enum torc_status shard_request_evaluate(struct shard_run *run, const struct wire_request *request,
                                        bool with_record, enum shard_request_fate *ret_fate,
                                        struct base_bytes *ret_answer) TORC_MUST_CHECK;

/* Answers that another group owns the vnode. */
struct base_bytes shard_answer_moved(struct shard_run *run, struct wire_client_id client,
                                     uint64_t number, uint32_t vnode);

/* ---- txn.c ---- */

shard_fits_function shard_txn_prepare_fits, shard_txn_end_fits, shard_txn_commit_fits,
    shard_txn_refuse_fits, shard_txn_attempt_fits;
/* TORC_DAMAGED: also if the operation contradicts the state, for example commits an attempt that is
 * not prepared. */
shard_run_function shard_txn_prepare_run, shard_txn_end_run, shard_txn_commit_run,
    shard_txn_refuse_run, shard_txn_forget_run;
/* TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_txn_open(struct shard_machine *machine) TORC_MUST_CHECK;
void shard_txn_close(struct shard_machine *machine);

/* Returns true if a transaction has locked a key of the vnode. The cost is linear in the number of
 * locks. */
bool shard_txn_locks_vnode(const struct shard_machine *machine, uint32_t vnode);
/* Returns true if the bytes are exactly one answer, as request records store it. */
bool shard_answer_fits(struct base_bytes bytes);

/* ---- watched.c ---- */

/* Evaluates a CHECK on the row of its key. TORC_OK: it holds. TORC_CONDITION: it does not.
 * TORC_DAMAGED, TORC_STALE, TORC_IO. */
enum torc_status shard_check_run(struct shard_run *run, const struct wire_op *op, uint64_t token,
                                 const struct shard_row *row) TORC_MUST_CHECK;

/* ---- deleted_keys.c ---- */

/* Remembers that a key was deleted, or expired, at `clock`. Call it before shard_vnode_deleted. */
void shard_deleted_keys_add(struct shard_run *run, struct base_bytes key, uint64_t clock);
/* A vnode has come from another group: any of its keys may have been deleted up to its deletion
 * clock. */
void shard_deleted_keys_add_vnode(struct shard_run *run, uint32_t vnode);
/* Names the pages of the list that one more deletion of the entry will write or drop. */
void shard_deleted_keys_name(struct shard_needs *needs);
/* Returns a clock after which the key was certainly not deleted. */
uint64_t shard_deleted_keys_last(const struct shard_machine *machine, uint32_t vnode,
                                 struct base_bytes key);
/* TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_deleted_keys_open(struct shard_machine *machine) TORC_MUST_CHECK;
void shard_deleted_keys_close(struct shard_machine *machine);

/* ---- decision.c ---- */

/* Makes a COMMIT of a DECIDE. Its answer is then valid until the next PREPARE. TORC_CONDITION: the
 * entry must do nothing. TORC_DAMAGED. */
enum torc_status shard_decision_complete(struct shard_run *run,
                                         struct txn_entry_commit *entry) TORC_MUST_CHECK;

/* ---- databases.c ---- */

/* Reads the table of databases again if it may have changed. TORC_OK, TORC_DAMAGED. */
enum torc_status shard_databases_update(struct shard_run *run) TORC_MUST_CHECK;
shard_run_function shard_swap_run;

/* Whether a request may read and write the row with the operations for keys. */
static inline bool shard_key_takes_operations(struct base_bytes key)
{
    enum base_key_kind kind = base_key_read(key).kind;
    return kind == BASE_KEY_NAMED || kind == BASE_KEY_CODE;
}

/* ---- move.c ---- */

/* The number of request records in the value of a MOVE, which must fit (shard_move_fits). */
uint32_t shard_move_records(struct base_bytes value);
shard_run_function shard_move_run;
/* Deletes the keys that the seal of the vnode has left open. */
void shard_move_open_delete(struct shard_run *run, uint32_t vnode);

/* ---- recover.c ---- */

/* TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_loss_open(struct shard_machine *machine) TORC_MUST_CHECK;
void shard_loss_close(struct shard_machine *machine);
shard_fits_function shard_recover_fits;
shard_run_function shard_recover_run;

/* ---- first_count.c ---- */

/* Applies COUNT_ROWS or ROWS_COUNTED. */
shard_run_function shard_first_count_run;
/* Counts the few rows of a group that is about to apply GENESIS. */
void shard_first_count_at_birth(struct shard_run *run);

/* ---- vnodes.c ---- */

/* Reports a written or deleted row if its vnode is watched. Call it only while a vnode is. */
void shard_vnode_written(const struct shard_machine *machine, uint64_t token,
                         struct base_bytes key);
void shard_vnodes_close(struct shard_machine *machine);

/* ---- ops.c and walk.c ---- */

/* Returns true if the row meets the operation's condition. Not for the conditions of EXPIRE. */
bool shard_op_holds(const struct wire_op *op, const struct shard_row *row);
/* For an operation of any kind. Only the leader's own have values that wire_request_read does not
 * check. */
shard_fits_function shard_op_fits;
/* Runs one operation, and adds its result if it is a client's. `token` is that of its key, if it is
 * on one. TORC_OK, TORC_DAMAGED, TORC_STALE, TORC_IO. */
enum torc_status shard_op_run(struct shard_run *run, const struct wire_op *op,
                              uint64_t token) TORC_MUST_CHECK;
/* The operations ON_PAGES (collections.c). Statuses as above. */
enum torc_status shard_collection_run(struct shard_run *run, const struct wire_op *op,
                                      uint64_t token) TORC_MUST_CHECK;

/* Names the pages that such an operation will read, if its key has this row. */
void shard_collection_name(struct shard_needs *needs, const struct wire_op *op, uint64_t token,
                           const struct shard_data *row);

/* SCAN, COUNT and CLEAR. */
shard_run_function shard_walk_run;

/* ---- expiry.c ---- */

static inline bool shard_expired(uint64_t expiry_ms, uint64_t clock)
{
    return expiry_ms != 0 && expiry_ms <= base_hlc_to_ms(clock);
}

/* Returns the time that decides whether the key has expired. While the key is locked, that is the
 * time of its lock: the key must not disappear before the transaction that has read it ends
 * (docs/understand/time.md, "Expiry"). */
uint64_t shard_expiry_clock(const struct shard_run *run, struct base_bytes key, uint64_t clock);
/* Returns the clock before the first operation of a request. From level 7 on, all operations then
 * have their ticks in one millisecond, so no key expires between two of them. */
uint64_t shard_request_clock(const struct shard_run *run, uint16_t op_count);

void shard_index_put(struct shard_run *run, uint64_t expiry_ms, uint64_t token,
                     struct base_bytes key);
void shard_index_delete(struct shard_run *run, uint64_t expiry_ms, uint64_t token,
                        struct base_bytes key);
/* Returns true if a row that is due must not be removed now. */
bool shard_removal_is_blocked(const struct shard_machine *machine, uint64_t token,
                              struct base_bytes key, enum shard_blocker *ret_blocker);

/* A row of the index, and an item in the value of REMOVE_EXPIRED. */
struct shard_index_row {
    uint64_t version, expiry_ms;
    struct base_bytes key;
};
enum { SHARD_REMOVAL_HEAD_SIZE = 18 }; /* An item without its key. */
void shard_removal_item_write(uint8_t *at, const struct shard_index_row *row);
/* Reads the item at *cursor. Returns false at the end, and if the rest is not a whole item. */
bool shard_removal_item_next(struct base_bytes value, size_t *cursor,
                             struct shard_index_row *ret_item);

/* REMOVE_EXPIRED. */
shard_fits_function shard_removal_fits;
shard_run_function shard_removal_run;

/* ---- removal.c ---- */

void shard_removal_init(struct shard_machine *machine);
/* Finds the first row of each kind. TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_removal_open(struct shard_machine *machine) TORC_MUST_CHECK;
void shard_removal_close(struct shard_machine *machine);
/* The index has got this row. */
void shard_removal_note(struct shard_machine *machine, uint64_t expiry_ms, uint64_t token,
                        struct base_bytes key);
/* The next search of a kind begins at this row, or after it. */
void shard_removal_seek_row(struct shard_machine *machine, enum shard_removal_kind kind,
                            const struct shard_index_row *row, bool is_after);
/* A lock was released, or a vnode has changed its state: the next searches look again at the rows
 * that this may have blocked. */
void shard_index_unblock(struct shard_machine *machine, enum shard_blocker blocker);
/* False: no key has an expiry, and there is no garbage. */
bool shard_index_may_have_rows(const struct shard_machine *machine);

/* ---- sweep.c ---- */

enum { SHARD_SWEEP_STEP = 1, SHARD_SWEEP_END = 2 }; /* `b` of a REMOVE_EXPIRED. */
/* TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_sweep_open(struct shard_machine *machine) TORC_MUST_CHECK;
/* Call it when the level of a group that has begun rises to 14. */
void shard_sweep_begin(struct shard_run *run);
/* Names the row that the beginning and each step write. */
void shard_sweep_name(struct shard_needs *needs);
shard_run_function shard_sweep_run;

/* ---- ownership.c ---- */

bool shard_vnode_owned(const struct shard_machine *machine, uint32_t vnode);
/* Finds the first owned vnode, starting with `vnode`. Returns false if there is none. */
bool shard_vnode_next_owned(const struct shard_machine *machine, uint32_t vnode,
                            uint32_t *ret_vnode);
/* Returns true if the vnode is RECEIVING or SEALED. Its rows must then stay exactly as they came
 * from the owner or will go to it, so expired ones are not removed. */
bool shard_vnode_is_in_transit(const struct shard_machine *machine, uint32_t vnode);
/* The first token of a vnode. 0 for the number after the last vnode, where the ring ends. */
uint64_t shard_vnode_first_token(const struct shard_machine *machine, uint32_t vnode);
/* The keys in kv of the vnode's rows, from `token` on. */
struct shard_vnode_range {
    uint8_t first[SHARD_KEY_DATA_SIZE], end[SHARD_KEY_DATA_SIZE];
    size_t end_size;
};
void shard_vnode_range(const struct shard_machine *machine, uint32_t vnode, uint64_t token,
                       struct shard_vnode_range *ret_range);
/* The same for the pages of its collections. */
void shard_vnode_page_range(const struct shard_machine *machine, uint32_t vnode,
                            struct shard_vnode_range *ret_range);

/* Notes that a key of the vnode was deleted, or expired, at `clock`. */
void shard_vnode_deleted(struct shard_run *run, uint32_t vnode, uint64_t clock);
/* Stores a vnode after an entry has changed it. `before` is its previous state. */
void shard_vnode_changed(struct shard_run *run, uint32_t vnode, enum move_state before);
/* TORC_OK, TORC_DAMAGED, TORC_NEWER. */
void shard_vnode_pages_init(struct shard_machine *machine);
void shard_vnode_pages_fini(struct shard_machine *machine);
/* Valid until the next entry is applied. */
const struct shard_vnode_state *shard_vnode_state(const struct shard_machine *machine,
                                                  uint32_t vnode);
struct shard_vnode_state *shard_vnode_to_change(struct shard_machine *machine, uint32_t vnode);
enum torc_status shard_vnodes_open(struct shard_machine *machine) TORC_MUST_CHECK;
shard_fits_function shard_genesis_fits;
shard_run_function shard_genesis_run, shard_close_run;

/* ---- settings.c ---- */

/* TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_settings_open(struct shard_machine *machine) TORC_MUST_CHECK;
shard_fits_function shard_settings_fit;
shard_run_function shard_settings_run;

/* ---- machine.c ---- */

/* Writes slot, barrier, clock and hash. Every apply ends with it. */
void shard_state_put(struct shard_run *run);
/* Writes an internal request with one operation. The operation's value may already be in its place
 * behind the two headers. Returns the request's size. */
size_t shard_internal_write(const struct wire_op *op, uint8_t *at, size_t capacity);

#endif /* TORC_SHARD_MACHINE_MACHINE_INT_H */
