/*
 * shard/leader/pending -- table of the requests that a leader has taken and not answered. Maps the
 * id of a request to the route for its answer.
 *
 * The size is fixed. Iteration is in order of arrival, so it does not depend on the hash function.
 */
#ifndef TORC_SHARD_LEADER_PENDING_H
#define TORC_SHARD_LEADER_PENDING_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "shard/group/waits.h"
#include "lib/wire/op.h"

struct shard_pending; /* Opaque. */

struct shard_pending *shard_pending_new(const struct base_allocator *allocator, size_t count_max);
void shard_pending_free(struct shard_pending *pending); /* NULL is a no-op. */
/* Shrinks an empty table if it has more than keep_max bytes. */
void shard_pending_trim(struct shard_pending *pending, size_t keep_max);

size_t shard_pending_count(const struct shard_pending *pending);
bool shard_pending_is_full(const struct shard_pending *pending);

/* Adds a request. It must not be in the table, and the table must not be full. Returns its wait,
 * which is all zero, and valid until the table changes. */
struct shard_wait *shard_pending_add(struct shard_pending *pending, struct wire_client_id client,
                                     uint64_t number, uint64_t route);
/* For retries: if the request is in the table, sends its answer to `route` instead of the earlier
 * one. False: it is not in the table. */
bool shard_pending_redirect(struct shard_pending *pending, struct wire_client_id client,
                            uint64_t number, uint64_t route);
bool shard_pending_has(const struct shard_pending *pending, struct wire_client_id client,
                       uint64_t number);
/* The wait of a request, valid until the table changes. NULL: it is not in the table. */
struct shard_wait *shard_pending_wait(struct shard_pending *pending, struct wire_client_id client,
                                      uint64_t number);
/* The same for the group's clock when the request came, which the caller sets if it needs it. At first it is 0. */
uint64_t *shard_pending_clock(struct shard_pending *pending, struct wire_client_id client,
                              uint64_t number);
/* Removes a request. False: it is not in the table. */
bool shard_pending_take(struct shard_pending *pending, struct wire_client_id client,
                        uint64_t number, uint64_t *ret_route);
/* The same, and also gives its wait. */
bool shard_pending_take_with_wait(struct shard_pending *pending, struct wire_client_id client,
                                  uint64_t number, uint64_t *ret_route,
                                  struct shard_wait *ret_wait);
/* Removes the oldest request. False: the table is empty. */
bool shard_pending_take_oldest(struct shard_pending *pending, uint64_t *ret_number,
                               uint64_t *ret_route);

/* Sets Request.muted_events of the request that was just added. At first it is 0. */
void shard_pending_mute_newest(struct shard_pending *pending, uint32_t muted_events);
/* Returns that value. 0 if the request is not in the table. */
uint32_t shard_pending_muted(const struct shard_pending *pending, struct wire_client_id client,
                             uint64_t number);
/* Returns the union of the values of the requests that were removed since the last call. */
uint32_t shard_pending_take_muted(struct shard_pending *pending);

struct shard_pending_item {
    uint64_t number, route;
    struct shard_wait wait;
};
/* Lists the requests, the oldest first. *cursor is 0 at first. False: there are no more. */
bool shard_pending_next(const struct shard_pending *pending, uint32_t *cursor,
                        struct shard_pending_item *ret_item);

#endif /* TORC_SHARD_LEADER_PENDING_H */
