/*
 * tests/unit/router/with_shard -- a router whose only shard is a state machine in the same process. Both
 * make pages of 128 bytes. A test has one such cluster, with the connections 0 to 3.
 */
#ifndef TORC_TESTS_UNIT_ROUTER_WITH_SHARD_H
#define TORC_TESTS_UNIT_ROUTER_WITH_SHARD_H

#include "router/router.h"
#include "tests/unit/collection/on_machine.h"

struct with_shard {
    struct fixture fixture;
    struct router *router;
    bool loses_wakes;
    unsigned reads, writes; /* Requests since the last command. */
    unsigned rounds;        /* Turns since then in which the router has sent anything. */
};

extern struct with_shard with_shard;

void with_shard_begin(void);

/* Also asserts that the deletion of all keys leaves no page. */
void with_shard_end(void);

/* Sends lines, and runs turns until nothing moves. Fails unless the client has got exactly `reply` since
 * the last call. In both texts a bar stands for the end of a line. Empty `lines` send nothing. */
void with_shard_expect(size_t client, const char *lines, const char *reply);

void with_shard_wait(uint64_t ms);

#endif /* TORC_TESTS_UNIT_ROUTER_WITH_SHARD_H */
