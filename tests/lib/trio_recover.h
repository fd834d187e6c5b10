/*
 * tests/lib/trio_recover -- sends the steps of a recovery to the nodes of a trio, one by one, so that a test can
 * stop between any two. The trio has one data group.
 */
#ifndef TORC_TESTS_LIB_TRIO_RECOVER_H
#define TORC_TESTS_LIB_TRIO_RECOVER_H

#include "tests/lib/trio_map.h"

/* Starts a trio with one shard. `consensus` is an enum cluster_consensus. */
struct trio *trio_recover_new(uint32_t consensus, uint32_t lease_ms);

/* Returns a step of the run with this number. FENCE and FORCE name both groups. */
Torc__Wire__Recover trio_step(Torc__Wire__Recover__Step step, uint32_t number);
/* Returns a FENCE. Bit n - 1 of `survivors` stands for node n. Valid until the next call. */
Torc__Wire__Recover trio_fence(struct trio *trio, uint32_t number, unsigned survivors);

/* Sends the request once. The answer is valid until the next call. */
const Torc__Wire__RecoverReply *trio_ask(struct trio *trio, uint32_t id,
                                         Torc__Wire__Recover request);
/* Repeats the request until the answer does not say to ask again. */
const Torc__Wire__RecoverReply *trio_finish(struct trio *trio, uint32_t id,
                                            Torc__Wire__Recover request);
/* Returns the node's answer to LOOK, likewise. */
const Torc__Wire__RecoverLook *trio_look(struct trio *trio, uint32_t id);

/* These take step 3, and steps 3 to 6, after node `id` has forced both groups. */
void trio_change_members(struct trio *trio, uint32_t id, uint32_t number, unsigned survivors);
void trio_open(struct trio *trio, uint32_t id, uint32_t number, unsigned survivors);

/* Write and read a key whose value is the key itself. False: no such answer came. */
bool trio_put_key(struct trio *trio, uint32_t id, const char *key);
bool trio_has_key(struct trio *trio, uint32_t id, const char *key);

#endif /* TORC_TESTS_LIB_TRIO_RECOVER_H */
