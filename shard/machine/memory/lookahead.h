/*
 * shard/machine/memory/lookahead -- keeps the rows that the next entry will iterate over.
 *
 * An entry cannot stop halfway to wait for the disk. So before it is applied, its iterations run on trial,
 * again and again until no row is missing. The lookahead remembers each row that they have read. The
 * entry then repeats the iterations, and gets the rows from memory. If it needs further rows, it waits
 * for the disk, so its result never depends on the trial.
 *
 * Danger: a lookahead is right only while the store's rows of the group stay as they were when it was
 * made. So it must be made when all applied changes are written, and freed when the entry is applied.
 */
#ifndef TORC_SHARD_MACHINE_MEMORY_LOOKAHEAD_H
#define TORC_SHARD_MACHINE_MEMORY_LOOKAHEAD_H

#include "shard/store/state/kv.h"

struct shard_lookahead;
struct shard_span; /* The rows of one iteration, as far as they were read. */

struct shard_lookahead *shard_lookahead_new(const struct base_allocator *allocator,
                                            struct store_kv *kv);
void shard_lookahead_free(struct shard_lookahead *lookahead); /* NULL is a no-op. */

/* Returns the span of the keys in [first, end), which lives as long as the lookahead. */
struct shard_span *shard_lookahead_span(struct shard_lookahead *lookahead, struct base_bytes first,
                                        struct base_bytes end);
/* Gets row number `index` of a span, valid until the span reads another row. Ask for the rows in their
 * order. TORC_NOT_FOUND: the end. TORC_IO, unless `may_wait`: the row is on its way. TORC_DAMAGED. */
enum torc_status shard_span_row(struct shard_span *span, size_t index, bool may_wait,
                                struct base_bytes *ret_key,
                                struct base_bytes *ret_value) TORC_MUST_CHECK;
/* Whether a row for which a span has returned TORC_IO is still on its way. */
bool shard_lookahead_is_waiting(const struct shard_lookahead *lookahead);
/* About how many bytes the lookahead takes. */
size_t shard_lookahead_size(const struct shard_lookahead *lookahead);

/* Finds a row that a span has read, so that an entry that deletes it need not read it again. The value
 * is valid as above. False, also if `lookahead` is NULL: ask the store. */
bool shard_lookahead_find(const struct shard_lookahead *lookahead, struct base_bytes key,
                          struct base_bytes *ret_value);

#endif /* TORC_SHARD_MACHINE_MEMORY_LOOKAHEAD_H */
