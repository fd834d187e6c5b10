/*
 * Everything that iterates over the state does so on a disk whose reads are slow: DBSIZE, KEYS, a backup,
 * verify, a rebuild, a move and FLUSHALL. The results are right, and the nodes' loops hardly
 * ever read a table file themselves.
 */
#include <fcntl.h>
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/prng.h"
#include "ring/token.h"
#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"

enum {
    TAGS = 130, /* The keys with one tag are in one vnode. */
    TAG_KEYS = 30,
    VALUE_SIZE = 1000,
    LARGE_KEYS = 4,
    LARGE_SIZE = 1000000, /* Such a value is split into pieces. */
    KEYS = TAGS * TAG_KEYS + LARGE_KEYS,
    WRITTEN_KEYS = 3000, /* During a copy. They take more room than the memtables have. */
    VNODE_BITS = 12,
    TIMEOUT_MS = 60000,
    /* For each step. A loop that iterated itself would wait over a thousand times. It does wait for the
     * vnodes and request records of a replica that starts, and for rows that have left the tiny caches
     * between the naming and the applying. How many those are depends on the timing. */
    WAITS_MAX = 150,
};

static struct cluster cluster;
static struct client *client;
static char noise[LARGE_SIZE]; /* Does not compress. */
static char switch_path[SCRATCH_PATH_SIZE + 16];
static bool has_waited;

static struct client_answer checked(struct client_answer answer)
{
    if (answer.outcome != CLIENT_OK)
        cluster_fail("a command failed: %.*s", (int)answer.bytes.size,
                     (const char *)answer.bytes.data);
    return answer;
}
#define RUN(...) checked(client_command(client, __VA_ARGS__, NULL))

/* Returns the output, which is valid until the next call. */
static const char *admin(const char *const *words)
{
    static char output[1 << 20];
    if (cluster_ask(&cluster, output, sizeof(output), words, (const char *[]){NULL}) != 0)
        cluster_fail("torc-admin %s has failed: %s", words[0], output);
    return output;
}
#define ADMIN(...) admin((const char *[]){__VA_ARGS__, NULL})

/* Writes `count` keys with a tag, from number `first` on. */
static void write_batch(unsigned tag, size_t first, size_t count, size_t size)
{
    char names[TAG_KEYS][32];
    struct base_bytes words[1 + 2 * TAG_KEYS] = {base_bytes_text("MSET")};
    for (size_t k = 0; k < count; k++) {
        (void)snprintf(names[k], sizeof(names[k]), "{%u}:%zu", tag, first + k);
        words[1 + 2 * k] = base_bytes_text(names[k]);
        words[2 + 2 * k] =
            base_bytes_of(noise + (first + k) * size % (LARGE_SIZE - size + 1), size);
    }
    (void)checked(client_call(client, 1 + 2 * count, words));
}

static void write_keys(void)
{
    for (unsigned i = 0; i < LARGE_KEYS + TAGS; i++)
        write_batch(i, 0, i < LARGE_KEYS ? 1 : TAG_KEYS, i < LARGE_KEYS ? LARGE_SIZE : VALUE_SIZE);
}

/* Sets the uint32_t behind `vnode` to a vnode that is being copied, if there is one. */
static bool a_vnode_is_copied(void *vnode)
{
    json_t *list = json_loads(ADMIN("move", "list", "--json"), 0, NULL), *move;
    bool is_found = false;
    size_t i;
    json_array_foreach(json_object_get(list, "moves"), i, move)
    {
        const char *step = json_string_value(json_object_get(move, "step"));
        if (step != NULL && strcmp(step, "copied") == 0) {
            *(uint32_t *)vnode = (uint32_t)json_integer_value(json_object_get(move, "vnode"));
            is_found = true;
        }
    }
    json_decref(list);
    return is_found;
}

static void write_keys_of(uint32_t vnode)
{
    char key[32];
    unsigned tag = LARGE_KEYS + TAGS;
    do
        (void)snprintf(key, sizeof(key), "{%u}", ++tag);
    while (ring_vnode(ring_token(base_bytes_text(key), VNODE_BITS), VNODE_BITS) != vnode);
    for (size_t first = 0; first < WRITTEN_KEYS; first += TAG_KEYS)
        write_batch(tag, first, TAG_KEYS, VALUE_SIZE);
}

