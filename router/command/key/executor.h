/*
 * router/command/key/executor -- carries out a plan: makes its operations, and makes its reply of their
 * results. The callers only take the operations to a place where they run:
 *
 *     router/dispatch/keys.c              the only one to its group, as a plain request
 *     router/transaction/commit/direct.c  all in the one request of a batch
 *     router/transaction/run/execute.c    to the workspace
 *
 * The executor has two halves, because results may come when the command's words are gone.
 */
#ifndef TORC_ROUTER_COMMAND_KEY_EXECUTOR_H
#define TORC_ROUTER_COMMAND_KEY_EXECUTOR_H

#include <stddef.h>
#include <stdint.h>

#include "router/command/key/call.h"
#include "router/command/key/comparison.h"
#include "router/command/key/plan.h"

/* ---- From the plan to operations ---- */

/* Whether the router must run the plan's operation itself, in a transaction. */
static inline bool router_plan_needs_router(const struct router_plan *plan)
{
    return plan->comparison != ROUTER_NO_COMPARISON;
}

/* Borrows the plan and its words. */
struct router_steps {
    struct router *router;
    const struct router_plan *plan;
    const struct base_bytes *args;
    uint8_t database;
    size_t next; /* Begins as 0. */
};

struct router_step {
    uint32_t key_index; /* Which of the command's keys the step is about. */
    /* Not NULL: the result. The key is too long to exist, so the operation must not run. */
    const struct wire_result *known;
    struct wire_op op; /* Its key is as nodes know it, and valid until the next router_key_in. */
};

/* Gets the next step. False: there is none. A plan with a condition begins with a CHECK for each key.
 * If one of these fails, no further step may run. */
bool router_steps_next(struct router_steps *steps, struct router_step *ret_step);

/* The result of the plan's operations for an absent key. NULL: they could create the key, so a key
 * that is too long is an error. */
const struct wire_result *router_steps_absent(const struct router_plan *plan);

/* ---- From results to the reply ---- */

enum router_reply_form {
    ROUTER_FORM_ONE_KEY, /* The plan's function makes the reply. */
    ROUTER_FORM_VALUES,
    ROUTER_FORM_SUM,
    ROUTER_FORM_OK,
    ROUTER_FORM_CONDITION, /* 1 if the CHECKs have held, else 0. */
};

/* The keys that reads have found, and those that they have not. */
struct router_lookups {
    uint32_t hits, misses;
};

static inline void router_lookups_add(struct router_lookups *to, struct router_lookups lookups)
{
    to->hits += lookups.hits;
    to->misses += lookups.misses;
}

/* Borrows nothing from the plan or its words. */
struct router_results {
    enum router_reply_form form;
    uint32_t count, step_count; /* The results so far, and all. */
    int64_t sum;
    bool looks_up; /* The results tell whether the keys exist, and the client has asked for that. */
    struct router_lookups lookups;
    router_key_reply *reply;
    struct router_key_result context; /* For `reply`; it lacks the result and the clock. */
};

void router_results_init(struct router_results *results, const struct router *router,
                         const struct router_command *command, const struct router_plan *plan,
                         unsigned protocol);
/* Takes the result of a step, with the clock of its group. With ROUTER_FORM_VALUES each result adds to
 * `out`, so results must come in the order of the steps. Otherwise they may come in any order, and
 * only the last one writes. */
void router_results_add(struct router_results *results, const struct wire_result *result,
                        uint64_t clock, struct base_builder *out);
/* Writes the reply of a plan whose CHECK has failed. */
void router_results_decline(struct base_builder *out);

static inline bool router_results_are_complete(const struct router_results *results)
{
    return results->count == results->step_count;
}

#endif /* TORC_ROUTER_COMMAND_KEY_EXECUTOR_H */
