#include "ring/cluster/addresses.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "tests/lib/counting.h"

static struct counting counting;
static struct cluster_addresses table;
static struct cluster_map_node nodes[3];

static void begin(void)
{
    table = (struct cluster_addresses){.allocator = counting_init(&counting)};
    for (uint32_t i = 0; i < 3; i++) {
        nodes[i].id = i + 1;
        snprintf(nodes[i].address, CLUSTER_ADDRESS_SIZE, "tcp://old:%u", i + 1);
    }
}

static void end(void)
{
    cluster_addresses_fini(&table);
    counting_fini(&counting);
}

TestSuite(cluster_addresses, .init = begin, .fini = end);

/* `in_map_since`: 0 if the map does not have the address yet. */
static bool hear(uint32_t node, const char *address, uint64_t number, uint64_t in_map_since)
{
    Torc__Wire__NodeAddress message = TORC__WIRE__NODE_ADDRESS__INIT, *list = &message;
    message.node = node;
    message.address = (char *)(uintptr_t)address;
    message.number = number;
    message.map_version = in_map_since;
    message.in_map = in_map_since != 0;
    return cluster_addresses_merge(&table, &list, 1, &(struct cluster_nodes){nodes, 3});
}

/* The highest number wins, in whichever order announcements arrive. */
Test(cluster_addresses, the_newest_announcement_counts)
{
    cr_assert(hear(1, "tcp://b:1", 2, 0));
    cr_assert_not(hear(1, "tcp://a:1", 1, 0));
    cr_assert_not(hear(1, "tcp://b:1", 2, 0));
    cr_assert_str_eq(cluster_addresses_of(&table, &nodes[0], 9), "tcp://b:1");
    cr_assert_str_eq(cluster_addresses_of(&table, &nodes[1], 9), "tcp://old:2");
}

/* Once the map has had the address, only older maps are overridden: a later change of the map counts. */
Test(cluster_addresses, the_map_counts_again_once_it_has_the_address)
{
    cr_assert(hear(1, "tcp://a:1", 1, 5));
    cr_assert_str_eq(cluster_addresses_of(&table, &nodes[0], 4), "tcp://a:1");
    cr_assert_str_eq(cluster_addresses_of(&table, &nodes[0], 5), "tcp://old:1");
}

/* Nothing is kept about strangers, and no text that could break a log line. */
Test(cluster_addresses, bad_announcements_are_ignored)
{
    cr_assert_not(hear(4, "tcp://a:1", 1, 0));
    cr_assert_not(hear(1, "", 1, 0));
    cr_assert_not(hear(1, "replaced:1", 1, 0));
    cr_assert_not(hear(1, "tcp://a\n:1", 1, 0));
    char name[CLUSTER_ADDRESS_SIZE + 1];
    snprintf(name, sizeof(name), "tcp://%0248d:1", 0);
    cr_assert_not(hear(1, name, 1, 0));
    snprintf(name, sizeof(name), "tcp://%0247d:1", 0);
    cr_assert(cluster_address_is_valid(name));
    for (uint32_t id = 1; id <= CLUSTER_MAP_NODES_MAX + 1; id++)
        cr_assert_eq(cluster_addresses_put(&table, &(struct cluster_address){.node = id}),
                     id <= CLUSTER_MAP_NODES_MAX);
    cluster_addresses_prune(&table, &(struct cluster_nodes){nodes, 3});
    cr_assert_eq(table.count, 3);
}

/* A node loses its address to one that announces it, unless that one is being removed. */
Test(cluster_addresses, no_address_is_given_twice)
{
    hear(2, "tcp://old:1", 1, 0);
    hear(3, "tcp://old:1", 1, 0);
    nodes[2].state = CLUSTER_NODE_REMOVED;
    cluster_addresses_apply(&table, nodes, 3, 1);
    cr_assert_str_eq(nodes[0].address, "moving:1");
    cr_assert_str_eq(nodes[1].address, "tcp://old:1");
    cr_assert_str_eq(nodes[2].address, "moving:3");
}

/* A process needs an announcement if it has an older one, or if its map lacks the address. */
Test(cluster_addresses, news_is_what_changes_the_receiver)
{
    static struct cluster_addresses_message theirs;
    hear(1, "tcp://a:1", 1, 0);
    cluster_addresses_write(&table, &theirs);
    cr_assert_not(cluster_addresses_has_news(&table, theirs.pointers, 1, 4));
    hear(1, "tcp://a:1", 2, 5);
    cr_assert(cluster_addresses_has_news(&table, theirs.pointers, 1, 9));
    cr_assert(cluster_addresses_has_news(&table, NULL, 0, 4));
    cr_assert_not(cluster_addresses_has_news(&table, NULL, 0, 5));
}
