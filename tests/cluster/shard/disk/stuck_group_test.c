/*
 * A group without a majority cannot trim its entries, and all groups of a node share one log. This
 * test with real processes shows that such a group neither lets the log grow nor loses its writes.
 *
 * Of five nodes, s1, s2 and s3 have the busy group and the placement group. s3, s4 and s5 have the
 * stuck group. s4 and s5 are killed, so s3 has a group that takes load and one that is stuck.
 */
#include <dirent.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"

enum {
    MIB = 1 << 20,
    SEGMENT_MIB = 20,
    FLUSH_MIB = 4,
    LOG_MIB = 8 * SEGMENT_MIB + 4 * FLUSH_MIB, /* The smallest size that torc-shard accepts. */
    ROUND_MIB = 2 * SEGMENT_MIB,
    LOAD_MIB = 4 * LOG_MIB,
    BUSY_GROUP = 1,
    STUCK_GROUP = 3,
    BUSY_VALUE_SIZE = 256 << 10,
    STUCK_VALUE_SIZE = 8 << 10,
    STUCK_KEYS = 100,
    WRITERS = 4,
    TAGS_MAX = 64,
    KEY_SIZE = 32,
    PROBE_MS = 200,
    CLIENT_MS = 10000,
    WAIT_MS = 30000,
};

static struct cluster cluster;
static unsigned busy_tag, stuck_tag;
static char log_path[SCRATCH_PATH_SIZE + 8]; /* The log directory of s3. */

/* ---- Keys ---- */

static void key_of(char key[KEY_SIZE], unsigned tag, unsigned number)
{
    snprintf(key, KEY_SIZE, "{%u}%u", tag, number);
}

/* Returns a hash tag whose keys belong to the group. */
static unsigned tag_of(uint32_t group)
{
    for (unsigned tag = 0; tag < TAGS_MAX; tag++) {
        char key[KEY_SIZE], output[4096];
        key_of(key, tag, 0);
        const char *words[] = {"key", NULL}, *arguments[] = {"--json", key, NULL};
        CLUSTER_CHECK(cluster_ask(&cluster, output, sizeof(output), words, arguments) == 0);
        json_t *facts = json_loads(output, 0, NULL);
        bool is_of_group = json_integer_value(json_object_get(facts, "group")) == group;
        json_decref(facts);
        if (is_of_group)
            return tag;
    }
    cluster_fail("no tag belongs to group %u", group);
}

/* Returns a text of `size` bytes that begins with the number. The caller frees it. */
static char *value_of(unsigned number, size_t size)
{
    char *value = malloc(size + 1);
    CLUSTER_CHECK(value != NULL);
    snprintf(value, size + 1, "%-*u", (int)size, number);
    return value;
}

static void set(struct client *client, unsigned tag, unsigned number, const char *value)
{
    char key[KEY_SIZE];
    key_of(key, tag, number);
    struct client_answer answer = client_command(client, "SET", key, value, NULL);
    if (answer.outcome != CLIENT_OK)
        cluster_fail("SET %s: outcome %d %.*s", key, (int)answer.outcome, (int)answer.bytes.size,
                     (const char *)answer.bytes.data);
}

/* ---- The busy group ---- */

/* Overwrites one key again and again, so the state stays small. */
static void *write_share(void *context)
{
    unsigned number = *(const unsigned *)context;
    struct client *client = client_open(cluster.port, CLIENT_MS);
    char *value = value_of(number, BUSY_VALUE_SIZE);
    for (unsigned i = 0; i < ROUND_MIB * MIB / BUSY_VALUE_SIZE / WRITERS; i++)
        set(client, busy_tag, number, value);
    free(value);
    client_close(client);
    return NULL;
}

static void write_round(void)
{
    pthread_t threads[WRITERS];
    unsigned numbers[WRITERS];
    for (unsigned i = 0; i < WRITERS; i++) {
        numbers[i] = i;
        CLUSTER_CHECK(pthread_create(&threads[i], NULL, write_share, &numbers[i]) == 0);
    }
    for (unsigned i = 0; i < WRITERS; i++)
        CLUSTER_CHECK(pthread_join(threads[i], NULL) == 0);
}

static uint64_t log_size(void)
{
    DIR *list = opendir(log_path);
    CLUSTER_CHECK(list != NULL);
    uint64_t size = 0;
    for (const struct dirent *entry; (entry = readdir(list)) != NULL;) {
        struct stat file; /* The node may rename or remove the file meanwhile. */
        if (fstatat(dirfd(list), entry->d_name, &file, 0) == 0 && S_ISREG(file.st_mode))
            size += (uint64_t)file.st_size;
    }
    closedir(list);
    return size;
}

