/*
 * admin/client/recovery/run_int -- the state of a run. run.c takes it from step to step, and questions.c makes its
 * messages.
 */
#ifndef TORC_ADMIN_CLIENT_RECOVERY_RUN_INT_H
#define TORC_ADMIN_CLIENT_RECOVERY_RUN_INT_H

#include "admin/client/recovery/round.h"
#include "admin/client/recovery/run.h"
#include "admin/client/recovery/verdict.h"

/* The topic of the present round. LOOK, CHOOSE and ELECT begin with LOOKS, and go on with MAP and ACCESS if a
 * survivor has newer ones than the run. MEMBERS and OPEN end with MAP. */
enum admin_recover_topic {
    ADMIN_RECOVER_ASKS_LOOKS,
    ADMIN_RECOVER_ASKS_MAP,
    ADMIN_RECOVER_ASKS_ACCESS,
    ADMIN_RECOVER_ASKS_STEP, /* The message of the step itself. */
};

struct admin_recover_run {
    struct admin_recover_config config;
    enum admin_recover_step step;
    enum admin_recover_topic topic;
    struct admin_recover_round round;
    uint64_t paused_until_ms; /* The round begins no sooner. */
    uint64_t unix_ms;
    struct admin_recover_survey survey;
    struct admin_recover_plan plan;
    struct admin_recover_verdict verdict;
    /* Copies of answers. The survey and the verdict point into them. */
    Torc__Wire__MapReply *map; /* NULL: the survey still has the map of the config. */
    Torc__Wire__AccessRecord *access;
    Torc__Wire__RecoverReply *looks[CLUSTER_MAP_NODES_MAX];
    Torc__Wire__RecoverReply *reports[CLUSTER_GROUPS_MAX]; /* In the order of the map's shards. */
    struct admin_text waits_for; /* Why the survivors are asked again. "": they are not. */
    struct admin_error why;
};

/* Sends the message of a question of the present round. */
void admin_recover_question_send(const struct admin_recover_run *run,
                                 const struct admin_recover_question *question);

#endif /* TORC_ADMIN_CLIENT_RECOVERY_RUN_INT_H */
