/*
 * tests/unit/router/command/cluster/listed -- the router of routed.h with a cluster port at "s:1". The test takes the
 * place of the voters, and says which routers are listed.
 */
#ifndef TORC_TESTS_UNIT_ROUTER_COMMAND_CLUSTER_LISTED_H
#define TORC_TESTS_UNIT_ROUTER_COMMAND_CLUSTER_LISTED_H

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "router/command/cluster/port.h"
#include "tests/unit/router/routed.h"

static const char *listed_now;
static struct router_roster *listed_unused; /* It takes the lists of the real voters. */

/* A letter for each router, which must keep its place. '-' is a gap. */
static inline void listed_set(const char *letters)
{
    Torc__Wire__RosterEntry entries[4], *pointers[4];
    Torc__Wire__Roster message = TORC__WIRE__ROSTER__INIT;
    char addresses[4][8];
    for (size_t i = 0; letters[i] != '\0'; i++) {
        (void)snprintf(addresses[i], sizeof(addresses[i]), "%c:1", letters[i]);
        torc__wire__roster_entry__init(&entries[i]);
        entries[i].rank =
            router_roster_self(routed.router->roster)->rank + (i - strcspn(letters, "s")) * 0x10000;
        entries[i].address = entries[i].master_address = addresses[i];
        if (letters[i] != '-')
            pointers[message.n_entries++] = &entries[i];
    }
    message.entries = pointers;
    message.has_entries = true;
    message.asked_us = routed.router->now_us;
    cr_assert(router_roster_take(routed.router->roster, 1 /* node */, &message));
    router_cluster_port_take_news(routed.router);
    listed_now = letters;
}

static inline void listed_pass(unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        routed_run(1000);
        listed_set(listed_now);
    }
}

/* As if the client connected to the cluster port now. */
static inline void listed_connect(uint32_t client)
{
    router_connection_at(routed.router, client)->opened_us = routed.router->now_us;
    router_connection_use_cluster_port(routed.router, client);
}

/* Gives the running router a cluster port, and puts client 0 on it. */
static inline void listed_open(const char *letters)
{
    routed.router->config.cluster_address = routed.router->config.master_address = "s:1";
    router_cluster_port_init(routed.router);
    listed_unused = router_roster_new(routed.router->allocator, "s:1", "s:1");
    router_courier_keep_roster(routed.router->courier, listed_unused);
    listed_set("");
    listed_set(letters);
    listed_pass(2);
    listed_connect(0);
}

static inline void listed_begin(const char *letters)
{
    routed_begin_apart();
    listed_open(letters);
}

static inline void listed_end(void)
{
    router_roster_free(listed_unused);
    routed_end();
}

static inline const char *listed_ask(uint32_t client, const char *line)
{
    listed_set(listed_now);
    return routed_ask(client, line);
}

/* The letter of the router that has the key "kNUMBER" now. */
static inline char listed_owner(unsigned number)
{
    struct router_members members = router_roster_members(routed.router->roster);
    struct router_slots slots;
    char key[16];
    (void)snprintf(key, sizeof(key), "k%u", number);
    router_slots_share(members, &slots);
    return members.list[slots.owners[router_slot_of(base_bytes_text(key)) / ROUTER_BLOCK_SLOTS]]
        .address[0];
}

#endif /* TORC_TESTS_UNIT_ROUTER_COMMAND_CLUSTER_LISTED_H */
