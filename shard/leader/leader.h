/*
 * shard/leader/leader -- what the parts of a group's leader share: whether this replica leads, and
 * one interface for work that no client's request asks for directly.
 *
 * The parts are upkeep (shard/leader/upkeep.h), transactions (shard/leader/transactions.h) and
 * moves (shard/leader/moves.h). The service tells them what was applied, and gives them a turn when
 * they have something to do. In its turn a part may propose requests of its own, send messages to
 * the leaders of other groups, and answer clients.
 */
#ifndef TORC_SHARD_LEADER_LEADER_H
#define TORC_SHARD_LEADER_LEADER_H

#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/generation.h"
#include "lib/wire/op.h"

enum shard_leader_stage {
    SHARD_FOLLOWS = 0, /* Another replica leads, or none does. */
    /* This replica is elected and takes requests. It may not have applied all decided entries of
     * earlier leaders, so its parts must not act on the state. */
    SHARD_ADMITS,
    SHARD_ACTS, /* All those entries are applied and written, and the parts act. */
};

/* The only record of the leadership. It belongs to the service, and only the service changes it.
 * The parts may borrow it to read. */
struct shard_leadership {
    enum shard_leader_stage stage;
    /* This replica leads at this generation, or led at it last. */
    struct base_generation generation;
    uint64_t stamp; /* The clock for an entry, as of the leader's last turn. */
    bool
        lacks_time; /* That stamp may be far behind, so the leader lets no request set an expiry. */
};

struct txn_message;
struct move_message;

/* A message to the leader of another group. Exactly one pointer is set. */
struct shard_leader_message {
    uint32_t to; /* The group. */
    const struct txn_message *transaction;
    const struct move_message *move;
};

/* Takes the outputs of a part during its turn. All arguments are borrowed for the call. */
struct shard_leader_sink {
    /* Queues an internal request for the next entry, after clients' writes that wait. False: the
     * queue is full. */
    bool (*propose)(void *context, struct base_bytes request);
    /* Proposes an internal request at once, in an entry of its own. Returns the entry's slot. 0:
     * there is no room now. */
    uint64_t (*propose_entry)(void *context, struct base_bytes request);
    void (*send)(void *context, const struct shard_leader_message *message);
    /* Answers a client whose request has no entry in the log. Ignored if nobody waits for it. */
    void (*answer)(void *context, struct wire_client_id client, uint64_t number,
                   struct base_bytes answer);
    /* Called before the PREPARE of a part is proposed. False: other requests come first, and the
     * transaction must try again. `is_own`: this leader coordinates the transaction. NULL: always true. */
    bool (*may_lock)(void *context, const struct wire_request *part, bool is_own);
    /* Whether a CHECK of the part is known to fail in the applied state. NULL: always false. */
    bool (*has_failing_check)(void *context, const struct wire_request *part);
    void *context;
};

#endif /* TORC_SHARD_LEADER_LEADER_H */
