/*
 * shard/machine/format/sums -- the number and a hash of a group's rows, kept by every write. A copy of rows is
 * compared with these sums, so an iteration that leaves out rows does not go unnoticed
 * (docs/adr/0017-sums-of-rows.md).
 *
 * The rows are divided into parts, and each part has a sum: one part for each letter of the group's own
 * rows, one for the pieces of split values, one for the expiry index, one for the indexes of names, and two for each vnode: for its
 * keys, and for the pages of its collections.
 * The sums are rows too:
 *
 *     'g' group32 's'          u8 format, u8 flags, u8 vnode bits, 5 zero, struct shard_first_count's two
 *                              sums, then the key of the last row that is counted
 *     'g' group32 's' page32   u64 rows and u64 hash for each of 32 parts; absent: all are zero
 *     'g' group32 's' 1 seg24  a segment of the journal: up to 32 changes that the pages lack, each as
 *                              u32 part, u64 rows, u64 hash; then bytes 0xFF up to the size of 32
 *
 * No function here iterates. A replica's sums describe the rows that this replica has written.
 */
#ifndef TORC_SHARD_MACHINE_FORMAT_SUMS_H
#define TORC_SHARD_MACHINE_FORMAT_SUMS_H

#include <stdint.h>

#include "shard/store/state/kv.h"

/* ---- The sum of some rows ---- */

struct shard_sum { /* All zero: no rows. The order in which rows are added makes no difference. */
    uint64_t rows, hash;
};

/* Returns the sum of one row, from its key and value in the store. */
struct shard_sum shard_sum_of_row(struct base_bytes key, struct base_bytes value);
/* Returns true if the key is that of a row of request records, or of a full row of the key journal. The sum of such
 * a row ignores the value. */
bool shard_sum_ignores_value(struct base_bytes key);

static inline void shard_sum_add(struct shard_sum *sum, struct shard_sum other)
{
    *sum = (struct shard_sum){sum->rows + other.rows, sum->hash + other.hash};
}

static inline void shard_sum_subtract(struct shard_sum *sum, struct shard_sum other)
{
    *sum = (struct shard_sum){sum->rows - other.rows, sum->hash - other.hash};
}

static inline bool shard_sum_equal(struct shard_sum a, struct shard_sum b)
{
    return a.rows == b.rows && a.hash == b.hash;
}

/* ---- Parts ---- */

enum {
    SHARD_PART_NAMES = 29, /* Lower parts are those of letters. */
    SHARD_PART_PIECES = 30,
    SHARD_PART_INDEX = 31,
    SHARD_PART_VNODES =
        32, /* The part of vnode 0. The other vnodes follow, then the pages of each. */
};
#define SHARD_PART_NONE UINT32_MAX

/* Returns the part of a key of SHARD_KEY_SPACES. SHARD_PART_NONE: the row is one of the sums, one of
 * those from which consensus starts (shard/snapshot/start.h), or has the replica's count of bytes. */
uint32_t shard_part_of(struct base_bytes key, unsigned vnode_bits);
uint32_t shard_part_count(unsigned vnode_bits);

static inline uint32_t shard_part_of_pages(uint32_t vnode, unsigned vnode_bits)
{
    return SHARD_PART_VNODES + (UINT32_C(1) << vnode_bits) + vnode;
}

/* ---- The sums of a group ---- */

struct shard_sums; /* Opaque. */

/* Reads the sums of a group from `view`, or from the newest state if that is NULL. If none are stored, the
 * result covers no row. TORC_DAMAGED, TORC_NEWER: they do not decode. */
enum torc_status shard_sums_load(const struct base_allocator *allocator, struct store_kv *kv,
                                 const struct store_snapshot *view, uint32_t group,
                                 struct shard_sums **ret_sums) TORC_MUST_CHECK;
/* Returns a copy that later changes do not reach. It has the sums of the parts, and must not be changed itself. */
struct shard_sums *shard_sums_copy(const struct shard_sums *sums);
void shard_sums_free(struct shard_sums *sums); /* NULL is a no-op. */

/* Returns true if the sums include the row with this key. During the first count they include only the rows
 * up to some key. */
bool shard_sums_cover(const struct shard_sums *sums, struct base_bytes key);
struct shard_sum shard_sums_of_part(const struct shard_sums *sums, uint32_t part);
/* The parts of the vnodes' keys end here, and those of their pages begin. */
uint32_t shard_sums_first_page_part(const struct shard_sums *sums);

/* Returns the sum of the parts from `first` on, and before `end`, which may be SHARD_PART_NONE. */
struct shard_sum shard_sums_of_parts(const struct shard_sums *sums, uint32_t first, uint32_t end);
/* Returns the first part from `first` on that has rows, or SHARD_PART_NONE. It passes quickly over the vnodes
 * of other groups. */
uint32_t shard_sums_next_part(const struct shard_sums *sums, uint32_t first);
/* Returns the sum of the rows in which the sums themselves were stored when they were loaded. */
struct shard_sum shard_sums_of_loaded_rows(const struct shard_sums *sums);

/* Says that a key of the vnode will be written in a moment, so that the processor loads its sum. */
void shard_sums_expect(const struct shard_sums *sums, uint32_t vnode);

/* Adds `change` to the part of a covered key, and puts the changed rows into the batch. */
void shard_sums_change(struct shard_sums *sums, struct store_batch *batch, struct base_bytes key,
                       struct shard_sum change);

struct shard_emptied_parts {
    const uint32_t
        *parts; /* Valid until the next change. A part may be listed twice, or have rows again. */
    size_t count;
    bool may_be_any; /* Nothing is listed: this is the first call, or there were too many. */
};
/* Returns the parts that have lost their last row since the last call. The index is also listed when only
 * rows of garbage are left in it. */
struct shard_emptied_parts shard_sums_take_emptied(struct shard_sums *sums);
/* Returns true if the index is known to have no row before SHARD_GARBAGE_MS. */
bool shard_sums_show_no_expiries(const struct shard_sums *sums);

/* Notes that stored rows differ from these sums. The note is only in memory. */
void shard_sums_note_mismatch(struct shard_sums *sums);
bool shard_sums_have_mismatch(const struct shard_sums *sums);

/* ---- How the sums came to be (shard/machine/state/first_count.h) ---- */

struct shard_first_count {
    bool is_done;     /* The sums cover all rows. */
    bool has_leaders; /* A leader has logged what its own count has found. */
    struct shard_sum
        found; /* The rows that the count has met on this replica, as they were then. */
    struct shard_sum leaders;
    struct base_bytes last_key; /* Until the count is done, the sums cover the rows up to here. */
};

/* Valid until the next call of shard_sums_set_first_count. */
const struct shard_first_count *shard_sums_first_count(const struct shard_sums *sums);
/* Copies `count`, and puts it into the batch. All calls for a group must give the same `vnode_bits`. */
void shard_sums_set_first_count(struct shard_sums *sums, struct store_batch *batch,
                                unsigned vnode_bits, const struct shard_first_count *count);

#endif /* TORC_SHARD_MACHINE_FORMAT_SUMS_H */
