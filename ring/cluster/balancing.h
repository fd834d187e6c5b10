/*
 * ring/cluster/balancing -- the part of the cluster map that says how the operator wants the cluster balanced,
 * and why vnodes, replicas and leaders were last moved. Maps have it from CLUSTER_LEVEL_BALANCE on. The
 * numbers of all enums here are stored.
 */
#ifndef TORC_RING_CLUSTER_BALANCING_H
#define TORC_RING_CLUSTER_BALANCING_H

#include <stdint.h>

enum {
    CLUSTER_WEIGHT_MAX = 1000000,
    /* Every moved vnode makes a new map, which all nodes get. So decisions are few, and have no text. */
    CLUSTER_DECISIONS_MAX = 64,
    CLUSTER_TOLERANCE_PERCENT_MAX = 1000,
    CLUSTER_MINUTES_PER_DAY = 24 * 60,
};

/* The amount that a balanced cluster has in equal shares. */
enum cluster_measure { CLUSTER_BY_VNODES = 0, CLUSTER_BY_SIZE, CLUSTER_BY_LOAD };

enum cluster_auto_mode { CLUSTER_AUTO_OFF = 0, CLUSTER_AUTO_RECOMMEND, CLUSTER_AUTO_ON };

/* The settings of automatic balancing. Where a number is 0, the program's default holds. */
struct cluster_auto_balance {
    enum cluster_auto_mode mode;
    uint32_t
        tolerance_percent; /* So far above its share, a shard or node still counts as balanced. */
    uint64_t after_ms;     /* An imbalance must have lasted so long. */
    uint64_t bytes_max;    /* The throttle of automatic moves, as in struct cluster_map_moves. */
    /* Moves begin only from the first minute of the day on, and before the second, in UTC. The window may
     * span midnight. If both are equal, it is the whole day. */
    uint32_t window_from_minute, window_to_minute;
};

enum cluster_cause {
    CLUSTER_CAUSE_OPERATOR = 1, /* `rebalance`, `replica balance` or `leader balance`. */
    CLUSTER_CAUSE_AUTOMATIC,
    CLUSTER_CAUSE_GROW,
    CLUSTER_CAUSE_SHRINK,
    CLUSTER_CAUSE_CANCEL, /* An operator gave up moves. */
};

enum cluster_moved { CLUSTER_MOVES_VNODES = 1, CLUSTER_MOVES_REPLICAS, CLUSTER_MOVES_LEADERS };

/* Why something was moved. The map keeps `cause` and `by` as they came, so that a later version can add values
 * without a feature level. Readers must expect unknown ones. */
struct cluster_decision {
    uint32_t number;  /* Counts from 1. */
    uint64_t time_ms; /* Unix time, by the clock of whoever decided. */
    uint32_t cause;   /* enum cluster_cause. */
    uint32_t moves;   /* enum cluster_moved. */
    uint32_t by;      /* enum cluster_measure. */
    /* The shard that was furthest above its share if vnodes move, otherwise that node. 0: unknown. */
    uint32_t subject;
    /* The subject's amount, and the highest one that was planned for afterwards. 1,000 is exactly the share. */
    uint32_t before_per_mille, after_per_mille;
    uint32_t count;     /* Vnodes, replicas or leaders that got another place. */
    uint64_t bytes;     /* The size of their data. */
    uint64_t lasted_ms; /* For how long the imbalance had been seen. 0: an operator decided. */
};

struct cluster_balancing {
    bool
        is_chosen; /* An operator has chosen `by` and the groups' weights. Otherwise `by` is VNODES. */
    enum cluster_measure by;
    struct cluster_auto_balance automatic;
    uint32_t decision_count;
    struct cluster_decision
        decisions[CLUSTER_DECISIONS_MAX]; /* The numbers ascend without a gap. */
};

/* Whether nothing was ever chosen or decided. */
bool cluster_balancing_is_unused(const struct cluster_balancing *balancing);
bool cluster_auto_balance_equal(const struct cluster_auto_balance *a,
                                const struct cluster_auto_balance *b);
/* Both return NULL, or a text for people about the first broken rule (static memory). */
const char *cluster_auto_balance_flaw(const struct cluster_auto_balance *automatic);
const char *cluster_balancing_flaw(const struct cluster_balancing *balancing);

/* Returns the decision with this number, or NULL if it is not kept. */
const struct cluster_decision *cluster_balancing_find(const struct cluster_balancing *balancing,
                                                      uint32_t number);

#endif /* TORC_RING_CLUSTER_BALANCING_H */
