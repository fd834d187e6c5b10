/*
 * tests/sim/old_logs -- runs whose disks come from a release that is no longer served (--old-logs).
 *
 * The old release runs first, under load and faults. Then all nodes stop, and the present release starts on their
 * disks. It must serve nobody until the operator has raised the level, and then have all data.
 */
#ifndef TORC_TESTS_SIM_OLD_LOGS_OLD_LOGS_H
#define TORC_TESTS_SIM_OLD_LOGS_OLD_LOGS_H

#include <stdint.h>

#include "lib/wire/envelope.h"

struct sim;
struct sim_host;
struct sim_task;
struct store_record;

enum sim_release {
    SIM_PRESENT_RELEASE, /* Runs without --old-logs have no other. */
    SIM_OLD_RELEASE,
    SIM_OLD_RELEASE_STOPS, /* Its nodes end one by one, and none starts. */
};

struct sim_old_logs {
    enum sim_release release;
    uint32_t first_level, last_level; /* The old release runs these levels. */
    uint32_t level;                   /* Clients use nothing above it. It follows each upgrade. */
    uint64_t stopped_us;              /* When its last node ended. */
    bool awaits_raise;                /* Since then, no node has had a map that is served. */
    uint32_t left_out;                /* The node that `upgrade --without` names. 0: none. */
};

/* run.c */
/* Call it before the first map is made. */
void old_logs_draw(struct sim *sim);
/* Runs the old release, stops it, starts the present one, and begins the upgrade. */
void old_logs_run(struct sim *sim);

/* old_release.c */
/* Makes the cores act as that release from now on. */
void old_logs_set_release(struct sim *sim, enum sim_release release);

/* check.c. All runs have the checks of levels. */
/* A node logs an entry that no log has had at this generation. */
void check_level_proposed(struct sim *sim, const struct sim_host *host,
                          const struct store_record *record);
/* A message leaves. */
void check_level_sent(struct sim *sim, const struct sim_host *host,
                      const struct wire_envelope *envelope);
/* A node says that it has executed a request. */
void check_level_executed(struct sim *sim, const struct sim_host *host);
/* A client gets the result of an operation. */
void check_level_answered(struct sim *sim, const struct sim_task *task);
/* Returns true if an error of a router asks for the upgrade, in a run that has old logs. Nothing was done then. */
bool check_level_refused(struct sim *sim, struct base_bytes error);
/* At rest: lets time pass until all replicas have migrated their old rows. */
void check_migrations_end(struct sim *sim);
/* After everything else was judged: restarts a node on a disk that has its old mark again. */
void check_lost_mark_returns(struct sim *sim);

#endif /* TORC_TESTS_SIM_OLD_LOGS_OLD_LOGS_H */
