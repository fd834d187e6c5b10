/*
 * tests/sim/jobs -- transactions of Redis clients: MULTI, WATCH, scripts and commands on several keys.
 *
 * A job is what a client does for one purpose, such as a transfer between accounts. It has one or more
 * steps, and each step is atomic. jobs.c begins jobs, and step.c sends steps and reads their replies.
 * Every other file is a workload with keys of its own, and checks what it hears.
 */
#ifndef TORC_TESTS_SIM_JOBS_JOBS_H
#define TORC_TESTS_SIM_JOBS_JOBS_H

#include "tests/sim/client.h"
#include "tests/sim/resp.h"

#define JOBS_KEY_PREFIX "t:" /* All keys of jobs begin with it, and no other word does. */

enum {
    JOBS_DATABASES = 256,
    JOBS_VOLATILE_KEYS_MAX = 33, /* Keys that may expire or appear while no client waits. */
};

struct job;
struct shard_machine;
struct sim_narrowing;

/* Returns true if runs with these options can have the workload that they name. */
bool jobs_has_workload(const struct sim_narrowing *narrowing);
void jobs_init(struct sim *sim);
void jobs_fini(struct sim *sim);
/* Sends a pipeline of jobs for an idle client. Returns false if it sends none this time. */
bool jobs_ask(struct sim *sim, struct sim_client *client);
/* At rest, with --collections: reads all collections, and lets clients wait for pushes. Time passes. */
void jobs_run_collections(struct sim *sim);
/* Begins the jobs that must succeed once the cluster is at rest. */
void jobs_ask_final(struct sim *sim);
/* During the final jobs this may kill the router. Its reservation must then end by itself. */
void jobs_reservation_sent(struct sim *sim, uint32_t router);
/* With --collections: a leader has applied entries. */
void fields_note_locks(struct sim *sim, const struct shard_machine *machine);
/* Checks the whole history, after the final jobs. */
void jobs_check(struct sim *sim);

/* Takes the next reply. Returns true if it was the last of its step. */
bool job_hear(struct job *job, const struct resp_reply *reply);
/* Ends a step whose replies will never come. */
void job_abandon(struct job *job);

#endif /* TORC_TESTS_SIM_JOBS_JOBS_H */
