/*
 * shard/snapshot/sender -- holds one view of a group's state, and cuts it into chunks for one
 * receiver. It has no timer and keeps no chunk: the receiver says where to go on after a loss.
 *
 * The view has only decided entries, so it stays good if its replica stops leading.
 */
#ifndef TORC_SHARD_SNAPSHOT_SENDER_H
#define TORC_SHARD_SNAPSHOT_SENDER_H

#include "shard/snapshot/message.h"
#include "shard/snapshot/start.h"

struct snapshot_sender; /* Opaque. */

/* Takes a view of the store, whose applied state and members are those of `start`. Borrows kv and
 * allocator. Rows above `whole_size_max` bytes are sent in pieces. NULL: the group's sums do not decode. */
struct snapshot_sender *snapshot_sender_new(const struct base_allocator *allocator,
                                            struct store_kv *kv, uint32_t group,
                                            const struct snapshot_start *start,
                                            size_t whole_size_max);
void snapshot_sender_free(struct snapshot_sender *sender);

/* The OFFER. Its bytes live as long as the sender. */
struct snapshot_message snapshot_sender_offer(const struct snapshot_sender *sender);
/* Takes a PULL or RESEND for the slot of the offer. TORC_MALFORMED: no receiver sends that. */
enum torc_status snapshot_sender_receive(struct snapshot_sender *sender,
                                         const struct snapshot_message *message) TORC_MUST_CHECK;

/* Whether the receiver has room for another chunk, and there is one that does not wait for the disk. */
bool snapshot_sender_has_chunk(const struct snapshot_sender *sender);
/* Makes that chunk, which is valid until the next call. It ends with the row that reaches `size`, or
 * before a row that is not in memory. TORC_IO: there is no chunk yet, because its first row is on its way.
 * TORC_DAMAGED: the store does not read back, or the rows that were read do not match the group's sums.
 * TORC_MALFORMED: a RESEND has named a place beyond its row. */
enum torc_status snapshot_sender_chunk(struct snapshot_sender *sender, size_t size,
                                       struct snapshot_message *ret_message) TORC_MUST_CHECK;

#endif /* TORC_SHARD_SNAPSHOT_SENDER_H */
