/*
 * admin/client/recovery/run -- one run of a recovery from a lost majority (docs/adr/0039), as a state machine.
 *
 * The machine takes answers and the time, and sends questions. It does no I/O, so the simulator drives the
 * same code as `torc-admin recover`. Messages may be lost, repeated or late: the machine repeats each
 * question until it has the answer. It never gives up by itself. The caller may drop it at any moment, and
 * begin another run.
 */
#ifndef TORC_ADMIN_CLIENT_RECOVERY_RUN_H
#define TORC_ADMIN_CLIENT_RECOVERY_RUN_H

#include "admin/client/recovery/plan.h"
#include "lib/access/record.h"

struct admin_recover_run;

struct admin_recover_config {
    const struct base_allocator *allocator;
    const struct cluster_map
        *map; /* Any map of the cluster, to find the first nodes. It is copied. */
    struct admin_recover_wish wish; /* Its arrays must outlive the run. */
    uint64_t id;                    /* A random number that names this run. Not 0. */
    /* Sends a message without a payload to a node. `body` is valid only during the call. */
    void (*send)(void *context, uint32_t node, enum wire_type type, const ProtobufCMessage *body);
    void *context;
};

enum admin_recover_step {
    ADMIN_RECOVER_LOOK,    /* Asks the survivors what they have. Changes nothing. */
    ADMIN_RECOVER_PLANNED, /* The plan is ready. The run waits for admin_recover_run_apply. */
    ADMIN_RECOVER_FENCE,
    ADMIN_RECOVER_CHOOSE, /* Asks again, since the replicas have changed until their fence. */
    ADMIN_RECOVER_FORCE,
    ADMIN_RECOVER_ELECT, /* Waits until each group has a leader. */
    ADMIN_RECOVER_MEMBERS,
    ADMIN_RECOVER_DRAIN,
    ADMIN_RECOVER_SETTLE,
    ADMIN_RECOVER_OPEN,
    ADMIN_RECOVER_SPREAD, /* The recovery has ended. Waits until all survivors have that map. */
    /* A run ends in one of these: */
    ADMIN_RECOVER_DONE,
    ADMIN_RECOVER_REFUSED, /* There is no plan, and nothing was changed. */
    ADMIN_RECOVER_FAILED,  /* A node has refused a step, such as for a later run. */
};

struct admin_recover_run *admin_recover_run_new(const struct admin_recover_config *config);
void admin_recover_run_free(struct admin_recover_run *run); /* NULL is a no-op. */

/* Sends the questions that are due. Call it after answers, and about every 50 ms. `now_ms` is monotonic. */
void admin_recover_run_tick(struct admin_recover_run *run, uint64_t now_ms, uint64_t unix_ms);
/* Takes any message of a node, with its unpacked body (lib/wire/body.h). Borrows both, and sends nothing. */
void admin_recover_run_receive(struct admin_recover_run *run, const struct wire_envelope *envelope,
                               const ProtobufCMessage *body);
/* Begins to carry out the plan. The step must be PLANNED. */
void admin_recover_run_apply(struct admin_recover_run *run);

enum admin_recover_step admin_recover_run_step(const struct admin_recover_run *run);
/* Says for people what the run waits for, or why it was refused or has failed. Valid until the next call. */
const char *admin_recover_run_text(struct admin_recover_run *run);
/* Valid from PLANNED on, and after REFUSED. From FORCE on it has the replicas and times that count. */
const struct admin_recover_plan *admin_recover_run_plan(const struct admin_recover_run *run);
/* The newest map that the run has seen. After DONE it has the report of what may be lost. */
const struct cluster_map *admin_recover_run_map(const struct admin_recover_run *run);
/* Replaces `record` by the newest access record that the run has seen, if there is a valid one. */
void admin_recover_run_access(const struct admin_recover_run *run, struct access_record *record);

#endif /* TORC_ADMIN_CLIENT_RECOVERY_RUN_H */
