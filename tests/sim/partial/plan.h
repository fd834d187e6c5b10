/* tests/sim/partial/plan -- what a run with --partial draws from its seed. */
#ifndef TORC_TESTS_SIM_PARTIAL_PLAN_H
#define TORC_TESTS_SIM_PARTIAL_PLAN_H

#include <stdint.h>
#include <stdio.h>

struct sim_options;

enum { PARTIAL_ZONES = 3 }; /* The node with index i is in zone i % PARTIAL_ZONES. */

/* The *victim* is a node that leads a group when the fault begins. */
enum partial_kind {
    PARTIAL_NONE,         /* The run has no --partial. */
    PARTIAL_NODE_LINK,    /* The link between the victim and another node is broken. */
    PARTIAL_ROUTER_LINK,  /* The first router cannot reach the victim. */
    PARTIAL_ROUTER_LINKS, /* The same, and the second router cannot reach another node. */
    PARTIAL_LOSS,         /* A link of the victim loses packets. */
    PARTIAL_MTU,          /* Links of the victim lose all large packets. */
    PARTIAL_ZONES_APART,  /* Two zones, with a router in each, cannot reach each other. */
    PARTIAL_SLOW_SYNCS,   /* The victim's log. */
    PARTIAL_SLOW_READS,   /* The files of the victim's state. */
    PARTIAL_STUTTER,      /* The victim's log hangs half of the time. */
    /* No cluster can mask the following faults. */
    PARTIAL_MINORITY,   /* The first router and the victim reach only each other. */
    PARTIAL_LOST_SHARD, /* Two of five nodes are cut off, and shard 2 has lost its majority. */
    PARTIAL_ALL_SYNCS,  /* All logs hang, so no node is slower than its peers. */
    /* Clients must not notice this one either. */
    PARTIAL_REPAIR, /* Replicas are replaced while links of the victim are broken (repair.h). */
    PARTIAL_KIND_LAST = PARTIAL_REPAIR,
};

enum partial_direction {
    PARTIAL_BOTH_WAYS,
    PARTIAL_OUTBOUND,
    PARTIAL_INBOUND
}; /* At the victim. */
enum partial_far_end { PARTIAL_ONE_NODE, PARTIAL_ONE_ROUTER, PARTIAL_ALL_NODES };

struct partial_plan {
    enum partial_kind kind;
    enum partial_direction direction;
    enum partial_far_end far_end; /* The faulty links lead there. */
    uint32_t loss;                /* Per mille of packets. */
    uint64_t disk_us;             /* How long a slow operation or one hang of a stutter takes. */
    bool drains; /* With PARTIAL_REPAIR: the operator drains a node, and moves no single replica. */
    /* Other traffic can hide a gap: a write reveals a fault that no read reveals, for example. */
    bool has_writes, has_moves, has_subscriptions;
};

/* Changes the drawn options into those of such a run. */
void partial_plan_draw(struct sim_options *options);
/* Returns the id of a node in the zone, for the group's replica there. */
uint32_t partial_plan_node_in(const struct sim_options *options, uint32_t zone, uint32_t group);
const char *partial_plan_name(const struct partial_plan *plan);
void partial_plan_print(const struct partial_plan *plan, FILE *out);

#endif /* TORC_TESTS_SIM_PARTIAL_PLAN_H */
