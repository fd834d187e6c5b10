/* tests/sim/narrowing -- options of the command line that make runs smaller, or choose their
 * protocols or a scenario. Each replaces one part; the rest of a seed stays as it was drawn. */
#ifndef TORC_TESTS_SIM_NARROWING_H
#define TORC_TESTS_SIM_NARROWING_H

#include <stdint.h>
#include <stdio.h>

struct sim_options;

enum sim_consensus { SIM_PAXOS = 0, SIM_RAFT, SIM_MIXED, SIM_CONSENSUS_COUNT };

struct sim_narrowing { /* 0: as drawn. */
    enum sim_consensus consensus;
    bool three_phase;
    bool zones;             /* See zones.h. */
    bool recover;           /* See recover.h. */
    bool collections;       /* See jobs/types.c and jobs/queues.c. */
    bool bitmaps;           /* See jobs/bitmaps.c. */
    bool long_transactions; /* See stages.h. */
    bool hot_keys;          /* See fault_homes.c. */
    bool rounds;            /* See rounds/rounds.h. */
    bool caches;            /* See caches.h. */
    bool messages;          /* See messages/messages.h. */
    bool bandwidth;         /* See bandwidth.h. */
    bool overload;          /* See overload/run.h. */
    bool orders;            /* See resize/README.md. */
    bool random_faults;     /* With `overload`. */
    bool lost_disks;        /* See lost_disks.h. */
    bool partial;           /* See partial/run.h. */
    bool confirm;           /* See sim_options_draw_confirm. */
    bool history;           /* See recording.h. */
    bool old_logs;          /* See old_logs/old_logs.h. */
    uint32_t nodes, replicas, groups, routers, clients;
    uint32_t schedule;   /* Other events with the same drawn options. */
    uint32_t seconds;    /* How long faults happen. */
    uint64_t operations; /* Sent by all clients together before the faults end. */
    uint64_t faults;     /* Bits of enum sim_fault. */
    bool faults_given;
    const char *workload; /* The kind of job that clients mostly begin: see jobs/jobs.c. */
};

const char *sim_consensus_name(enum sim_consensus consensus);
/* Returns false if the name is none of those. */
bool sim_consensus_parse(const char *name, enum sim_consensus *ret_consensus);

/* Returns true if the runs may miss paths that batches have to take. No choice of consensus does. */
bool sim_narrowing_any(const struct sim_narrowing *narrowing);
void sim_narrowing_apply(const struct sim_narrowing *narrowing, struct sim_options *options);
/* Prints the options, each with a blank before it. */
void sim_narrowing_print(const struct sim_narrowing *narrowing, FILE *out);

#endif /* TORC_TESTS_SIM_NARROWING_H */
