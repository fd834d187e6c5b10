/*
 * shard/machine/state/state_int -- the machine's state, the context in which an operation runs, and the
 * functions that read and write the state's rows. Only the layers of the state machine include it.
 */
#ifndef TORC_SHARD_MACHINE_STATE_STATE_INT_H
#define TORC_SHARD_MACHINE_STATE_STATE_INT_H

#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "ring/token.h"
#include "shard/machine/format/database_table.h"
#include "shard/machine/format/journal.h"
#include "shard/machine/format/keys.h"
#include "shard/machine/format/prepared.h"
#include "shard/machine/memory/arrivals.h"
#include "shard/machine/memory/drafts.h"
#include "shard/machine/memory/merge.h"
#include "shard/machine/memory/records.h"
#include "shard/machine/state/state.h"

/* Larger stamps count as this one (the year 2248). So a leader with a broken wall clock cannot make
 * the group's clock overflow. */
#define SHARD_CLOCK_STAMP_MAX (UINT64_MAX / 2)

/* A buffer of the machine that has grown larger, in bytes, is freed after the batch was written. */
enum { SHARD_MEMORY_KEPT_MAX = 1024 * 1024 };

struct shard_vnode_traffic { /* Weighted counts (traffic.h). */
    uint64_t reads, writes, read_bytes, written_bytes;
    uint64_t since; /* The weighted time at which they began. */
};

enum {
    SHARD_ITEM_BYTES_BITS = 48
}; /* An item of bytes.h has a vnode or a database above these bits. */
#define SHARD_ITEM_BYTES_MASK ((UINT64_C(1) << SHARD_ITEM_BYTES_BITS) - 1)

struct shard_vnode_usage { /* It is not part of the replicated state. */
    uint64_t bytes;        /* See bytes.h. It wraps around during a recount. */
    uint64_t *parts;       /* The items of its databases (bytes.h), in no order. */
    size_t part_count;
    struct shard_vnode_traffic traffic;
};

struct shard_vnode_counts {   /* See counts.h. */
    struct shard_count *list; /* In the order of their kinds. */
    uint16_t count, mark_count;
    bool lacks_keys; /* This replica does not know how many rows the marks have flushed. */
};

struct shard_purge_position {
    uint32_t vnode;
    uint64_t token;
    /* Flushed rows may lie before `token`, because they were locked or were flushed later. */
    bool keeps_marks;
};

struct shard_counts {
    struct shard_counts_head {
        bool is_filled;
        uint64_t fill_token;
        struct shard_purge_position purge;
    } head;
    uint32_t mark_count;   /* In all vnodes, owned or not. */
    bool is_purge_blocked; /* See shard_purge_is_blocked. It is not part of the replicated state. */
};

enum { SHARD_PAGE_VNODES = 16 };

struct shard_vnode_page {
    struct shard_vnode_state states[SHARD_PAGE_VNODES];
    struct shard_vnode_usage usages[SHARD_PAGE_VNODES];
    struct shard_vnode_counts counts[SHARD_PAGE_VNODES];
    /* Each vnode has arrived with all records whose last times are after this clock. A restart forgets all
     * expired records anyway, so this is not stored. */
    uint64_t arrivals[SHARD_PAGE_VNODES];
};

struct shard_traffic { /* All zero while the replica does not lead. */
    uint64_t weight;   /* An operation, a byte and a millisecond count as so much now. */
    uint64_t now_ms;
    uint64_t period_ms; /* When the weight last rose. */
    uint64_t earlier;   /* The weighted time until then. */
};

enum { SHARD_BYTES_SEGMENT_SIZE = 8 + 32 * 8 };

