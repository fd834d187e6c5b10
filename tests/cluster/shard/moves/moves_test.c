/*
 * Clients use the router and libtorc while vnodes move between shards in several rounds. No command
 * fails, counters are exact, transactions over several keys take effect as a whole, and SCAN,
 * DBSIZE and KEYS meet each key exactly once.
 */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/client/changes.h"
#include "admin/client/map.h"
#include "admin/client/messages.h"
#include "admin/client/target.h"
#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"
#include "tests/cluster/lib/seeds.h"
#include "tests/lib/long.h"

enum {
    SHARDS = 3,
    KEYS = 3000,    /* These keys do not change. */
    COUNTERS = 200, /* libtorc uses the second half. */
    ACCOUNTS = 50,  /* The sum of all accounts stays 0. */
    ALL = KEYS + COUNTERS + ACCOUNTS,
    THREADS = 4,
    ROUNDS = 3,  /* Without --long, the last one is left out. */
    MOVED = 400, /* Vnodes that move in each round. */
    ROUND_MS = 60000,
    CLIENT_MS = 20000,
};

struct test {
    struct cluster cluster;
    struct seeds seeds;
    struct admin_target target;
    bool ended;
    uint64_t added[COUNTERS]; /* Each element belongs to one thread. */
    uint64_t scans, transfers;
    uint64_t longest_us; /* Longest INCR through the router. */
};

static bool is_ended(const struct test *test)
{
    return __atomic_load_n(&test->ended, __ATOMIC_RELAXED);
}

static void counter_name(char name[16], unsigned index)
{
    snprintf(name, 16, "counter%u", index);
}

/* ---- Clients ---- */

static void *count_by_router(void *context)
{
    struct test *test = context;
    struct client *client = client_open(test->cluster.port, CLIENT_MS);
    for (unsigned i = 0; !is_ended(test); i = (i + 1) % (COUNTERS / 2)) {
        char name[16];
        counter_name(name, i);
        uint64_t before_ns = cluster_now_ns();
        struct client_answer answer = client_command(client, "INCR", name, NULL);
        uint64_t took_us = (cluster_now_ns() - before_ns) / 1000;
        test->longest_us = took_us > test->longest_us ? took_us : test->longest_us;
        if (answer.outcome != CLIENT_OK)
            cluster_fail("INCR: %.*s", (int)answer.bytes.size, (const char *)answer.bytes.data);
        CLUSTER_CHECK(answer.integer == (int64_t)++test->added[i]);
    }
    client_close(client);
    return NULL;
}

static void *count_by_library(void *context)
{
    struct test *test = context;
    struct torc *torc = seeds_open(&test->seeds, TORC_COMPLETE_ON_THREAD);
    for (unsigned i = COUNTERS / 2; !is_ended(test); i = i + 1 == COUNTERS ? COUNTERS / 2 : i + 1) {
        char name[16];
        counter_name(name, i);
        struct torc_reply *reply = torc_add(torc, torc_text(name), 1, NULL);
        if (torc_reply_outcome(reply) != TORC_HAPPENED)
            cluster_fail("torc_add: %s", torc_reply_text(reply));
        CLUSTER_CHECK(torc_reply_result(reply, 0)->number == (int64_t)++test->added[i]);
        torc_reply_free(reply);
    }
    torc_close(torc);
    return NULL;
}

/* Moves one unit between two accounts with each request. */
static void *transfer(void *context)
{
    struct test *test = context;
    struct torc *torc = seeds_open(&test->seeds, TORC_COMPLETE_ON_THREAD);
    struct torc_request *request = torc_request_new();
    for (unsigned i = 0; !is_ended(test); i++) {
        char from[16], to[16];
        snprintf(from, sizeof(from), "account%u", i % ACCOUNTS);
        snprintf(to, sizeof(to), "account%u", (i * 7 + 1) % ACCOUNTS);
        torc_request_clear(request);
        torc_request_add(request, torc_text(from), -1);
        torc_request_add(request, torc_text(to), 1);
        struct torc_reply *reply = torc_call(torc, request, NULL);
        if (torc_reply_outcome(reply) != TORC_HAPPENED)
            cluster_fail("a transfer: %s", torc_reply_text(reply));
        torc_reply_free(reply);
        test->transfers++;
    }
    torc_request_free(request);
    torc_close(torc);
    return NULL;
}

