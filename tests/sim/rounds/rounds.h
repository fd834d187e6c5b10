/*
 * tests/sim/rounds -- the checker of rounds (docs/understand/transactions.md#rounds), and the faults that aim at their steps.
 *
 * The checker watches all runs. The faults happen only with --rounds.
 */
#ifndef TORC_TESTS_SIM_ROUNDS_ROUNDS_H
#define TORC_TESTS_SIM_ROUNDS_ROUNDS_H

#include "lib/wire/round.h"

struct sim;
struct sim_host;
struct sim_router;

/* ---- check.c ---- */

void rounds_init(struct sim *sim);
void rounds_fini(struct sim *sim);
/* A leader proposes an entry with this request, which may be of any kind. */
void rounds_note_proposed(struct sim *sim, uint32_t group, const struct wire_request *request);
/* A slot has left the record of a round, whose number has WIRE_ROUND_BIT. */
void rounds_check_record(struct sim *sim, uint32_t group, struct wire_client_id router,
                         uint64_t number, struct base_bytes answer);
/* After a replica has applied entries. */
void rounds_check_applied(struct sim *sim, const struct sim_host *host, uint32_t group);
/* At rest: returns what the rounds with a place have added to the counter with this index in sim->keys. */
int64_t rounds_added(const struct sim *sim, uint32_t key);
/* Prints the parts and places that the leaders still have. */
void rounds_report(struct sim *sim);
/* At rest. */
void rounds_check_end(struct sim *sim);

/* ---- faults.c ---- */

/* When a router first sends a request, which may be of any kind. */
void rounds_meet_request(struct sim *sim, struct sim_router *router,
                         const struct wire_request *request);
/* The event that follows such a request: the leader of the group dies. */
void rounds_kill_leader(struct sim *sim, uint32_t group);

#endif /* TORC_TESTS_SIM_ROUNDS_ROUNDS_H */
