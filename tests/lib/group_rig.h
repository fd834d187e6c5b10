/*
 * tests/lib/group_rig -- one replica of a group under test, with two simple consensus cores as the
 * other voters. All run in one process, in steps of one millisecond. So a test can make the replica
 * lead, lose the leadership, or learn entries from the others.
 */
#ifndef TORC_TESTS_LIB_GROUP_RIG_H
#define TORC_TESTS_LIB_GROUP_RIG_H

#include <stdint.h>

#include "shard/leader/clock.h"
#include "shard/group/codec.h"
#include "shard/group/group.h"
#include "shard/group/turn.h"
#include "tests/sim/store/sim_kv.h"
#include "tests/lib/counting.h"

enum {
    RIG_PEERS = 2, /* Replicas 2 and 3 on nodes 2 and 3. The replica under test is replica 1. */
    RIG_GROUP = 7,
    RIG_ANSWERS_MAX = 4096,
    RIG_WINDOW = 8, /* Limit of entries that are proposed and not decided yet. */
    RIG_WALL_MS = 1000000,
};

struct rig_answer {
    uint64_t route, number, detail, value;
    enum wire_answer_status status;
    enum wire_result_kind kind; /* Kind of the first result; 0: no result. */
    struct shard_wait wait;
};

/* Tests may read all fields, and may write only where a comment says so. */
struct rig {
    struct counting counting;
    const struct base_allocator *allocator;
    struct base_pool pool;
    struct store_kv *kv;
    struct shard_clocks clocks;
    uint64_t now_ms; /* Tests may increase it. */
    uint32_t lease_ms;
    struct shard_log_batch log;
    struct shard_turn turn;
    struct shard_codec_outbox *outboxes[RIG_PEERS];
    struct consensus *peers[RIG_PEERS];
    struct shard_group *group;
    /* Runs the group's turn: calls shard_group_turn until it is idle. */
    void (*run)(struct rig *rig);
    /* Called in each turn before `run`, if not NULL. Tests may set it. */
    void (*lead)(struct rig *rig);
    void *context; /* For the test's own use. */
    /* Tests may set it: drops all messages between the replica under test and the others. */
    bool cut;
    /* Tests may set it: the timers of the other voters run, so they can become candidates. */
    bool peers_alive;
    uint64_t records; /* Number of records that the group gave to the log. */
    uint64_t mark;    /* Last mark among the records. */
    struct rig_answer answers[RIG_ANSWERS_MAX];
    size_t answer_count;
    uint64_t reply_count;
};

/* `lease_ms`: length of a leader's lease. 0: no leases. */
void rig_init(struct rig *rig, size_t pool_size, uint32_t lease_ms);
/* Creates the replica under test. `run` runs the group's turn. */
void rig_start(struct rig *rig, uint32_t id, void (*run)(struct rig *rig));
/* Call rig_stop first: it frees only the replica, so that the test can free its state. Then
 * rig_fini frees the rest and asserts that no memory is left. */
void rig_stop(struct rig *rig);
void rig_fini(struct rig *rig);

void rig_turn(struct rig *rig);
void rig_run(struct rig *rig, uint64_t ms);
/* Runs until the replica leads and serves. */
void rig_lead(struct rig *rig);
/* Cuts the replica off until it no longer leads. */
void rig_depose(struct rig *rig);

/* Returns the answer to a request number, or NULL. Aborts if there are two answers. */
const struct rig_answer *rig_answer(const struct rig *rig, uint64_t number);

#endif /* TORC_TESTS_LIB_GROUP_RIG_H */
