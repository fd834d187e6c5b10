/*
 * tests/lib/forget_leader -- makes a courier forget a leader at once. A real courier notices a dead leader only
 * after timeouts and a search. A test of what comes after that search skips it with this function.
 */
#ifndef TORC_TESTS_LIB_FORGET_LEADER_H
#define TORC_TESTS_LIB_FORGET_LEADER_H

#include "router/courier/courier.h"

/* In each group that the peer leads, the courier gives up the sent requests, and asks the replicas who leads. */
void forget_leader(const struct router_courier *courier, uint32_t peer);

#endif /* TORC_TESTS_LIB_FORGET_LEADER_H */