struct shard_bytes {
    enum { SHARD_BYTES_UNKNOWN = 0, SHARD_BYTES_KNOWN, SHARD_BYTES_UNREADABLE } stage;
    struct shard_recount *recount; /* NULL: none is under way. */
    bool has_journal;              /* The stored journal, with `segment`, has all numbers. */
    bool is_changed;               /* The batch lacks `segment` as it is now. */
    bool lacks_parts;              /* The numbers come from a journal without parts. */
    /* The journal lacks these numbers of one vnode. A command on a collection changes them several times. */
    struct shard_bytes_news {
        uint32_t vnode;
        bool has_total, has_rest;
        uint8_t database; /* 0: none. */
    } news;
    uint32_t segment_number, segments_max, item_count;
    uint8_t segment[SHARD_BYTES_SEGMENT_SIZE]; /* The last one. */
};

struct shard_journal { /* See journal.h. */
    struct shard_journal_span span;
    struct base_builder records; /* The current entry has made these records. */
    uint8_t *head;               /* SHARD_JOURNAL_HEAD_SIZE bytes. NULL: there is no such row. */
    struct shard_sum head_sum;   /* The sum of the stored head, which so need not be read. */
    bool is_trimmed;             /* A TRIM of the entry has changed `span`. */
};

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
    /* The vnode is LEAVING, and a recovery may still make the group its owner. Only the leader's search heeds this. */
    SHARD_BLOCKER_LEAVING,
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
    /* The earliest expiry that was added or unblocked since that search began. 0: none. */
    uint64_t unseen_ms;
    uint32_t horizon_step; /* Searches in a row that have found nothing. */
    bool is_behind;
    /* The change of the stored load since the machine was opened, and the part that removals have
     * taken away. Both wrap around. */
    uint64_t load, removed;
};

/* A copy of a row about a round. */
struct shard_round_row {
    struct txn_attempt attempt;
    struct base_builder bytes;
    bool has_begun; /* It is a part, and some of its operations have run. */
};

/* Rounds (docs/understand/transactions.md#rounds). There are only a few for each router, so the arrays are searched linearly. */
struct shard_rounds {
    struct shard_round_row *parts;  /* In no order. */
    struct shard_round_row *places; /* In the order of the places. */
    size_t part_count, part_capacity, place_count, place_capacity;
};

/* Invariant: `state`, `settings` and `vnodes` already include the changes of the batch that is being
 * applied. */
struct shard_owed { /* See owed.h. */
    struct base_builder commits;
    size_t sealed_size; /* The sealed part comes first. */
    uint64_t first;     /* The number in the key of the first row. */
};

struct shard_machine {
    struct shard_machine_config config;
    struct store_kv *kv;
    const struct base_allocator *allocator;

    struct shard_state state;
    struct shard_settings settings;
    struct shard_loss loss;
    uint64_t
        unversioned_at; /* See shard_note_unversioned. It is not part of the replicated state. */
    /* The states of all vnodes, in pages. A page is NULL until the group has one of its vnodes: among
     * many groups, each has few. */
    struct shard_vnode_page **vnode_pages;
    uint32_t vnodes_owned;
    uint64_t vnodes_version; /* Rises whenever the state of a vnode's move or ownership changes. */
    struct shard_vnodes_watch watch;
    struct shard_changes *changes; /* Borrowed. NULL: nobody wants to know which keys change. */
    struct base_builder *expiries; /* The same for the expiries alone. */
    struct shard_deletion deletion;
    struct shard_arrivals arrivals;
    struct shard_sums *sums;
    struct shard_counts counts;
    struct shard_bytes bytes;
    struct shard_traffic traffic;
    struct shard_deletion_count deletions;
    struct shard_records records;
    struct shard_owed owed;
    struct shard_removal_queue queues[SHARD_REMOVAL_KIND_COUNT];
    uint64_t index_deleted_count;      /* Rows of the expiry index, since the machine was opened. */
    uint64_t sweep_clock;              /* The sweep checks the index rows up to this version. */
    bool unwritten;                    /* Applied changes are not yet written to kv. */
    struct shard_lookahead *lookahead; /* For the next entry, or NULL. */
    bool wants_lookahead;              /* That entry has got none, because the node had too many. */
    struct shard_machine_counters counters;
    /* Rises when a read that has waited for the disk finds a split value, and falls when it finds another.
     * It is not part of the replicated state, and only chooses rows to fetch (split_rows.h). */
    uint8_t cold_split_score;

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
    /* Since the machine was opened, so replicas differ. Only for INFO. */
    uint64_t keys_expired, fields_expired;
    struct shard_scope swap_scope;  /* While one is prepared. */
    uint32_t swaps_prepared;        /* Flushes count too. */
    uint64_t swaps_committed;       /* The same, since the machine was opened. */
    struct base_builder stored_ops; /* For shard_request_stored. */

