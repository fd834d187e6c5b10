/*
 * tests/cost/width/main -- lets width_test.py be the clients of a cluster on a virtual clock (README.md).
 *
 * It reads orders from its standard input. Each is a line with a word and two numbers:
 *
 *     send CLIENT SIZE    gives the router the bytes that follow
 *     receive CLIENT 0    runs until the client has bytes. Prints their size on a line, and then the bytes
 *     pause 0 US          runs for so long
 *     count 0 0           prints the requests and bytes of the router so far
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "tests/cost/traffic/cluster.h"

enum {
    NODE_COUNT = 3,
    CLIENT_COUNT = 1024,
    STEP_US = 50,
    WAIT_STEPS_MAX = 60 * 1000 * 1000 / STEP_US,
};

struct meter {
    struct traffic_cluster *cluster;
    struct base_builder replies[CLIENT_COUNT];
    uint64_t bytes;
};

static void reply_take(void *context, uint32_t client, struct base_bytes bytes)
{
    struct meter *meter = context;
    base_builder_append(&meter->replies[client], bytes);
}

static void commands_send(struct meter *meter, uint32_t client, size_t size)
{
    struct base_builder commands = base_builder_empty(base_allocator_system());
    size_t got = fread(base_builder_grow(&commands, size), 1, size, stdin);
    TORC_ASSERT(got == size);
    traffic_cluster_send(meter->cluster, client, base_builder_bytes(&commands));
    base_builder_fini(&commands);
}

static void replies_print(struct meter *meter, uint32_t client)
{
    struct base_builder *replies = &meter->replies[client];
    for (uint64_t steps = 0; replies->size == 0; steps++) {
        TORC_ASSERT(steps < WAIT_STEPS_MAX);
        traffic_cluster_step(meter->cluster);
    }
    printf("%zu\n", replies->size);
    fwrite(replies->data, 1, replies->size, stdout);
    base_builder_clear(replies);
}

static void counts_print(struct meter *meter)
{
    meter->bytes += traffic_cluster_take_counts(meter->cluster).router_bytes;
    printf("%" PRIu64 " %" PRIu64 "\n", traffic_cluster_requests(meter->cluster), meter->bytes);
}

int main(void)
{
    static struct meter meter;
    for (uint32_t i = 0; i < CLIENT_COUNT; i++)
        meter.replies[i] = base_builder_empty(base_allocator_system());
    meter.cluster = traffic_cluster_new(&(struct traffic_setup){.node_count = NODE_COUNT,
                                                                .shard_count = NODE_COUNT,
                                                                .clients_per_router = CLIENT_COUNT,
                                                                .spreads_leaders = true,
                                                                .sink = {reply_take, &meter}});
    traffic_cluster_set_pace(meter.cluster, STEP_US, false /* syncs_at_once */);
    for (char line[64]; fgets(line, sizeof(line), stdin) != NULL; fflush(stdout)) {
        char *at = line + strcspn(line, " ");
        uint32_t client = (uint32_t)strtoul(at, &at, 10);
        uint64_t number = strtoull(at, NULL, 10);
        TORC_ASSERT(client < CLIENT_COUNT);
        if (line[0] == 's')
            commands_send(&meter, client, number);
        else if (line[0] == 'r')
            replies_print(&meter, client);
        else if (line[0] == 'c')
            counts_print(&meter);
        for (uint64_t us = 0; line[0] == 'p' && us < number; us += STEP_US)
            traffic_cluster_step(meter.cluster);
    }
    traffic_cluster_free(meter.cluster);
    for (uint32_t i = 0; i < CLIENT_COUNT; i++)
        base_builder_fini(&meter.replies[i]);
    return 0;
}
