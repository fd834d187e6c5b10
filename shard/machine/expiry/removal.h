/*
 * shard/machine/expiry/removal -- finds the rows that a leader removes in the background, and writes the entries
 * REMOVE_EXPIRED for them (docs/understand/time.md#keeping-pace). All three kinds are found in the expiry index.
 *
 * Each kind has a search of its own. A search lasts over several turns if the disk is slow, and sees the index
 * as it was at its beginning. That is safe, because every replica checks each row again when it applies the entry.
 */
#ifndef TORC_SHARD_MACHINE_EXPIRY_REMOVAL_H
#define TORC_SHARD_MACHINE_EXPIRY_REMOVAL_H

#include "shard/machine/state/state.h"

enum {
    /* The load that one share of an entry removes. A key or a field with an expiry, or a page, is one unit of load, and
     * more if it is large. */
    SHARD_SHARE_LOAD = 256,
    SHARD_SHARES_MAX = 16,
};

/*
 * These three write one internal request that names as many rows as they find and as fit. *ret_size is 0 if
 * there is nothing to do now, or if applied changes are not written yet (the index in kv is outdated then).
 * TORC_IO: the search has not ended; call again with the same limits.
 * TORC_DAMAGED: the stored state does not decode.
 */

/* Names up to `keys_max` keys that have expired by the group's clock, or whose fields have. The entry removes about
 * as many fields. */
enum torc_status shard_removal_write(struct shard_machine *machine, uint32_t keys_max, uint8_t *at,
                                     size_t capacity, size_t *ret_size) TORC_MUST_CHECK;
/* Names the oldest garbage. The entry frees up to `shares` shares of it. Needs feature level 14. */
enum torc_status shard_garbage_write(struct shard_machine *machine, uint32_t shares, uint8_t *at,
                                     size_t capacity, size_t *ret_size) TORC_MUST_CHECK;
/* Names the next `rows_max` index rows that the sweep has to check. */
enum torc_status shard_sweep_write(struct shard_machine *machine, uint32_t rows_max, uint8_t *at,
                                   size_t capacity, size_t *ret_size) TORC_MUST_CHECK;

/* Gets the next key of a request that shard_removal_write has made. *cursor starts as 0. False: there is none. */
bool shard_removal_next_key(struct base_bytes request, size_t *cursor, struct base_bytes *ret_key);

/* Gives up all searches. */
void shard_removal_end(struct shard_machine *machine);

/* This replica's view of one kind. It is not replicated. */
struct shard_removal_info {
    /* No row became due earlier, by the group's clock. 0: there is none. A sweep has 1 until it is done. */
    uint64_t due_ms;
    bool is_running; /* A search has returned TORC_IO, and has not ended since. */
    bool is_waiting; /* Its rows are still on their way. */
    bool is_behind;  /* The last search, or its entry, has left rows that were due. */
    /* The load that clients have added less what they have taken away, and the load that removals have
     * taken away. Both wrap around, so only differences have a meaning. */
    uint64_t added, removed;
};
struct shard_removal_info shard_removal_info(const struct shard_machine *machine,
                                             enum shard_removal_kind kind);

#endif /* TORC_SHARD_MACHINE_EXPIRY_REMOVAL_H */