    struct shard_deleted_keys *deleted_keys; /* NULL: no deletion was remembered yet. */

    struct txn_participant *participant;
    struct shard_stage *stages;
    struct shard_unfinished *unfinished; /* In the order of attempts. */
    size_t unfinished_count, unfinished_capacity;
    struct shard_rounds rounds;
    /* Buffers for the current PREPARE: the rows that its request would write, ... */
    struct store_batch *tentative;
    struct shard_outcomes *tentative_outcomes; /* ... its answer, ... */
    struct base_builder locks, prepared;       /* ... its locks, and the row that is stored. */

    struct shard_journal journal;
    struct shard_names *names; /* NULL: the group has no index of names, and no row of one. */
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
    return machine->state.level >= CLUSTER_LEVEL_STEADY;
}

/* Call it whenever reads may see something else although the key has no version above the earlier clock. Routers then
 * stop relying on the settled clocks that they have heard so far. Such a change must follow a tick, or two of them
 * could not be told apart. A machine that opens has not seen the earlier changes, and so counts as one. */
static inline void shard_note_unversioned(struct shard_machine *machine)
{
    machine->unversioned_at = machine->state.clock;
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
    bool read_overdue;  /* It has read a key or a field that only a lock keeps from expiring. */
    bool has_written_pages;
    bool is_cut_short; /* A limit of the request has kept one of its operations from running. */
    bool must_finish;  /* It runs a part of a round, which nothing may refuse any more. */
    struct shard_pages stored_tree; /* The collection of the last STORE. Id 0: none. */
    struct shard_freed freed;
    size_t answer_at;      /* Where the answer that is being written begins in `outcomes`. */
    uint16_t result_count; /* Number of results in that answer. */
};

/* The functions that lib/wire/ops.def names for operations that are not on a key. */

/* Returns true if the value of a leader's operation decodes and fits this group. */
typedef bool shard_fits_function(const struct shard_machine *machine, const struct wire_op *op);
/* Applies an operation that fits, and adds its result if it is a client's. TORC_OK, TORC_DAMAGED. */
typedef enum torc_status shard_run_function(struct shard_run *run, const struct wire_op *op);

/* Whether a request may read and write the row with the operations for keys. */
static inline bool shard_key_takes_operations(struct base_bytes key)
{
    enum base_key_kind kind = base_key_read(key).kind;
    return kind == BASE_KEY_NAMED || kind == BASE_KEY_CODE;
}

/* ---- run.c ---- */

/* Gets a key from the batch, or from kv if the batch does not change it. TORC_OK, TORC_NOT_FOUND;
 * TORC_IO if the run has a hold. Release the value only if it has a handle: a value from the batch has none. */
enum torc_status shard_run_get(struct shard_run *run, struct base_bytes key,
                               struct store_value *ret_value) TORC_MUST_CHECK;
/* Every write of an apply must go through these functions, because they update the running hash. If the
 * first two replace or delete the head of a split value, they delete its pieces. */
void shard_run_put(struct shard_run *run, struct base_bytes key, struct base_bytes value);
void shard_run_delete(struct shard_run *run, struct base_bytes key);
/* Writes one of the group's own rows without a read. The key must have no row: see store_batch_put_new. */
void shard_run_put_new(struct shard_run *run, struct base_bytes key, struct base_bytes value);
/* Writes a piece, or the head of pieces that stay. `is_new`: it is a piece that has no row yet. Returns the change of
 * the rows' hash (sums.h). */
