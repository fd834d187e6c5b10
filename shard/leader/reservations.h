/*
 * shard/leader/reservations -- keeps writes of other clients off some keys for a short time.
 *
 * A router reads keys, runs a script, and commits if the keys are unchanged. If others write them all
 * the time, that never succeeds. Then the router sends RESERVE before it reads. The leader holds back
 * other writes from when it queues that request until it queues the router's commit.
 *
 * Such a write waits in the leader, in one queue with the next reservations. But a part of a transaction
 * over several shards must not wait here, since it has locks elsewhere. Its coordinator tries again after
 * a pause, and with several routers the key would always be reserved again by then. So after a reservation
 * that has turned a part away, the next one waits until that part has come back.
 *
 * A reservation is only in the leader's memory, and ends by itself. That is safe, because the commit
 * still checks the keys. So neither a new leader nor a dead router leaves anything to clean up.
 */
#ifndef TORC_SHARD_LEADER_RESERVATIONS_H
#define TORC_SHARD_LEADER_RESERVATIONS_H

#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/deadline.h"
#include "lib/wire/op.h"

struct shard_reservations; /* Opaque. */

enum {
    SHARD_RESERVATION_MS_MAX = 1000,
    SHARD_RESERVATION_AWAIT_MS = 250, /* More than a coordinator's longest pause (pause_max_ms). */
    /* Past so many reservations, or bytes of their requests, a RESERVE has no effect. */
    SHARD_RESERVATIONS_MAX = 1024,
    SHARD_RESERVATIONS_SIZE_MAX = 4 << 20,
};

struct shard_reservations *shard_reservations_new(const struct base_allocator *allocator);
void shard_reservations_free(struct shard_reservations *reservations);

/* Whether the request must wait, because it writes or reserves a key that is reserved for another. A
 * part of a long transaction never does. */
bool shard_reservations_hold_back(const struct shard_reservations *reservations,
                                  const struct wire_request *request);
/* Notes a part of a transaction that was held back. */
void shard_reservations_turned_away(struct shard_reservations *reservations,
                                    const struct wire_request *part);
/* Takes a request, or a part of a transaction, that goes to the log now. A client's request that
 * checks or reserves a key ends its reservation with that key. True: one has ended, or the wait for this part has. */
bool shard_reservations_queued(struct shard_reservations *reservations,
                               const struct wire_request *request, uint64_t now_ms);
/* Ends the reservations whose time is over. True: there was one. */
bool shard_reservations_expire(struct shard_reservations *reservations, uint64_t now_ms);
/* When the next one ends. BASE_NEVER: there is none. */
uint64_t shard_reservations_wake_at(const struct shard_reservations *reservations);

#endif /* TORC_SHARD_LEADER_RESERVATIONS_H */
