/*
 * tests/sim/recover -- a majority is lost for good, and the operator runs `torc-admin recover`
 * (docs/adr/0039), in runs with --recover.
 *
 *   fault_recover.c  loses nodes, disturbs the recovery, and brings the lost nodes back
 *   recover_tool.c   drives the product's admin/client/recovery/run.h
 *   check_recover.c  checks what the recovery leaves
 *   jobs/journal.c   writes keys meanwhile, and checks which of them are lost
 *
 * All this happens between the birth of the cluster and the ordinary phase of faults. A recovery takes
 * writes back, which most checkers of clients forbid. So only the journal runs until the cluster is
 * *open* again. The other workloads begin at that moment, with all their checkers.
 */
#ifndef TORC_TESTS_SIM_RECOVER_H
#define TORC_TESTS_SIM_RECOVER_H

#include "admin/client/recovery/run.h"
#include "tests/sim/options.h"

struct sim;
struct sim_head;
struct sim_host;

enum {
    SIM_TOOLS_MAX = 2,
    RECOVER_HASTE = 4, /* The phases are short, so the operator acts so many times as often. */
};

/* One process of `torc-admin recover`. */
struct sim_tool {
    struct sim *sim;
    struct admin_recover_run *run; /* NULL: the tool does not run. */
    uint32_t life;                 /* As in sim_route. */
    uint32_t lost[SIM_NODES_MAX];  /* The ids that the operator has named, */
    uint32_t named;                /* and the same as bits of nodes. */
    enum admin_recover_step step;
    uint64_t step_us;  /* When that step began. */
    uint64_t tick_us;  /* When the run gets its next tick. */
    uint64_t apply_us; /* When the operator has read the plan. */
};

/* Sets of nodes and of groups are bits, by index. */
struct sim_recovery {
    uint64_t lost_us;        /* When a node was last lost. */
    uint64_t opened_us;      /* 0: the cluster is not open yet. */
    uint64_t opened_version; /* The version of the map at that time. */
    uint32_t victims;        /* Lost nodes whose disks are whole, so that they can return. */
    uint32_t members;        /* Nodes that any map has had. */
    uint32_t survivors;      /* As the latest FENCE names them. */
    uint32_t forced; /* Groups that any FENCE has named. The ledger no longer follows them. */

    struct sim_tool tools[SIM_TOOLS_MAX];
    uint32_t tool_lives;
    char last_words[256]; /* The text of the last run that has ended. */

    /* The reports of all ended recoveries, merged. */
    uint32_t reported;                 /* The number of the last one. */
    uint32_t timed;                    /* Shards that have a time. */
    uint64_t times_ms[SIM_GROUPS_MAX]; /* The earliest time of each. */
    bool listed[SIM_VNODES_MAX];
    uint32_t owners[SIM_VNODES_MAX]; /* Bits of the shards to which they have given each vnode. */
};

/* fault_recover.c */
bool recover_is_wanted(const struct sim *sim);
/* Returns true from the birth of the cluster until it is open again. */
bool recover_is_ahead(const struct sim *sim);
/* Returns true from the first FENCE until the cluster is open. The logs then contradict each other. */
bool recover_is_under_way(const struct sim *sim);
/* Runs the cluster until it has lost a majority and is open again. */
void recover_run(struct sim *sim);
/* A tool sends a FENCE. */
void recover_note_fence(struct sim *sim, const Torc__Wire__Recover *fence);
/* Stores the note of a node's turn. Returns false if the node died meanwhile. */
bool recover_store_note(struct sim *sim, struct sim_host *host, struct base_bytes note);
/* Returns true if the message must not arrive. */
bool recover_drops(const struct sim *sim, const struct sim_head *head);
/* All faults end: lost nodes that have returned start once more. */
void recover_heal(struct sim *sim);

/* recover_tool.c */
/* Returns the lost nodes of the newest map. */
uint32_t tool_lost_nodes(const struct sim *sim);
/* Does nothing if no node runs. */
void tool_start(struct sim *sim, struct sim_tool *tool);
void tool_end(struct sim_tool *tool);
/* Gives a running tool its tick if that is due. Ends the tool when its run has ended. */
void tool_continue(struct sim *sim, struct sim_tool *tool);
void tool_receive(struct sim *sim, const struct sim_head *head,
                  const struct wire_envelope *envelope);

/* check_recover.c */
/* A node has taken the map. */
void check_recover_map(struct sim *sim, const struct cluster_map *map);
/* Returns true if no survivor holds, and every group has a leader and a majority. */
bool check_recover_is_open(struct sim *sim);
/* That has just become true. */
void check_recover_opened(struct sim *sim);
/* A node that was left out sends a message; it has taken a turn. */
void check_left_out_sent(struct sim *sim, const struct sim_host *host,
                         const struct wire_envelope *envelope);
void check_left_out_turned(struct sim *sim, const struct sim_host *host);
/* Returns true if too few nodes are left for groups to get all their replicas. */
bool check_recover_lacks_nodes(const struct sim *sim);
/* Returns true if each node that was left out has retired, or knows no survivor. */
bool check_recover_at_rest(const struct sim *sim);
/* At rest. */
void check_recover_end(struct sim *sim);

#endif /* TORC_TESTS_SIM_RECOVER_H */
