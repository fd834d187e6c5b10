/*
 * Clients use keys that are in no cache, on a disk whose reads are slow. Their answers are right, and
 * the nodes' loops hardly ever read a table file themselves.
 */
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/prng.h"
#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"

enum {
    CLIENTS = 16,
    ROUNDS = 8, /* Keys of one kind that each client uses. */
    KEYS = CLIENTS * ROUNDS,
    VALUE_SIZE = 1000,
    LARGE_SIZE = 200000, /* Such a value is split into pieces. */
    FILLERS = 12,        /* For each key. */
    FILLER_SIZE = 8000,
    TIMEOUT_MS = 60000,
    /* A loop that read its rows itself would wait thousands of times. It may do so for the few rows
     * that no entry names, such as a new page of deleted keys. */
    WAITS_MAX = 300,
};

static struct cluster cluster;
static char noise[LARGE_SIZE + KEYS]; /* Does not compress. */

struct name {
    char text[32];
};

static struct name name_of(const char *kind, unsigned number)
{
    struct name name;
    (void)snprintf(name.text, sizeof(name.text), "%s:%u", kind, number);
    return name;
}

static struct base_bytes value_of(unsigned number, size_t size)
{
    return base_bytes_of(noise + number * size % (LARGE_SIZE - size + KEYS), size);
}

static struct client_answer checked(struct client_answer answer)
{
    if (answer.outcome != CLIENT_OK)
        cluster_fail("a command failed: %.*s", (int)answer.bytes.size,
                     (const char *)answer.bytes.data);
    return answer;
}
#define RUN(client, ...) checked(client_command(client, __VA_ARGS__, NULL))

static void set(struct client *client, struct name key, struct base_bytes value)
{
    struct base_bytes words[] = {base_bytes_text("SET"), base_bytes_text(key.text), value};
    (void)checked(client_call(client, 3, words));
}

static void write_keys(struct client *client, unsigned i)
{
    static const char *const kinds[] = {"get", "set", "del", "left", "right", "first", "second"};
    for (size_t kind = 0; kind < sizeof(kinds) / sizeof(kinds[0]); kind++)
        set(client, name_of(kinds[kind], i), value_of(i, VALUE_SIZE));
    RUN(client, "SET", name_of("count", i).text, "41");
    RUN(client, "SET", name_of("lease", i).text, "1", "EX", name_of("", 10000 + i).text + 1);
    if (i % ROUNDS == 0)
        set(client, name_of("large", i), value_of(i, LARGE_SIZE));
}

static void use_keys(struct client *client, unsigned i)
{
    struct name left = name_of("left", i), right = name_of("right", i);
    CLUSTER_CHECK(base_bytes_equal(RUN(client, "GET", name_of("get", i).text).bytes,
                                   value_of(i, VALUE_SIZE)));
    CLUSTER_CHECK(RUN(client, "GET", name_of("absent", i).text).kind == CLIENT_NIL);
    CLUSTER_CHECK(RUN(client, "INCR", name_of("count", i).text).integer == 42);
    CLUSTER_CHECK(RUN(client, "DEL", name_of("del", i).text).integer == 1);
    CLUSTER_CHECK(RUN(client, "EXPIRE", name_of("lease", i).text, "20000").integer == 1);
    RUN(client, "SET", name_of("set", i).text, "new", "EX", "30000");
    /* About half of these pairs are in two shards, and need a transaction. */
    CLUSTER_CHECK(
        RUN(client, "EXISTS", name_of("first", i).text, name_of("second", i).text).integer == 2);
    RUN(client, "MSET", left.text, "l", right.text, "r");
    CLUSTER_CHECK(base_bytes_equal(RUN(client, "GET", right.text).bytes, base_bytes_text("r")));
    if (i % ROUNDS != 0)
        return;
    struct name large = name_of("large", i);
    CLUSTER_CHECK(base_bytes_equal(RUN(client, "GET", large.text).bytes, value_of(i, LARGE_SIZE)));
    CLUSTER_CHECK(RUN(client, "SETRANGE", large.text, "65535", "ab").integer == LARGE_SIZE);
}

