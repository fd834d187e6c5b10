#include "tests/cost/traffic/traffic.h"

#include <criterion/criterion.h>

enum { FEW = 3, MANY = 24 };

#define EXPECT_AT_MOST(value, bound)                                                               \
    cr_expect_leq(value, bound, #value " is %.3f, more than %.3f", value, (double)(bound))

static void expect_operations_scale(struct traffic_rate few, struct traffic_rate many)
{
    /* Pipelines travel in batches. */
    cr_expect_gt(few.peer_messages, 0);
    EXPECT_AT_MOST(few.messages, 0.1);
    /* An operation concerns the replicas of one shard, however many nodes there are. But a node
     * shares its shards with four peers instead of two, so a message carries fewer shards. */
    EXPECT_AT_MOST(many.peer_messages, 1.6 * few.peer_messages);
    EXPECT_AT_MOST(many.bytes, 1.15 * few.bytes);
    /* A router splits the commands of a turn into one message for each leader. */
    EXPECT_AT_MOST(many.messages - many.peer_messages,
                   1.25 * MANY / FEW * (few.messages - few.peer_messages));
}

Test(traffic, grows_no_faster_than_the_design_allows)
{
    struct traffic few = traffic_measure(FEW), many = traffic_measure(MANY);
    expect_operations_scale(few.set, many.set);
    expect_operations_scale(few.get, many.get);
    /* Heartbeats depend on a node's replicas alone. Each further node costs one small pulse a second. */
    cr_expect_gt(few.idle.messages, 0);
    /* The sequencer renews its term with two voters four times a second, and a router its session twice. */
    EXPECT_AT_MOST(few.idle.messages, 100 + 2.0 * (2 * 4 + 2) / FEW);
    EXPECT_AT_MOST(many.idle.messages, 1.2 * few.idle.messages + (MANY - FEW));
    EXPECT_AT_MOST(many.idle.bytes, 1.2 * few.idle.bytes + 128 * (MANY - FEW));
}
