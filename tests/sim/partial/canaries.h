/*
 * tests/sim/partial/canaries -- clients that measure what each router serves of each shard.
 *
 * A canary is a connection without a socket that repeats one kind of command on keys of its own. So only those with a shared key
 * meet another client's lock. A *listener* is a canary that waits for the effect of a canary on the other router.
 */
#ifndef TORC_TESTS_SIM_PARTIAL_CANARIES_H
#define TORC_TESTS_SIM_PARTIAL_CANARIES_H

#include "router/router.h"
#include "tests/sim/options.h"

struct sim;
struct sim_router;

enum canary_kind {
    CANARY_GET,
    CANARY_SET,
    CANARY_LARGE_SET,
    CANARY_MSET, /* Over its shard and the next one. */
    /* Two pipelined SETs: of a key in its shard that these canaries share, and of one in the next shard. */
    CANARY_PIPELINE,
    CANARY_PIPELINE_HEAD, /* The same, but only the first SET counts. */
    CANARY_PIPELINE_BACK, /* The same, but the second SET is for the shard before. */
    CANARY_SHARED_MSET,   /* The keys of CANARY_PIPELINE, in one command. */
    CANARY_RPUSH,
    CANARY_PUBLISH,
    /* The listeners. */
    CANARY_TRACKING,
    CANARY_BLPOP,
    CANARY_SUBSCRIBE,
    CANARY_KIND_COUNT,
};

enum {
    CANARIES_MAX = CANARY_KIND_COUNT * SIM_BORN_GROUPS_MAX, /* On each router. */
    CANARY_VNODES =
        SIM_BORN_GROUPS_MAX, /* The keys are in the first vnodes, which must not move. */
    CANARY_SLOW_US = 500000,
    CANARY_TEXT_SIZE = 160,
};

struct canary {
    enum canary_kind kind;
    uint32_t router, connection;
    uint32_t groups[2];      /* The shards that it needs. They may be the same. */
    uint32_t replies_left;   /* Its pipeline has yet to get so many. */
    bool has_failed;         /* An earlier reply of that pipeline was an error. */
    struct canary *listener; /* NULL: none. */
    uint64_t next_us;        /* When it sends again. BASE_NEVER: a command is under way. */
    uint64_t asked_us, served_us, failed_us; /* The latest of each. */
    uint64_t second_failed_us;               /* The same for the second command of a pipeline. */
    uint64_t waits_since_us; /* Only a success ends a wait. BASE_NEVER: it does not wait. */
    uint64_t slow_us;        /* The sum of its waits of over CANARY_SLOW_US. */
    char name[CANARY_TEXT_SIZE], error[CANARY_TEXT_SIZE];
};

struct sim_canaries {
    struct canary list[SIM_ROUTERS_MAX * CANARIES_MAX];
    uint32_t count;
    uint32_t tags[SIM_BORN_GROUPS_MAX + 1]; /* By group: a hash tag that leads there. */
};

void canaries_begin(struct sim *sim);
/* Sends the commands that are due. */
void canaries_step(struct sim *sim);
/* Carries out an action for a canary's connection. Returns true if router_ready is due again. */
bool canaries_act(struct sim *sim, struct sim_router *router, const struct router_action *action);
/* Whether a shard that the fault has stopped coordinates a transaction or a round that has locked a key of the canary. */
bool canary_is_held_up(struct sim *sim, const struct canary *canary);
/* How long the canary has waited by now, counted from `from_us` at the earliest. */
uint64_t canary_wait_us(const struct sim *sim, const struct canary *canary, uint64_t from_us);
/* Restarts the routers, whose subscriptions would keep the cluster from coming to rest. */
void canaries_end(struct sim *sim);

#endif /* TORC_TESTS_SIM_PARTIAL_CANARIES_H */
