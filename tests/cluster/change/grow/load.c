#include "tests/cluster/change/grow/load.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "tests/cluster/change/grow/walk.h"
#include "tests/cluster/lib/beside.h"
#include "tests/cluster/lib/workload.h"

#define REDIS_BENCHMARK "/usr/bin/redis-benchmark"

enum { MORE_OPS = 500, WAIT_MS = 120000, CLIENT_MS = 10000 };

struct load {
    uint16_t port; /* Port of the router that the test does not kill. */
    pid_t router;
    /* Clients of that router, and of the one that the test kills. */
    struct workload *steady, *shaken;
    pid_t benchmark; /* 0: not installed, so `many` loads the cluster instead. */
    struct workload *many;
    char log[SCRATCH_PATH_SIZE + 16]; /* Output of the benchmark. */
    struct walk *walk;
    pthread_t walker;
    atomic_bool ended;
    unsigned walks;
};

/* ---- Clients ---- */

/* redis-benchmark ends by itself at the first error or lost connection. */
static void benchmark_start(struct load *load, const struct cluster *cluster)
{
    char port[8];
    snprintf(port, sizeof(port), "%u", load->port);
    snprintf(load->log, sizeof(load->log), "%s/benchmark.log", cluster->scratch);
    const char *const argv[] = {REDIS_BENCHMARK, "-p", port,   "-c", "8",  "-d",
                                "100",           "-r", "2000", "-l", "-q", "-t",
                                "set,get,incr",  NULL};
    if (access(REDIS_BENCHMARK, X_OK) == 0) {
        load->benchmark = beside_start(load->log, argv);
        return;
    }
    struct workload_options many = {.port = load->port,
                                    .prefix = "many.",
                                    .threads = 8,
                                    .registers = 2000,
                                    .timeout_ms = CLIENT_MS,
                                    .ops_per_key_max = 500,
                                    .seed = 3};
    load->many = workload_start(&many);
}

static void *walk_on(void *context)
{
    struct load *load = context;
    for (; !atomic_load(&load->ended); load->walks++)
        walk_once(load->walk);
    return NULL;
}

struct load *load_start(const struct cluster *cluster, unsigned key_count)
{
    struct load *load = calloc(1, sizeof(*load));
    CLUSTER_CHECK(load != NULL);
    load->router = beside_router(cluster, &load->port);
    load->walk = walk_new(load->port, key_count);
    struct workload_options options = {.port = load->port,
                                       .prefix = "steady.",
                                       .threads = 4,
                                       .registers = 24,
                                       .counters = 8,
                                       .once_percent = 20,
                                       .timeout_ms = CLIENT_MS,
                                       .pause_us = 2000,
                                       .ops_per_key_max = 5000,
                                       .seed = 1};
    load->steady = workload_start(&options);
    options.port = cluster->port;
    options.prefix = "shaken.";
    options.threads = 2;
    options.seed = 2;
    load->shaken = workload_start(&options);
    benchmark_start(load, cluster);
    CLUSTER_CHECK(pthread_create(&load->walker, NULL, walk_on, load) == 0);
    return load;
}

void load_wait(struct load *load)
{
    workload_wait(load->steady, MORE_OPS, WAIT_MS);
}

/* ---- What they saw ---- */

static void benchmark_judge(struct load *load)
{
    char text[4096] = "";
    if (load->benchmark == 0)
        return;
    if (beside_runs(load->benchmark)) {
        beside_stop(load->benchmark);
        return;
    }
    FILE *log = fopen(load->log, "re");
    if (log != NULL && fseek(log, -(long)sizeof(text) + 1, SEEK_END) != 0)
        rewind(log);
    size_t size = log == NULL ? 0 : fread(text, 1, sizeof(text) - 1, log);
    cluster_fail("redis-benchmark saw a failure: %.*s", (int)size, text);
}

/* No request may have failed, so counters must be exact. */
static void steady_judge(struct workload *workload, const char *name)
{
    struct workload_counts counts = workload_counts(workload);
    printf("%s: acknowledged %lu, refused %lu, unknown %lu\n", name,
           (unsigned long)counts.acknowledged, (unsigned long)counts.refused,
           (unsigned long)counts.unknown);
    CLUSTER_CHECK(counts.refused == 0 && counts.unknown == 0);
    workload_check(workload);
    workload_free(workload);
}

void load_end(struct load *load)
{
    atomic_store(&load->ended, true);
    pthread_join(load->walker, NULL);
    benchmark_judge(load);
    workload_end(load->steady);
    workload_end(load->shaken);
    if (load->many != NULL)
        workload_end(load->many);
    steady_judge(load->steady, "the router that stays");
    if (load->many != NULL)
        steady_judge(load->many, "many clients");
    workload_check(load->shaken);
    workload_free(load->shaken);
    walk_once(load->walk);
    printf("%u walks over all keys\n", load->walks);
    CLUSTER_CHECK(load->walks > 0);
    walk_free(load->walk);
    beside_stop(load->router);
    free(load);
}