uint64_t shard_run_put_split(struct shard_run *run, struct base_bytes key, struct base_bytes value,
                             bool is_new);
/* Writes one of the group's own rows without reading it. *sum is the sum of the stored row, or zero, and becomes that
 * of the new one. */
void shard_run_replace(struct shard_run *run, struct base_bytes key, struct base_bytes value,
                       struct shard_sum *sum);
/* Changes one of the group's own rows from `old` to `value`, without reading it. No bytes stand for no row. */
void shard_run_change(struct shard_run *run, struct base_bytes key, struct base_bytes old,
                      struct base_bytes value);
/* Writes a row of an index of names that does not exist, or deletes one that does. */
void shard_run_name(struct shard_run *run, struct base_bytes key, bool exists);
/* Writes slot, barrier, clock and hash. Every apply ends with it. */
void shard_state_put(struct shard_run *run);

/* ---- outcomes.c ---- */

/* Write an answer: begin, then its results, then end. Or drop it, which leaves no trace of it. */
void shard_answer_begin(struct shard_run *run, enum wire_answer_status status, uint64_t number,
                        uint64_t clock, uint64_t detail);
void shard_answer_result(struct shard_run *run, const struct wire_result *result);
/* Returns the last result of that answer, borrowed until the next one is added. It takes a step for each result. */
struct wire_result shard_answer_latest(const struct shard_run *run);
/* Adds the outcome. Returns the answer's bytes, borrowed until the next change of the outcomes. */
struct base_bytes shard_answer_end(struct shard_run *run, struct wire_client_id client,
                                   uint64_t number);
void shard_answer_drop(struct shard_run *run);
/* Adds a complete outcome, and copies its answer. */
size_t shard_outcomes_count(const struct shard_outcomes *outcomes);
void shard_outcomes_add(struct shard_outcomes *outcomes, const struct shard_outcome *outcome);

/* These three add a whole answer, and return its bytes. This one has no results. */
struct base_bytes shard_answer_refusal(struct shard_run *run, struct wire_client_id client,
                                       uint64_t number, enum wire_answer_status status,
                                       uint64_t detail);
/* Answers that another group owns the vnode. */
struct base_bytes shard_answer_moved(struct shard_run *run, struct wire_client_id client,
                                     uint64_t number, uint32_t vnode);
/* Answers a retry with the recorded answer. */
struct base_bytes shard_answer_again(struct shard_run *run, const struct wire_request *request,
                                     struct base_bytes answer);

/* Returns true if the bytes are exactly one answer, as request records store it. */
bool shard_answer_fits(struct base_bytes bytes);

/* ---- ownership.c ---- */

static inline uint32_t shard_vnode_count(const struct shard_machine *machine)
{
    return UINT32_C(1) << machine->config.vnode_bits;
}

/* Valid until the next entry is applied. */
static inline const struct shard_vnode_state *shard_vnode_state(const struct shard_machine *machine,
                                                                uint32_t vnode)
{
    static const struct shard_vnode_state never_here;
    const struct shard_vnode_page *page = machine->vnode_pages[vnode / SHARD_PAGE_VNODES];
    return page == NULL ? &never_here : &page->states[vnode % SHARD_PAGE_VNODES];
}

static inline uint64_t shard_vnode_arrival(const struct shard_machine *machine, uint32_t vnode)
{
    const struct shard_vnode_page *page = machine->vnode_pages[vnode / SHARD_PAGE_VNODES];
    return page == NULL ? 0 : page->arrivals[vnode % SHARD_PAGE_VNODES];
}

static inline bool shard_vnode_owned(const struct shard_machine *machine, uint32_t vnode)
{
    TORC_ASSERT(vnode < shard_vnode_count(machine));
    return shard_vnode_state(machine, vnode)->move.state == MOVE_OWNED;
}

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
/* Writes the row of a vnode. */
void shard_vnode_store(struct shard_run *run, uint32_t vnode);

/* TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_vnodes_open(struct shard_machine *machine) TORC_MUST_CHECK;

/* ---- vnode_pages.c ---- */

void shard_vnode_pages_init(struct shard_machine *machine);
void shard_vnode_pages_fini(struct shard_machine *machine);
struct shard_vnode_state *shard_vnode_to_change(struct shard_machine *machine, uint32_t vnode);
struct shard_vnode_page *shard_vnode_page_to_change(struct shard_machine *machine, uint32_t vnode);
/* Moves *vnode on until it is one that has a page. False: no further vnode has one. */
bool shard_vnode_next_in_memory(const struct shard_machine *machine, uint32_t *vnode);

static inline const struct shard_vnode_usage *shard_vnode_usage(const struct shard_machine *machine,
                                                                uint32_t vnode)
{
    static const struct shard_vnode_usage never_here;
    TORC_ASSERT(vnode < shard_vnode_count(machine));
    const struct shard_vnode_page *page = machine->vnode_pages[vnode / SHARD_PAGE_VNODES];
    return page == NULL ? &never_here : &page->usages[vnode % SHARD_PAGE_VNODES];
}

/* Every operation calls this, so the usual case has no further call. */
static inline struct shard_vnode_usage *shard_vnode_usage_to_change(struct shard_machine *machine,
                                                                    uint32_t vnode)
{
    struct shard_vnode_page *page = machine->vnode_pages[vnode / SHARD_PAGE_VNODES];
    if (page == NULL)
        page = shard_vnode_page_to_change(machine, vnode);
    return &page->usages[vnode % SHARD_PAGE_VNODES];
}

/* ---- bytes.c, recount.c ---- */

/* `state_key` is that of a client's row or of a page. */
static inline uint32_t shard_vnode_of_row(const struct shard_machine *machine,
                                          struct base_bytes state_key)
{
    return ring_vnode(base_get_be64(state_key.data + SHARD_KEY_SPACE_SIZE),
                      machine->config.vnode_bits);
}

/* Adds to the bytes of that row's vnode. `surplus` is as in struct shard_counted_row. Numbers below zero wrap around. */
struct shard_bytes_news shard_bytes_add(struct shard_machine *machine, struct base_bytes key,
                                        uint64_t change, uint64_t surplus);
/* The same for a write, which the journal must have. */
void shard_bytes_change(struct shard_run *run, struct base_bytes key, uint64_t change,
                        uint64_t surplus);
/* Sets the numbers of the vnodes from `first` on to zero, and frees their memory. */
void shard_bytes_clear(struct shard_machine *machine, uint32_t first);
/* Puts the changes into the batch. Every apply calls it after its last write. */
void shard_bytes_store(struct shard_run *run);
/* Notes that the group is about to apply GENESIS, and so has no keys. */
void shard_bytes_at_birth(struct shard_machine *machine);
/* Loads the numbers. Any flaw only leaves them unknown. */
void shard_bytes_open(struct shard_machine *machine);
void shard_recount_close(struct shard_machine *machine);

/* ---- traffic.c ---- */

/* Begins the counts of one vnode anew. */
void shard_traffic_forget(struct shard_machine *machine, uint32_t vnode);

/* Counts an operation on a key of an owned vnode, which has answered with `answer_size` bytes of values. */
static inline void shard_traffic_count(struct shard_machine *machine, const struct wire_op *op,
                                       uint64_t token, size_t answer_size)
{
    uint64_t weight = machine->traffic.weight;
    if (weight == 0 || op->key.size == 0)
        return;
    struct shard_vnode_traffic *counts =
        &shard_vnode_usage_to_change(machine, ring_vnode(token, machine->config.vnode_bits))
             ->traffic;
    counts->read_bytes += answer_size * weight;
    if (!wire_op_writes(op->type)) {
        counts->reads += weight;
        return;
    }
    counts->writes += weight;
    counts->written_bytes += (op->key.size + op->value.size) * weight;
}