static bool log_is_bounded(void *context)
{
    (void)context;
    return log_size() <= (uint64_t)LOG_MIB * MIB;
}

/* A node trims twice a second, and a fast machine writes more than the bound in that time. So each
 * round may pass the bound, but the log must return below it before the next one. */
static void log_stays_bounded_under_load(void)
{
    uint64_t most = 0, began_ms = cluster_now_ms();
    unsigned mib = 0;
    for (; mib < LOAD_MIB; mib += ROUND_MIB) {
        write_round();
        uint64_t size = log_size();
        most = size > most ? size : most;
        cluster_wait(log_is_bounded, NULL, WAIT_MS, "the log of s3 is within log_size_max");
    }
    printf("%u MiB written in %lu ms, and the log had at most %lu MiB\n", mib,
           (unsigned long)(cluster_now_ms() - began_ms), (unsigned long)(most / MIB));
    CLUSTER_CHECK(most >= (uint64_t)SEGMENT_MIB * MIB);
}

/* ---- The stuck group ---- */

/* s5 misses all writes, so s3 must keep them in its log for as long as the group is stuck. */
static void write_and_lose_the_majority(void)
{
    cluster_signal(&cluster, "s5", SIGKILL);
    struct client *client = client_open(cluster.port, CLIENT_MS);
    for (unsigned i = 0; i < STUCK_KEYS; i++) {
        char *value = value_of(i, STUCK_VALUE_SIZE);
        set(client, stuck_tag, i, value);
        free(value);
    }
    client_close(client);
    cluster_signal(&cluster, "s4", SIGKILL);
}

/* Asks by a read, because the status would wait for the nodes that are down. */
static bool stuck_group_answers(void *context)
{
    (void)context;
    char key[KEY_SIZE];
    key_of(key, stuck_tag, 0);
    struct client *client = client_open(cluster.port, PROBE_MS);
    bool answers = client_command(client, "GET", key, NULL).outcome == CLIENT_OK;
    client_close(client);
    return answers;
}

/* s3 starts again, and s4 returns last. So the writes can only come from the disk of s3. */
static void writes_return_with_the_majority(void)
{
    cluster_signal(&cluster, "s3", SIGKILL);
    cluster_restart(&cluster, "s3");
    cluster_restart(&cluster, "s5");
    cluster_wait(stuck_group_answers, NULL, WAIT_MS, "the stuck group answers again");
    struct client *client = client_open(cluster.port, CLIENT_MS);
    for (unsigned i = 0; i < STUCK_KEYS; i++) {
        char key[KEY_SIZE], *value = value_of(i, STUCK_VALUE_SIZE);
        key_of(key, stuck_tag, i);
        struct client_answer answer = client_command(client, "GET", key, NULL);
        if (!client_answer_is(&answer, value))
            cluster_fail("GET %s: outcome %d, and not the value that was acknowledged", key,
                         (int)answer.outcome);
        free(value);
    }
    set(client, stuck_tag, STUCK_KEYS, "new");
    client_close(client);
    cluster_restart(&cluster, "s4");
    cluster_wait_converged(&cluster, WAIT_MS);
}

int main(void)
{
    static char segment_size[32], log_size_max[32], flush[32];
    snprintf(segment_size, sizeof(segment_size), "%d", SEGMENT_MIB * MIB);
    snprintf(log_size_max, sizeof(log_size_max), "log_size_max=%dMiB", LOG_MIB);
    snprintf(flush, sizeof(flush), "flush_bytes=%dMiB", FLUSH_MIB);
    struct cluster_options options = {
        .nodes = 5, .shards = 3, .segment_size = segment_size, .sets = {log_size_max, flush}};
    cluster_start(&cluster, &options);
    struct cluster_process shared = cluster_process(&cluster, "s3");
    snprintf(log_path, sizeof(log_path), "%s/log", shared.dir);
    busy_tag = tag_of(BUSY_GROUP);
    stuck_tag = tag_of(STUCK_GROUP);

    write_and_lose_the_majority();
    log_stays_bounded_under_load();
    CLUSTER_CHECK(!stuck_group_answers(NULL));
    writes_return_with_the_majority();
    cluster_stop(&cluster);
    return 0;
}
