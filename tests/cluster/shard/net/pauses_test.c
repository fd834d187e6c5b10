/*
 * pauses_test [ROUNDS] -- stops nodes for some seconds and lets them go on, again and again, under
 * the load of 64 clients. Meanwhile their peers may have closed the connections. No process ends,
 * and the cluster serves between the pauses.
 */
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"

enum {
    NODES = 3,
    CLIENTS = 64,
    KEYS = 10000,
    ROUNDS = 2,
    STOPPED = 1,
    PAUSE_MS = 3500, /* Every other pause is two seconds longer. */
    OPS = 2000,      /* Operations that clients must finish between two pauses. */
    CLIENT_MS = 5000,
    WAIT_MS = 60000,
};

struct load {
    uint16_t port;
    atomic_bool stop;
    atomic_uint_fast64_t acknowledged;
};

static void *run_client(void *context)
{
    struct load *load = context;
    struct client *client = client_open(load->port, CLIENT_MS);
    unsigned state = (unsigned)(uintptr_t)client;
    while (!atomic_load(&load->stop)) {
        char key[16];
        int number = rand_r(&state);
        snprintf(key, sizeof(key), "k%d", number % KEYS);
        struct client_answer answer = number & 1 << 20
                                          ? client_command(client, "GET", key, NULL)
                                          : client_command(client, "SET", key, key, NULL);
        if (answer.outcome == CLIENT_OK)
            atomic_fetch_add(&load->acknowledged, 1);
    }
    client_close(client);
    return NULL;
}

struct progress {
    struct load *load;
    uint64_t acknowledged, not_before_ms;
};

static bool has_progressed(void *context)
{
    const struct progress *progress = context;
    return cluster_now_ms() >= progress->not_before_ms &&
           atomic_load(&progress->load->acknowledged) >= progress->acknowledged;
}

static void wait_progress(struct load *load, uint64_t more, uint64_t pause_ms)
{
    struct progress progress = {load, atomic_load(&load->acknowledged) + more,
                                cluster_now_ms() + pause_ms};
    cluster_wait(has_progressed, &progress, pause_ms + WAIT_MS, "more operations are acknowledged");
}

/* Stops the next nodes in turn, and lets them go on after the pause. */
static void pause_nodes(const struct cluster *cluster, struct load *load, unsigned round)
{
    char ids[STOPPED][CLUSTER_ID_SIZE];
    for (unsigned i = 0; i < STOPPED; i++) {
        snprintf(ids[i], sizeof(ids[i]), "s%u", 1 + (round * STOPPED + i) % NODES);
        cluster_signal(cluster, ids[i], SIGSTOP);
    }
    wait_progress(load, 0, PAUSE_MS + round % 2 * 2000);
    for (unsigned i = 0; i < STOPPED; i++)
        cluster_signal(cluster, ids[i], SIGCONT);
}

int main(int argc, char **argv)
{
    static struct cluster cluster;
    struct cluster_process before[CLUSTER_NODES_MAX + 1], after[CLUSTER_NODES_MAX + 1];
    struct cluster_options options = {.nodes = NODES, .shards = NODES};
    unsigned rounds = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : ROUNDS;
    pthread_t clients[CLIENTS];
    cluster_start(&cluster, &options);
    struct load load = {.port = cluster.port};
    size_t count = cluster_processes(&cluster, before);
    for (unsigned i = 0; i < CLIENTS; i++)
        CLUSTER_CHECK(pthread_create(&clients[i], NULL, run_client, &load) == 0);
    for (unsigned round = 0; round < rounds; round++) {
        wait_progress(&load, OPS, 0);
        pause_nodes(&cluster, &load, round);
    }
    cluster_wait_served(&cluster, WAIT_MS);
    wait_progress(&load, OPS, 0);
    atomic_store(&load.stop, true);
    for (unsigned i = 0; i < CLIENTS; i++)
        pthread_join(clients[i], NULL);
    CLUSTER_CHECK(cluster_processes(&cluster, after) == count);
    for (size_t i = 0; i < count; i++)
        CLUSTER_CHECK(after[i].running && after[i].pid == before[i].pid);
    cluster_wait_converged(&cluster, WAIT_MS);
    printf("%u pauses, %lu operations\n", rounds * STOPPED,
           (unsigned long)atomic_load(&load.acknowledged));
    cluster_stop(&cluster);
    return 0;
}
