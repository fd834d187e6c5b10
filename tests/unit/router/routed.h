/*
 * tests/unit/router/routed -- a router in front of a trio with three shards, of which node n leads shard n. SLOWLOG keeps
 * commands from 20 ms on, and a request times out after a second. A test has one such cluster.
 */
#ifndef TORC_TESTS_UNIT_ROUTER_ROUTED_H
#define TORC_TESTS_UNIT_ROUTER_ROUTED_H

#include "router/router.h"
#include "tests/lib/trio_txn.h"
#include "lib/wire/waits.h"

enum { ROUTED_CLIENTS = 3, ROUTED_TIMEOUT_MS = 1000 };
/* The usual fault is shorter than an election timeout, and than the router's pause before another copy. */
enum { FAULT_MS = 100, SLACK_MS = 12 };

struct routed {
    struct trio *trio;
    struct router *router;
    struct trio_txn_keys keys;
    bool holds_requests, holds_replies; /* The network keeps these back. */
    bool loses_requests;                /* It loses all messages to nodes but HELLOs. */
    bool hides_explain_ms;              /* HELLOs lose that field, as they do at an older node. */
    size_t explained_size;              /* Bytes of Reply.waits so far. */
};

extern struct routed routed;

void routed_begin(void);
/* Each shard has one replica, so that a held disk stops one shard only. */
void routed_begin_apart(void);
void routed_end(void);
void routed_run(uint64_t ms);
/* Sends a command. $1, $2 and $3 stand for a key of that shard. */
void routed_send(uint32_t client, const char *line);
/* Runs until the client has got something, and returns all that it has got since the last call. */
const char *routed_await(uint32_t client);
/* Both. */
const char *routed_ask(uint32_t client, const char *line);

struct routed_entry {
    uint64_t took_us;
    struct wire_waits waits;
};
/* Returns the newest entry of SLOWLOG with this command. Asserts that its parts are sorted and add up. */
struct routed_entry routed_slow(const char *command);
const char *routed_describe(const struct wire_waits *waits);
/* The newest such command has waited about so long for the cause. */
struct wire_waits routed_expect_part(const char *command, enum wire_cause cause, uint64_t ms);
/* The newest such command has waited for little else than the cause, on the node that leads the shard. */
void routed_expect(const char *command, enum wire_cause cause, uint32_t shard);
void routed_release_disk_after(uint32_t node, uint64_t ms);
void routed_hold_disk(uint32_t node, uint64_t ms);
void routed_hold_network(bool *holds, uint64_t ms);
/* A transaction waits for its third shard, and meanwhile keeps a key of its second locked. */
void routed_lock_key_2(void);

#define EXPECT_REPLY(client, text) cr_assert_str_eq(routed_await(client), text)
#define EXPECT_ERROR(client)       cr_assert_eq(routed_await(client)[0], '-')

#endif /* TORC_TESTS_UNIT_ROUTER_ROUTED_H */