struct worker {
    pthread_t thread;
    unsigned first;
    void (*step)(struct client *client, unsigned i);
};

static void *work(void *context)
{
    const struct worker *worker = context;
    struct client *client = client_open(cluster.port, TIMEOUT_MS);
    for (unsigned i = worker->first; i < worker->first + ROUNDS; i++)
        worker->step(client, i);
    client_close(client);
    return NULL;
}

static void for_all_keys(void (*step)(struct client *client, unsigned i))
{
    struct worker workers[CLIENTS];
    for (unsigned i = 0; i < CLIENTS; i++) {
        workers[i] = (struct worker){.first = i * ROUNDS, .step = step};
        CLUSTER_CHECK(pthread_create(&workers[i].thread, NULL, work, &workers[i]) == 0);
    }
    for (unsigned i = 0; i < CLIENTS; i++)
        pthread_join(workers[i].thread, NULL);
}

/* Pushes the other keys out of the write buffer and the caches, and spreads them over many blocks. */
static void write_filler(struct client *client, unsigned i)
{
    for (unsigned k = i * FILLERS; k < (i + 1) * FILLERS; k++)
        set(client, name_of("filler", k), value_of(k, FILLER_SIZE));
}

static void start(const char *library, const char *switch_path)
{
    static char wrapper[SCRATCH_PATH_SIZE + 16];
    (void)snprintf(wrapper, sizeof(wrapper), "%s/shard", cluster.scratch);
    FILE *out = fopen(wrapper, "we");
    CLUSTER_CHECK(out != NULL);
    (void)fprintf(out, "#!/bin/sh\nTORC_TEST_SLOW_READS='%s' LD_PRELOAD='%s' exec '%s' \"$@\"\n",
                  switch_path, library, cluster_shard_binary());
    CLUSTER_CHECK(fclose(out) == 0 && chmod(wrapper, 0700) == 0);
    cluster.options.shard_binary = wrapper;
    cluster_up(&cluster);
}

static bool has_fetched_rows(void *context)
{
    (void)context;
    json_t *status = cluster_status(&cluster);
    json_t *node = json_array_get(json_object_get(status, "nodes"), 0);
    json_int_t fetched = json_integer_value(json_object_get(node, "rows_fetched"));
    json_decref(status);
    return fetched >= KEYS;
}

int main(int argc, char **argv)
{
    char library[PATH_MAX], switch_path[SCRATCH_PATH_SIZE + 16];
    struct stat waits;
    struct base_prng prng = base_prng_seeded(1);
    CLUSTER_CHECK(argc == 2 && realpath(argv[1], library) != NULL);
    for (size_t i = 0; i < sizeof(noise); i++)
        noise[i] = (char)base_prng_next(&prng);
    cluster_prepare(&cluster, &(struct cluster_options){.shards = 2,
                                                        .sets = {"state.cache_size=1MiB",
                                                                 "state.row_cache_size=64KiB",
                                                                 "state.write_buffer_size=1MiB"}});
    (void)snprintf(switch_path, sizeof(switch_path), "%s/slow", cluster.scratch);
    start(library, switch_path);
    for_all_keys(write_keys);
    for_all_keys(write_filler);
    cluster_wait_converged(&cluster, TIMEOUT_MS);

    int fd = open(switch_path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    CLUSTER_CHECK(fd >= 0);
    for_all_keys(use_keys);
    CLUSTER_CHECK(fstat(fd, &waits) == 0 && close(fd) == 0);
    printf("the loops have waited for the disk %lld times\n", (long long)waits.st_size);
    CLUSTER_CHECK(waits.st_size <= WAITS_MAX);
    cluster_wait(has_fetched_rows, NULL, TIMEOUT_MS, "the status shows the fetched rows");
    cluster_wait_converged(&cluster, TIMEOUT_MS);
    cluster_stop(&cluster);
    return 0;
}
