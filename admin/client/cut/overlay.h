/*
 * admin/client/cut/overlay -- the changes of transactions that are committed, and still only prepared in some shard. The
 * shard that has decided keeps the commit until all others have applied it, so the summaries of one instant have all
 * such commits.
 *
 * The overlay is a batch. Its keys are the keys in the state of the rows that change.
 */
#ifndef TORC_ADMIN_CLIENT_CUT_OVERLAY_H
#define TORC_ADMIN_CLIENT_CUT_OVERLAY_H

#include "admin/client/cut/reader.h"
#include "shard/machine/format/prepared.h"
#include "shard/store/state/kv.h"

/* Adds the key of a shard's prepared row to the reader's next question. False: the attempt does not decode. */
bool cut_overlay_ask(struct cut_reader *reader, uint32_t shard, struct base_bytes attempt);
/* Adds the changes of that row. False: it does not decode. */
bool cut_overlay_take(struct store_batch *overlay, const struct cut_reader *reader,
                      struct base_bytes key, struct base_bytes row);
/* False: the overlay does not change this row. The change borrows from the overlay and from `state_key`. */
bool cut_overlay_find(const struct store_batch *overlay, struct base_bytes state_key,
                      struct shard_change *ret_change);

#endif /* TORC_ADMIN_CLIENT_CUT_OVERLAY_H */
