/*
 * Counts what the ordering shard and an ordinary shard log for each round (docs/understand/transactions.md#rounds), in a simulated
 * cluster (cluster.h) with a shard for each node. Each client sends pipelines of SETs in the default order, and waits
 * for their replies. Fails if a command fails, or if the costs grow faster than the manual says.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "lib/wire/round.h"
#include "tests/cost/traffic/cluster.h"

enum {
    CLIENTS_PER_ROUTER = 16,
    CLIENTS_MAX = CLUSTER_MAP_NODES_MAX / TRAFFIC_NODES_PER_ROUTER * CLIENTS_PER_ROUTER,
    PIPELINE = 16,
    PIPELINES = 3, /* Each client sends so many as a warm-up, and again in the count. */
    VALUE_SIZE = 100,
    STAGGER_MS = 13, /* About the time of a round, so that clients and routers are not in step. */
    LOAD_MS_MAX = 5000,
    REPLICAS = 3,
    ORDERER = 1,
};

/* The sums over all replicas of some shards. */
struct logged {
    uint64_t entries, requests, bytes;
};

struct counts {
    struct logged orderer, others;
    uint64_t decisions, decision_bytes, prepares, prepared_ops;
    uint64_t commits, list_bytes, places, places_most;
};

struct run {
    struct traffic_cluster *cluster;
    uint32_t key_count;
    struct client {
        uint32_t pipelines;
        size_t awaited_size;
    } clients[CLIENTS_MAX];
    struct counts counts;
};

static void count_list(struct counts *counts, struct base_bytes value)
{
    struct base_bytes list;
    uint32_t orderer;
    uint64_t places = 0;
    bool is_read = wire_round_commit_read(value, &orderer, &list);
    TORC_ASSERT(is_read && orderer == ORDERER);
    counts->commits++;
    counts->list_bytes += list.size;
    while (wire_round_place_next(&list, &(struct wire_round_place){0}))
        places++;
    counts->places += places;
    counts->places_most = base_max(counts->places_most, places);
}

static void count_entry(void *context, uint32_t shard, struct base_bytes bytes)
{
    struct counts *counts = context;
    struct logged *logged = shard == ORDERER ? &counts->orderer : &counts->others;
    struct wire_entry entry;
    if (shard == CLUSTER_PLACEMENT_GROUP || wire_entry_read(bytes, &entry) != TORC_OK)
        return;
    logged->entries++;
    logged->requests += entry.request_count;
    logged->bytes += bytes.size;
    for (struct base_bytes rest = entry.requests; rest.size > 0;) {
        const struct wire_request request = wire_request_reread(rest);
        struct wire_op step;
        size_t size = request.encoded.size;
        rest = base_bytes_of(rest.data + size, rest.size - size);
        (void)wire_op_next(&request, &(size_t){0}, &step);
        if (step.type == WIRE_OP_ROUND_PREPARE) {
            counts->prepares++;
            counts->prepared_ops += request.op_count - 1U;
        } else if (step.type == WIRE_OP_ROUND_DECIDE) {
            counts->decisions++;
            counts->decision_bytes += size;
        } else if (step.type == WIRE_OP_ROUND_COMMIT) {
            count_list(counts, step.value);
        }
    }
}

static void take_replies(void *context, uint32_t index, struct base_bytes bytes)
{
    struct client *client = &((struct run *)context)->clients[index];
    if (memchr(bytes.data, '-', bytes.size) != NULL) {
        fprintf(stderr, "FAILED: a client gets %.*s", (int)bytes.size, (const char *)bytes.data);
        exit(1);
    }
    TORC_ASSERT(bytes.size <= client->awaited_size);
    client->awaited_size -= bytes.size;
}

static void send_pipeline(struct run *run, uint32_t index)
{
    char commands[PIPELINE * (VALUE_SIZE + 32)];
    size_t size = 0;
    for (uint32_t i = 0; i < PIPELINE; i++)
        size += (size_t)snprintf(commands + size, sizeof(commands) - size, "SET key%013u %0*u\r\n",
                                 run->key_count++, VALUE_SIZE, i);
    run->clients[index].pipelines++;
    run->clients[index].awaited_size = PIPELINE * (sizeof("+OK\r\n") - 1);
    traffic_cluster_send(run->cluster, index, base_bytes_of(commands, size));
}