static void start(const char *library)
{
    static char wrapper[SCRATCH_PATH_SIZE + 16];
    cluster_prepare(&cluster, &(struct cluster_options){.shards = 1,
                                                        .sets = {"state.cache_size=1MiB",
                                                                 "state.row_cache_size=64KiB",
                                                                 "state.write_buffer_size=1MiB"}});
    (void)snprintf(switch_path, sizeof(switch_path), "%s/slow", cluster.scratch);
    (void)snprintf(wrapper, sizeof(wrapper), "%s/shard", cluster.scratch);
    FILE *out = fopen(wrapper, "we");
    CLUSTER_CHECK(out != NULL);
    (void)fprintf(
        out,
        "#!/bin/sh\nTORC_TEST_SLOW_READS='%s' TORC_TEST_SLOW_READS_US=100 LD_PRELOAD='%s' "
        "exec '%s' \"$@\"\n",
        switch_path, library, cluster_shard_binary());
    CLUSTER_CHECK(fclose(out) == 0 && chmod(wrapper, 0700) == 0);
    cluster.options.shard_binary = wrapper;
    cluster_up(&cluster);
}

/* Judges the waits of the loops since the last call. */
static void step_done(const char *name)
{
    struct stat waits;
    CLUSTER_CHECK(stat(switch_path, &waits) == 0 && truncate(switch_path, 0) == 0);
    printf("%s: the loops have waited for the disk %lld times\n", name, (long long)waits.st_size);
    (void)fflush(stdout);
    has_waited |= waits.st_size > WAITS_MAX;
}

int main(int argc, char **argv)
{
    char library[PATH_MAX], backup[SCRATCH_PATH_SIZE + 16];
    CLUSTER_CHECK(argc == 2 && realpath(argv[1], library) != NULL);
    struct base_prng prng = base_prng_seeded(1);
    for (size_t i = 0; i < sizeof(noise); i++)
        noise[i] = (char)base_prng_next(&prng);
    start(library);
    client = client_open(cluster.port, TIMEOUT_MS);
    write_keys();
    ADMIN("shard", "add", "--yes");
    /* A node that stops writes its memtables into files. */
    client_close(client);
    cluster_down(&cluster);
    cluster_up(&cluster);
    client = client_open(cluster.port, TIMEOUT_MS);
    cluster_wait_converged(&cluster, TIMEOUT_MS);
    int fd = open(switch_path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    CLUSTER_CHECK(fd >= 0 && close(fd) == 0);

    CLUSTER_CHECK(RUN("DBSIZE").integer == KEYS);
    CLUSTER_CHECK(RUN("KEYS", "{7}:*").integer == TAG_KEYS);
    CLUSTER_CHECK(RUN("RANDOMKEY").kind == CLIENT_TEXT);
    step_done("DBSIZE, KEYS and RANDOMKEY");
    (void)snprintf(backup, sizeof(backup), "%s/backup", cluster.scratch);
    ADMIN("backup", backup);
    step_done("backup");
    ADMIN("verify");
    step_done("verify");
    ADMIN("replica", "replace", "1", "2", "--yes");
    step_done("rebuild");
    /* The throttle keeps the moves out of the step of the forecast. */
    ADMIN("rebalance", "--weight", "1=7", "--throttle", "0.1kB", "--yes", "--detach");
    step_done("forecast");
    uint32_t vnode = 0;
    cluster_wait(a_vnode_is_copied, &vnode, TIMEOUT_MS, "a copy to begin");
    write_keys_of(vnode);
    step_done("writes to a vnode that is copied");
    /* The old copies are compared and deleted during this step and the next one. */
    ADMIN("rebalance", "--resume", "--throttle", "off");
    ADMIN("rebalance", "--watch");
    CLUSTER_CHECK(RUN("DBSIZE").integer == KEYS + WRITTEN_KEYS);
    step_done("move");
    RUN("FLUSHALL");
    cluster_wait_converged(&cluster, TIMEOUT_MS);
    CLUSTER_CHECK(RUN("DBSIZE").integer == 0);
    step_done("FLUSHALL");

    CLUSTER_CHECK(!has_waited);
    client_close(client);
    cluster_stop(&cluster);
    return 0;
}
