/*
 * tests/sim/messages -- runs with --messages: clients publish and subscribe, and the checker `pubsub` judges what
 * arrives (record.h).
 *
 * Each router gets publishers and subscribers. They are connections without a socket, so the order of all commands,
 * replies and messages is exactly known. A program with libtorc only makes writes, for the sake of their events.
 */
#ifndef TORC_TESTS_SIM_MESSAGES_MESSAGES_H
#define TORC_TESTS_SIM_MESSAGES_MESSAGES_H

#include "router/router.h"

struct libtorc_call;
struct sim;
struct sim_head;
struct sim_router;
struct wire_request;

enum { MESSAGES_PUBLISHERS = 3, MESSAGES_PROBES = 6 }; /* For each router. The rest subscribe. */

/* Whether the run has only planned work. Its faults then stop one process at a time, and kill none. */
bool messages_are_planned(const struct sim *sim);
/* Whether the run begins with CONFIG SET. */
bool messages_change_setting(const struct sim *sim);

void messages_begin(struct sim *sim);
/* The event SIM_MESSAGES: lets idle clients send. With a group other than 0, it suspends that group's leader instead. */
void messages_step(struct sim *sim, uint32_t group);
/* Carries out an action for a connection that has no stream. Returns true if router_ready is due again. */
bool messages_act(struct sim *sim, struct sim_router *router, const struct router_action *action);
/* Takes a call of libtorc that has ended. False: it belongs to another client. */
bool messages_hear(struct sim *sim, const struct libtorc_call *call);
/* Whether an outage of these runs loses the network message. */
bool messages_drop(const struct sim *sim, const struct sim_head *head, uint8_t type);
/* Returns by how much a scenario delays a message that is sent now. */
uint64_t messages_delay_us(const struct sim *sim, const struct sim_head *head,
                           struct base_bytes bytes);
/* A leader proposes a request. */
void messages_note_proposed(struct sim *sim, uint32_t group, const struct wire_request *request);
/* Call it before the faults end. Time passes. */
void messages_stop(struct sim *sim);
/* Call it at rest: reads all keys, waits for the messages that are still due, and checks the record. Time passes. */
void messages_end(struct sim *sim);
void messages_free(struct sim *sim);

#endif /* TORC_TESTS_SIM_MESSAGES_MESSAGES_H */