/* Scans all keys with libtorc. */
static void scan(struct torc *torc)
{
    bool seen[KEYS] = {false};
    size_t count = 0;
    struct torc_scan *walk = torc_scan_open(torc, NULL);
    struct torc_bytes key;
    enum torc_status status;
    while ((status = torc_scan_next(walk, &key)) == TORC_OK) {
        char name[16] = "";
        CLUSTER_CHECK(key.size < sizeof(name));
        memcpy(name, key.data, key.size);
        count++;
        if (strncmp(name, "key", 3) != 0)
            continue;
        char *end;
        unsigned long index = strtoul(name + 3, &end, 10);
        CLUSTER_CHECK(*end == '\0' && index < KEYS);
        if (seen[index])
            cluster_fail("%s was met twice", name);
        seen[index] = true;
    }
    torc_scan_close(walk);
    CLUSTER_CHECK(status == TORC_NOT_FOUND);
    if (count != ALL)
        cluster_fail("a scan met %zu keys of %u", count, ALL);
}

static void *walk(void *context)
{
    struct test *test = context;
    struct client *client = client_open(test->cluster.port, CLIENT_MS);
    struct torc *torc = seeds_open(&test->seeds, TORC_COMPLETE_ON_THREAD);
    while (!is_ended(test)) {
        struct client_answer answer = client_command(client, "DBSIZE", NULL);
        if (answer.outcome != CLIENT_OK || answer.integer != ALL)
            cluster_fail("DBSIZE: %lld of %u keys; %.*s", (long long)answer.integer, ALL,
                         (int)answer.bytes.size, (const char *)answer.bytes.data);
        answer = client_command(client, "KEYS", "*", NULL);
        if (answer.outcome != CLIENT_OK || answer.integer != ALL)
            cluster_fail("KEYS: %lld of %u keys; %.*s", (long long)answer.integer, ALL,
                         (int)answer.bytes.size, (const char *)answer.bytes.data);
        scan(torc);
        test->scans++;
    }
    torc_close(torc);
    client_close(client);
    return NULL;
}

/* ---- Moves ---- */

static struct cluster_map *map_now(struct test *test)
{
    struct cluster_map *map;
    CLUSTER_CHECK(admin_target_map(&test->target, &map) == 0);
    return map;
}

/* Returns true if every vnode is where it should be. */
static bool is_settled(void *context)
{
    struct cluster_map *map = map_now(context);
    bool settled = true;
    for (size_t i = 0; i < admin_map_vnode_count(map); i++)
        settled &= map->owners[i] == map->targets[i];
    admin_map_free(map);
    return settled;
}

/* Orders vnodes of all shards to move to the next shard. */
static void order(struct test *test, unsigned round)
{
    uint32_t vnodes[MOVED], targets[MOVED];
    struct cluster_map *map = map_now(test);
    Torc__Wire__SetTargets set = TORC__WIRE__SET_TARGETS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;

    for (size_t i = 0; i < MOVED; i++) {
        vnodes[i] = (uint32_t)(i * (admin_map_vnode_count(map) / MOVED) + round);
        targets[i] = map->owners[vnodes[i]] % SHARDS + 1;
    }
    set.map_version = map->version;
    set.n_vnodes = set.n_targets = MOVED;
    set.vnodes = vnodes;
    set.targets = targets;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
    place.set_targets = &set;
    const struct admin_outcome outcome = admin_change_send(map, admin_change_of(&place));
    if (outcome.status != TORC_OK)
        cluster_fail("the map did not accept the targets: %s", outcome.why.text);
    admin_map_free(map);
}

static void throttle_end(struct test *test)
{
    char output[4096];
    const char *words[] = {"rebalance", NULL}, *arguments[] = {"--resume", "--throttle=off", NULL};
    CLUSTER_CHECK(cluster_ask(&test->cluster, output, sizeof(output), words, arguments) == 0);
}

/* ---- The test ---- */