/* ---- needed_rows.c ---- */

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

/* The same, and returns true if the row is in memory and exists. Release it then. */
bool shard_needs_find(struct shard_needs *needs, struct base_bytes key,
                      struct store_value *ret_row);
/* Returns false if no further pieces and pages should be named in this round. */
bool shard_needs_have_room(const struct shard_needs *needs);

static inline void shard_needs_release(struct store_value *row)
{
    if (row->handle != NULL)
        store_value_release(row);
}

/* ---- iterations.c ---- */

/* Returns a merge for an iteration of a running operation. The caller adds its end. */
struct shard_merge shard_run_merge(const struct shard_run *run);
/* The same for the trial of that iteration, before the entry is applied. If the merge returns TORC_IO,
 * the caller sets `is_missing`. False: there is no trial now. */
bool shard_needs_merge(struct shard_needs *needs, struct shard_merge *ret_merge);

/* ---- first_count.c ---- */

/* Applies COUNT_ROWS or ROWS_COUNTED. */
shard_run_function shard_first_count_run;
/* Counts the few rows of a group that is about to apply GENESIS. TORC_IO, TORC_DAMAGED. */
enum torc_status shard_first_count_at_birth(struct shard_run *run);
/* Runs the trial of COUNT_ROWS (iterations.c), and names the other rows that it will read. */
void shard_first_count_name(struct shard_needs *needs);

/* ---- journal.c ---- */

/* TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_journal_open(struct shard_machine *machine) TORC_MUST_CHECK;
void shard_journal_close(struct shard_machine *machine);
/* Stores the entry's records, and follows the settings. Call it after the entry's last change of a key. */
void shard_journal_store(struct shard_run *run);
shard_run_function shard_journal_trim_run;

/* Returns false if shard_journal_store would do nothing. */
static inline bool shard_journal_is_used(const struct shard_machine *machine)
{
    return machine->settings.history.id != 0 || machine->journal.head != NULL;
}

/* ---- settings.c ---- */

/* TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_settings_open(struct shard_machine *machine) TORC_MUST_CHECK;
shard_fits_function shard_settings_fit;
shard_run_function shard_settings_run;

/* ---- load.c ---- */

/* Checks the size and the first byte of a row. TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_state_version_check(struct base_bytes value,
                                           size_t size_min) TORC_MUST_CHECK;
/* Returns the key of the group's one row with this letter. */
struct base_bytes shard_state_row_key(const struct shard_machine *machine, char letter,
                                      uint8_t at[SHARD_KEY_STATE_SIZE]);
/* Calls `load` with the value of that row, unless it is absent. */
enum torc_status
shard_state_row_load(struct shard_machine *machine, char letter,
                     enum torc_status (*load)(struct shard_machine *machine,
                                              struct base_bytes value)) TORC_MUST_CHECK;
/* Calls `load` for each of the group's own rows with this letter, until it fails. */
enum torc_status
shard_state_rows_load(struct shard_machine *machine, char letter,
                      enum torc_status (*load)(struct shard_machine *machine, struct base_bytes key,
                                               struct base_bytes value)) TORC_MUST_CHECK;

/* ---- internal.c ---- */

/* Writes an internal request with one operation. The operation's value may already be in its place
 * behind the two headers. Returns the request's size. */
size_t shard_internal_write(const struct wire_op *op, uint8_t *at, size_t capacity);

/* ---- owed.c ---- */

enum torc_status shard_owed_open(struct shard_machine *machine) TORC_MUST_CHECK;
/* Lists the commits among the outcomes from `cursor` on. */
void shard_owed_note(struct shard_run *run, size_t cursor);
shard_run_function shard_reported_run;

#endif /* TORC_SHARD_MACHINE_STATE_STATE_INT_H */
