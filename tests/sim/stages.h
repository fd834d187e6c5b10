/*
 * tests/sim/stages -- the checkers and faults of runs with --long, in which routers commit tiny transactions
 * in parts (docs/understand/long-transactions.md). In other runs these functions change nothing.
 */
#ifndef TORC_TESTS_SIM_STAGES_H
#define TORC_TESTS_SIM_STAGES_H

#include "tests/sim/host.h"
#include "tests/sim/router.h"

struct sim_stages {
    /* For each node, the id of the last hold that it had to refuse. */
    uint64_t forbidden_holds[SIM_NODES_MAX];
    struct { /* A node that gets no messages of one type. */
        uint32_t host;
        enum wire_type type;
        uint64_t until_us;
    } stall;
};

/* ---- check_stages.c ---- */

/* Returns true if the store has a row of a stage or of a part. */
bool check_stages_stored(const struct sim_host *host, struct store_kv *kv, uint32_t group);
/* After a replica has applied entries. */
void check_stages_applied(struct sim *sim, const struct sim_host *host, uint32_t group);
/* At rest: lets time pass until no leader has a stage, or a row of one. */
void check_stages_go(struct sim *sim);
/* Whether `progress` is checked. Other faults than moves, and scarce room for requests, delay a request for
 * any time. */
bool stages_are_undisturbed(const struct sim_options *options);
/* Call these when a node has taken a request of a backup, and when it replies. */
void check_hold_asked(struct sim *sim, const struct sim_host *host,
                      const struct wire_envelope *envelope);
void check_hold_answered(struct sim *sim, const struct sim_host *host,
                         const struct wire_envelope *envelope);
/* For each answer to a request. */
void check_stage_waited(struct sim *sim, const struct sim_request *request, uint64_t number);

/* These three count rare paths. */
void stages_note_sent(struct sim *sim, const struct wire_request *request,
                      struct sim_request *kept);
void stages_note_answer(struct sim *sim, const struct sim_request *request,
                        const struct wire_answer *answer);
void stages_note_step(struct sim *sim, uint32_t group, const struct wire_op *step);

/* ---- fault_stages.c ---- */

/* After each turn of a node. */
void faults_meet_stages(struct sim *sim, const struct sim_host *host);
/* When a router first sends the commit of a stage. */
void faults_meet_commit(struct sim *sim, struct base_bytes stage_key);
/* Returns true if a message of this type does not reach the node. */
bool faults_stall(const struct sim *sim, const struct sim_host *host, enum wire_type type);
void faults_end_backup(struct sim *sim, const struct sim_host *host, uint64_t cut);

#endif /* TORC_TESTS_SIM_STAGES_H */