static void load(struct test *test)
{
    struct client *client = client_open(test->cluster.port, CLIENT_MS);
    for (unsigned i = 0; i < ALL; i++) {
        char name[16];
        if (i < KEYS)
            snprintf(name, sizeof(name), "key%u", i);
        else if (i < KEYS + COUNTERS)
            counter_name(name, i - KEYS);
        else
            snprintf(name, sizeof(name), "account%u", i - KEYS - COUNTERS);
        struct client_answer answer = client_command(client, "SET", name, "0", NULL);
        CLUSTER_CHECK(answer.outcome == CLIENT_OK);
    }
    client_close(client);
}

static void judge(struct test *test)
{
    struct client *client = client_open(test->cluster.port, CLIENT_MS);
    for (unsigned i = 0; i < COUNTERS; i++) {
        char name[16], value[24];
        counter_name(name, i);
        snprintf(value, sizeof(value), "%llu", (unsigned long long)test->added[i]);
        struct client_answer answer = client_command(client, "GET", name, NULL);
        CLUSTER_CHECK(answer.outcome == CLIENT_OK && client_answer_is(&answer, value));
    }
    int64_t sum = 0;
    for (unsigned i = 0; i < ACCOUNTS; i++) {
        char name[16], value[24] = "";
        snprintf(name, sizeof(name), "account%u", i);
        struct client_answer answer = client_command(client, "GET", name, NULL);
        CLUSTER_CHECK(answer.outcome == CLIENT_OK && answer.bytes.size < sizeof(value));
        memcpy(value, answer.bytes.data, answer.bytes.size);
        sum += strtol(value, NULL, 10);
    }
    CLUSTER_CHECK(sum == 0);
    client_close(client);
}

/* FLUSHALL also clears vnodes that are moving at that time. */
static void clear(struct test *test)
{
    struct client *client = client_open(test->cluster.port, CLIENT_MS);
    order(test, ROUNDS);
    struct client_answer answer = client_command(client, "FLUSHALL", NULL);
    CLUSTER_CHECK(answer.outcome == CLIENT_OK);
    answer = client_command(client, "DBSIZE", NULL);
    CLUSTER_CHECK(answer.outcome == CLIENT_OK && answer.integer == 0);
    cluster_wait(is_settled, test, ROUND_MS, "the vnodes have moved");
    answer = client_command(client, "DBSIZE", NULL);
    CLUSTER_CHECK(answer.outcome == CLIENT_OK && answer.integer == 0);
    client_close(client);
}

int main(void)
{
    static struct test test;
    static void *(*const runs[])(void *) = {count_by_router, count_by_library, transfer, walk};
    struct cluster_options options = {.nodes = 3, .shards = SHARDS};
    pthread_t threads[THREADS];
    cluster_start(&test.cluster, &options);
    seeds_find(&test.cluster, &test.seeds);
    struct admin_target_options target = {.dir = test.cluster.dir};
    CLUSTER_CHECK(admin_target_find(&target, &test.target) == 0);
    load(&test);
    for (size_t i = 0; i < THREADS; i++)
        CLUSTER_CHECK(pthread_create(&threads[i], NULL, runs[i], &test) == 0);
    const unsigned rounds = test_is_long() ? ROUNDS : ROUNDS - 1;
    for (unsigned round = 0; round < rounds; round++) {
        order(&test, round);
        cluster_wait(is_settled, &test, ROUND_MS, "the vnodes have moved");
        if (round == 0) /* Without a throttle, moves overlap, and old copies stay for a while. */
            throttle_end(&test);
    }
    __atomic_store_n(&test.ended, true, __ATOMIC_RELAXED);
    for (size_t i = 0; i < THREADS; i++)
        pthread_join(threads[i], NULL);
    judge(&test);
    clear(&test);
    printf("%u moves, %llu walks over all keys, %llu transfers, longest INCR %llu us\n",
           rounds * MOVED, (unsigned long long)test.scans, (unsigned long long)test.transfers,
           (unsigned long long)test.longest_us);
    CLUSTER_CHECK(test.scans > 0 && test.transfers > 0);
    cluster_stop(&test.cluster);
    return 0;
}
