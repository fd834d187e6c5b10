/*
 * shard/leader/pending -- table of the requests that a leader has taken and not answered. Maps the
 * id of a request to the route for its answer.
 *
 * The size is fixed. Iteration is in order of arrival, so it does not depend on the hash function.
 */
#ifndef TORC_SHARD_LEADER_PENDING_H
#define TORC_SHARD_LEADER_PENDING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/alloc.h"
#include "wire/op.h"

struct shard_pending; /* Opaque. */

struct shard_pending *shard_pending_new(const struct base_allocator *allocator, size_t count_max);
void shard_pending_free(struct shard_pending *pending); /* NULL is a no-op. */
/* Shrinks an empty table if it has more than keep_max bytes. */
void shard_pending_trim(struct shard_pending *pending, size_t keep_max);

size_t shard_pending_count(const struct shard_pending *pending);
bool shard_pending_is_full(const struct shard_pending *pending);

/* Adds a request. It must not be in the table, and the table must not be full. */
void shard_pending_add(struct shard_pending *pending, struct wire_client_id client, uint64_t number,
                       uint64_t route);
/* For retries: if the request is in the table, sends its answer to `route` instead of the earlier
 * one. False: it is not in the table. */
bool shard_pending_redirect(struct shard_pending *pending, struct wire_client_id client,
                            uint64_t number, uint64_t route);
bool shard_pending_has(const struct shard_pending *pending, struct wire_client_id client,
                       uint64_t number);
/* Removes a request. False: it is not in the table. */
bool shard_pending_take(struct shard_pending *pending, struct wire_client_id client,
                        uint64_t number, uint64_t *ret_route);
/* Removes the oldest request. False: the table is empty. */
bool shard_pending_take_oldest(struct shard_pending *pending, uint64_t *ret_number,
                               uint64_t *ret_route);

#endif /* TORC_SHARD_LEADER_PENDING_H */
