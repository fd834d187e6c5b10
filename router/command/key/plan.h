/*
 * router/command/key/plan -- makes operations on keys of the words of a command. It depends only on
 * the words and the limits, and not on groups, time or connections.
 *
 * The row of an OPERATION command says all that its plan needs. A KEY command has a function
 * (router_plan_function). That gets a router_planning, and fills in planning->plan: the operation,
 * and the function that makes the reply of its result. These functions are in string.c, comparison.c, number.c,
 * bitmap.c, expiry.c, object.c and restore.c. executor.h carries a plan out.
 */
#ifndef TORC_ROUTER_COMMAND_KEY_PLAN_H
#define TORC_ROUTER_COMMAND_KEY_PLAN_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "lib/base/bytes.h"
#include "router/command/command.h"
#include "router/resp/empty_key.h"
#include "router/command/key/reply.h"
#include "lib/wire/op.h"

struct router_plan {
    struct wire_op op;       /* The first operation. The others differ only in key and value. */
    router_key_reply *reply; /* Writes the reply, if there is one key. */
    const char *error;       /* For `reply`. */
    /* The reply for several keys is an array of their values, or the sum of their numbers, or else
     * OK. */
    bool lists_values, adds_up;
    bool replies_one; /* The reply is 1, or 0 if `if_all` does not hold. */
    uint8_t
        if_all; /* enum wire_condition. The command does nothing unless that holds for all its keys. */
    uint8_t comparison; /* enum router_comparison. The router checks it before the one operation. */
    bool writes_first;  /* COMPUTED: the command writes the first key. */
    uint32_t compared_word; /* For `comparison`: the index of its value or digest. */

    /* Set by router_plan_make. The function of a command whose words say where the keys are corrects them. */
    bool writes;
    size_t op_count;     /* One for each key. */
    size_t first_key;    /* The index of its word. */
    size_t key_step;     /* Words from key to key; with 2 a value follows each key. */
    size_t size;         /* Bytes of the keys and values that are sent to nodes. */
    size_t key_size_max; /* Longer keys cannot exist. */
};

/* The input of a command's function, and the plan that it fills in. */
struct router_planning {
    const struct router_command *command;
    const struct base_bytes *args;
    size_t arg_count;
    const struct wire_limits *limits;
    struct router_plan *plan;
    struct base_builder *error;
};

/*
 * Makes the plan of a command with its function. The number of words must fit the command. False:
 * the words are wrong, and Redis's error was appended to `error`. The plan points into `args`, and
 * for RESTORE into `error`, which then has the unpacked value.
 *
 * If limits->request_size_max is 0, there is no map yet, and the limits are only a guess. Then long
 * keys are sent to the nodes, which refuse them if they are too long.
 */
bool router_plan_make(const struct router_command *command, router_plan_function *function,
                      const struct base_bytes *args, size_t arg_count,
                      const struct wire_limits *limits, struct router_plan *ret_plan,
                      struct base_builder *error);
/* Operation i of a plan. It points into `args`. */
static inline struct wire_op router_plan_op(const struct router_plan *plan,
                                            const struct base_bytes *args, size_t i)
{
    TORC_ASSERT(i < plan->op_count);
    struct wire_op op = plan->op;
    size_t word = plan->first_key + i * plan->key_step;
    op.key = router_key_stored(args[word]);
    if (plan->key_step == 2)
        op.value = args[word + 1];
    return op;
}

/* Whether the plan's operation on key i cannot create that key. Only then may the key be longer than
 * key_size_max: it cannot exist, so the operation treats it as absent. */
bool router_plan_takes_long_key(const struct router_plan *plan, size_t i);

/* The function of all OPERATION commands. It makes the plan from the command's row. */
router_plan_function router_plan_of_row;
/* The function of an OPERATION, KEY or COMPUTED command. NULL: it is of another kind. */
router_plan_function *router_plan_function_of(const struct router_command *command);
/* Longer keys cannot exist. */
size_t router_key_size_max(const struct wire_limits *limits);

/* ---- Helpers for the functions of commands ---- */

/* Append an error, and return false. */
bool router_planning_fail(struct router_planning *planning, const char *text);
bool router_planning_fail_arity(struct router_planning *planning);
bool router_planning_fail_expiry(struct router_planning *planning);
/* False: the word is no integer; the error was appended. */
bool router_planning_integer(struct router_planning *planning, struct base_bytes word,
                             int64_t *ret_number);
/* Reads the time of an option such as EX into `op`. `unit` is what router_expiry_unit has returned. False: the
 * time is wrong; the error was appended. In string.c. */
bool router_planning_expiry(struct router_planning *planning, int unit, struct base_bytes word,
                            struct wire_op *op);
/* A shard stores any 64-bit Unix time. A time to live must leave room for the shard's clock, so that no operation of a
 * command fails after others have run. */
bool router_expiry_fits(enum wire_expiry_mode mode, int64_t time_ms);
/* Numbers EX, PX, EXAT and PXAT from 0 on. -1: the word is none of them. */
int router_expiry_unit(struct base_bytes word);
/* Whether keys and values are within the limits. If not, appends the error. router_plan_make calls
 * this after the function. A function that does something costly calls it before that. */
bool router_planning_fits(struct router_planning *planning);
/* Sets the type of the operation, and the function for the reply. Always returns true. */
bool router_planning_simple(struct router_planning *planning, enum wire_op_type type,
                            router_key_reply *reply);

#endif /* TORC_ROUTER_COMMAND_KEY_PLAN_H */
