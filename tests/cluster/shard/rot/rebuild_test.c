/*
 * Files of running nodes are damaged where no client reads. The background read finds the damage,
 * and the node is rebuilt without an operator, under new replica ids. While the other nodes are no
 * majority, the damaged node deletes nothing.
 */
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"

enum { KEYS = 200, VALUE_SIZE = 20000, WAIT_MS = 90000, OUTPUT_SIZE = 65536, PATH_SIZE = 1024 };

static struct cluster cluster;
static char output[OUTPUT_SIZE];

static const char *value_of(unsigned key)
{
    static char value[VALUE_SIZE + 1];
    memset(value, 'a' + (int)(key % 26), VALUE_SIZE);
    return value;
}

static void for_all_keys(bool write)
{
    struct client *client = client_open(cluster.port, WAIT_MS);
    for (unsigned i = 0; i < KEYS; i++) {
        char key[32];
        snprintf(key, sizeof(key), "key%u", i);
        struct client_answer answer = write ? client_command(client, "SET", key, value_of(i), NULL)
                                            : client_command(client, "GET", key, NULL);
        CLUSTER_CHECK(answer.outcome == CLIENT_OK);
        CLUSTER_CHECK(write || base_bytes_equal(answer.bytes, base_bytes_text(value_of(i))));
    }
    client_close(client);
}

/* Finds the largest file that matches; among files of one size, the first. */
static void find_file(const char *pattern, char ret_path[PATH_SIZE])
{
    glob_t files;
    struct stat file;
    off_t largest = 0;
    snprintf(ret_path, PATH_SIZE, "%s/%s", cluster.dir, pattern);
    CLUSTER_CHECK(glob(ret_path, 0, NULL, &files) == 0);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        if (stat(files.gl_pathv[i], &file) == 0 && file.st_size > largest) {
            largest = file.st_size;
            snprintf(ret_path, PATH_SIZE, "%s", files.gl_pathv[i]);
        }
    }
    globfree(&files);
}

static void flip(const char *path)
{
    uint8_t byte;
    int fd = open(path, O_RDWR | O_CLOEXEC);
    CLUSTER_CHECK(pread(fd, &byte, 1, 100) == 1);
    byte ^= 1;
    CLUSTER_CHECK(pwrite(fd, &byte, 1, 100) == 1 && close(fd) == 0);
}

/* The lowest and the highest id among the replicas that a node reports. */
struct ids {
    json_int_t node, lowest, highest;
    unsigned count;
};

static struct ids ids_on(const json_t *status, json_int_t node)
{
    struct ids ids = {.node = node};
    const json_t *groups = json_object_get(status, "groups");
    for (size_t g = 0; g < json_array_size(groups); g++) {
        const json_t *replicas = json_object_get(json_array_get(groups, g), "replicas");
        for (size_t i = 0; i < json_array_size(replicas); i++) {
            const json_t *replica = json_array_get(replicas, i);
            json_int_t id = json_integer_value(json_object_get(replica, "replica"));
            if (json_integer_value(json_object_get(replica, "node")) != node)
                continue;
            ids.lowest = ids.count++ == 0 || id < ids.lowest ? id : ids.lowest;
            ids.highest = id > ids.highest ? id : ids.highest;
        }
    }
    return ids;
}

static struct ids ids_now(json_int_t node)
{
    json_t *status = cluster_status(&cluster);
    struct ids ids = ids_on(status, node);
    json_decref(status);
    CLUSTER_CHECK(ids.count == cluster.shards + 1);
    return ids;
}

static bool is_rebuilt(void *context)
{
    const struct ids *before = context;
    json_t *status = cluster_status(&cluster);
    const char *health = json_string_value(json_object_get(status, "health"));
    struct ids now = ids_on(status, before->node);
    bool rebuilt = health != NULL && strcmp(health, "healthy") == 0 && now.count == before->count &&
                   now.lowest > before->highest;
    json_decref(status);
    return rebuilt;
}

static bool has_read_all_files(void *context)
{
    json_t *status = cluster_status(context);
    const json_t *node = json_array_get(json_object_get(status, "nodes"), 0);
    bool has_read = json_integer_value(json_object_get(node, "scrubbed_ms")) > 0;
    json_decref(status);
    return has_read;
}

static bool s3_waits(void *context)
{
    return cluster_log_says(context, "s3", "event=rebuild_waits");
}

/* A node that was rebuilt a moment ago may not vote yet. */
static bool leads_shard(void *context)
{
    const char *words[] = {"leader", "transfer", NULL}, *arguments[] = {"1", context, NULL};
    return cluster_ask(&cluster, output, sizeof(output), words, arguments) == 0;
}

static void damage_state_without_majority(void)
{
    char path[PATH_SIZE];
    struct ids before = ids_now(3);
    cluster_signal(&cluster, "s1", SIGKILL);
    find_file("s3/state/*.sst", path);
    flip(path);
    cluster_wait(s3_waits, &cluster, WAIT_MS, "s3 has found the damage, and waits for a majority");
    CLUSTER_CHECK(access(path, F_OK) == 0 && !cluster_log_says(&cluster, "s3", "rebuild_begins"));
    cluster_restart(&cluster, "s3"); /* The next process goes on. */
    cluster_restart(&cluster, "s1");
    cluster_wait(is_rebuilt, &before, WAIT_MS, "s3 is rebuilt");
    cluster_wait(leads_shard, "3", WAIT_MS, "s3 leads");
    for_all_keys(false);
}

static void damage_log(void)
{
    char path[PATH_SIZE];
    struct ids before = ids_now(2);
    find_file("s2/log/0*", path);
    flip(path);
    cluster_wait(is_rebuilt, &before, WAIT_MS, "s2 is rebuilt");
    cluster_wait(leads_shard, "2", WAIT_MS, "s2 leads");
    CLUSTER_CHECK(cluster_log_says(&cluster, "s2", "has a damaged block 0"));
}

static void delete_state_file(void)
{
    char path[PATH_SIZE];
    struct ids before = ids_now(1);
    find_file("s1/state/*.sst", path);
    CLUSTER_CHECK(unlink(path) == 0);
    cluster_wait(is_rebuilt, &before, WAIT_MS, "s1 is rebuilt");
}

int main(void)
{
    cluster_start(&cluster, &(struct cluster_options){
                                .shards = 1,
                                .sets = {"flush_bytes=1MiB", "state.free_size_min=64MiB",
                                         "scrub_interval=1s", "replace_after=1s"}});
    for_all_keys(true);
    cluster_wait_converged(&cluster, WAIT_MS);
    cluster_wait(has_read_all_files, &cluster, WAIT_MS, "the status shows the background read");
    damage_state_without_majority();
    damage_log();
    delete_state_file();
    /* No node has its first data any more. The new logs and states outlive a restart. */
    cluster_kill_all(&cluster);
    cluster_up(&cluster);
    for_all_keys(false);
    cluster_wait_converged(&cluster, WAIT_MS);
    cluster_stop(&cluster);
    return 0;
}
