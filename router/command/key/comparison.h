/*
 * router/command/key/comparison -- the conditions of SET and DELEX on a key's value, and DIGEST.
 *
 * Shards know IFEQ, so a lock is renewed and released by one operation. For the other conditions the router
 * reads the value in a transaction.
 */
#ifndef TORC_ROUTER_COMMAND_KEY_COMPARISON_H
#define TORC_ROUTER_COMMAND_KEY_COMPARISON_H

#include "router/command/key/plan.h"

enum router_comparison {
    ROUTER_NO_COMPARISON,
    ROUTER_IF_EQUAL, /* Never in a plan: it becomes the condition of the operation. */
    ROUTER_IF_UNEQUAL,
    ROUTER_IF_DIGEST,
    ROUTER_IF_OTHER_DIGEST,
    ROUTER_IF_UNKNOWN, /* DELEX reports a wrong word only if the key is a string. */
};

/* ROUTER_NO_COMPARISON: the word is none of IFEQ, IFNE, IFDEQ and IFDNE. */
enum router_comparison router_comparison_read(struct base_bytes word);

/* Gives the comparison with the word at this index to a plan whose PUT or DELETE is complete otherwise. Call
 * it last, since it may put the operation's value into planning->error. False: as router_planning_fits. */
bool router_planning_compare(struct router_planning *planning, enum router_comparison comparison,
                             size_t word);

/* Whether the plan's operation may run. `found` is the result of a GET of its key. If not, the reply was
 * written. */
bool router_comparison_holds(const struct router_plan *plan, const struct base_bytes *args,
                             const struct router_key_result *found, struct base_builder *out);

#endif /* TORC_ROUTER_COMMAND_KEY_COMPARISON_H */