/* Returns the number of SETs. */
static uint64_t run_load(struct run *run)
{
    uint32_t count = traffic_cluster_client_count(run->cluster);
    run->counts = (struct counts){0};
    for (uint32_t i = 0; i < count; i++)
        run->clients[i].pipelines = 0;
    for (uint32_t ms = 0, done = 0; done < count; ms++) {
        TORC_ASSERT(ms < LOAD_MS_MAX);
        done = 0;
        for (uint32_t i = 0; i < count; i++) {
            if (run->clients[i].awaited_size > 0 || ms < i / CLIENTS_PER_ROUTER % STAGGER_MS)
                continue;
            if (run->clients[i].pipelines < PIPELINES)
                send_pipeline(run, i);
            else
                done++;
        }
        traffic_cluster_step(run->cluster);
    }
    return (uint64_t)count * PIPELINES * PIPELINE;
}

static double ratio(uint64_t sum, uint64_t count)
{
    return (double)sum / (double)count;
}

static void print_logged(const char *name, struct logged logged, uint64_t divisor)
{
    printf("%s logs for each round: %.2f entries, %.2f requests, %.0f bytes\n", name,
           ratio(logged.entries, divisor), ratio(logged.requests, divisor),
           ratio(logged.bytes, divisor));
}

static void print_counts(const struct counts *counts, uint32_t nodes, uint64_t sets)
{
    printf("%.0f SETs, %.0f rounds, each with %.0f SETs in %.0f shards\n", (double)sets,
           ratio(counts->decisions, REPLICAS), ratio(counts->prepared_ops, counts->decisions),
           ratio(counts->prepares, counts->decisions));
    print_logged("the ordering shard", counts->orderer, counts->decisions);
    print_logged("an ordinary shard", counts->others, counts->decisions * (nodes - 1));
    printf("a decision has %.0f bytes\n", ratio(counts->decision_bytes, counts->decisions));
    printf("a commit lists %.1f rounds in %.0f bytes, and at most %.0f rounds\n",
           ratio(counts->places, counts->commits), ratio(counts->list_bytes, counts->commits),
           (double)counts->places_most);
    printf("a SET of %d bytes takes %.0f bytes of a log, of which the lists are %.0f\n", VALUE_SIZE,
           ratio(counts->orderer.bytes + counts->others.bytes, sets * REPLICAS),
           ratio(counts->list_bytes, sets * REPLICAS));
}

static bool holds(bool is_true, const char *claim)
{
    if (!is_true)
        fprintf(stderr, "FAILED: %s\n", claim);
    return is_true;
}

int main(int argc, char **argv)
{
    uint32_t nodes = argc == 3 ? (uint32_t)strtoul(argv[1], NULL, 10) : 0;
    uint32_t routers = argc == 3 ? (uint32_t)strtoul(argv[2], NULL, 10) : 0;
    if (nodes > CLUSTER_MAP_NODES_MAX || routers == 0 ||
        routers > nodes / TRAFFIC_NODES_PER_ROUTER) {
        fprintf(stderr, "usage: rounds_test NODES ROUTERS, with %d nodes or more for each router\n",
                TRAFFIC_NODES_PER_ROUTER);
        return 2;
    }
    static struct run run;
    const struct counts *counts = &run.counts;
    run.cluster =
        traffic_cluster_new(&(struct traffic_setup){.node_count = nodes,
                                                    .shard_count = nodes,
                                                    .router_count = routers,
                                                    .clients_per_router = CLIENTS_PER_ROUTER,
                                                    .spreads_leaders = true,
                                                    .sink = {take_replies, &run},
                                                    .logs = {count_entry, &run.counts}});
    (void)run_load(&run); /* Meanwhile the routers find the leaders. */
    uint64_t sets = run_load(&run);
    traffic_cluster_free(run.cluster);
    print_counts(counts, nodes, sets);
    bool passes =
        holds(ratio(counts->prepared_ops, sets * REPLICAS) > 0.9, "the SETs go in rounds");
    passes &= holds(counts->places_most <= 4 * routers, "a list has four rounds of each router");
    passes &= holds(counts->orderer.requests * (nodes - 1) <= 2 * counts->others.requests,
                    "the ordering shard logs at most twice the requests of another");
    return passes ? 0 : 1;
}
