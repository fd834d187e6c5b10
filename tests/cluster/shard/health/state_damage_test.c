/*
 * Files of a node's state are damaged while the node is down. Once the node reads them, it takes
 * part in nothing, even after a restart, and its status says what to do. Its process keeps running,
 * so that no supervisor restarts it again and again. The other two nodes keep serving. With
 * replace_after 0 the node is not rebuilt. Once the files are restored, it is healthy again.
 */
#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"

enum {
    KEYS = 4000,
    VALUE_SIZE = 2048,
    BLOCK_SIZE = 4096,
    FILES_MAX = 256,
    WAIT_MS = 60000,
    CLIENT_MS = 10000,
    OUTPUT_SIZE = 65536
};

static char output[OUTPUT_SIZE];

/* Writes all keys. Every write must be acknowledged, whatever node 3 does. The values are random,
 * so that compression does not shrink them. */
static void write_all(const struct cluster *cluster, unsigned round)
{
    struct client *client = client_open(cluster->port, CLIENT_MS);
    char key[32], value[VALUE_SIZE + 1];
    for (unsigned i = 0; i < KEYS; i++) {
        snprintf(key, sizeof(key), "key%u", i);
        uint64_t state = i * UINT64_C(7919) + round;
        for (size_t at = 0; at < VALUE_SIZE; at++) {
            state = state * UINT64_C(6364136223846793005) + 1442695040888963407;
            value[at] = (char)('!' + (state >> 33) % 90);
        }
        value[VALUE_SIZE] = '\0';
        struct client_answer answer = client_command(client, "SET", key, value, NULL);
        if (answer.outcome != CLIENT_OK)
            cluster_fail("SET %s: outcome %d %.*s", key, (int)answer.outcome,
                         (int)answer.bytes.size, (const char *)answer.bytes.data);
    }
    client_close(client);
}

static void flip(FILE *file, long at)
{
    int byte;
    CLUSTER_CHECK(fseek(file, at, SEEK_SET) == 0 && (byte = fgetc(file)) != EOF);
    CLUSTER_CHECK(fseek(file, at, SEEK_SET) == 0 && fputc(byte ^ 0x55, file) != EOF);
}

struct files {
    char names[FILES_MAX][32];
    size_t count;
};

/* Lists the present files of node 3's state. */
static void files_list(const struct cluster *cluster, struct files *ret_files)
{
    char dir[SCRATCH_PATH_SIZE + 16];
    snprintf(dir, sizeof(dir), "%s/s3/state", cluster->dir);
    DIR *list = opendir(dir);
    CLUSTER_CHECK(list != NULL);
    const struct dirent *entry;
    while ((entry = readdir(list)) != NULL && ret_files->count < FILES_MAX) {
        if (strstr(entry->d_name, ".sst") != NULL)
            snprintf(ret_files->names[ret_files->count++], sizeof(ret_files->names[0]), "%.31s",
                     entry->d_name);
    }
    closedir(list);
}

/* Flips a byte in each block of the first half of each file that still exists. A second call
 * restores the files. The index at the end of a file stays intact, so the store opens. */
static void files_flip(const struct cluster *cluster, const struct files *files)
{
    char path[SCRATCH_PATH_SIZE + 64];
    for (size_t i = 0; i < files->count; i++) {
        snprintf(path, sizeof(path), "%s/s3/state/%s", cluster->dir, files->names[i]);
        FILE *file = fopen(path, "r+be");
        if (file == NULL)
            continue;
        CLUSTER_CHECK(fseek(file, 0, SEEK_END) == 0);
        long size = ftell(file);
        for (long at = BLOCK_SIZE / 2; at < size / 2; at += BLOCK_SIZE)
            flip(file, at);
        CLUSTER_CHECK(fclose(file) == 0);
    }
}

static int status_check(const struct cluster *cluster)
{
    const char *words[] = {"status", NULL}, *arguments[] = {"--check", NULL};
    return cluster_ask(cluster, output, sizeof(output), words, arguments);
}

static bool is_refused(void *context)
{
    return status_check(context) == 3 && strstr(output, "its state is damaged") != NULL;
}

static bool is_healthy(void *context)
{
    return status_check(context) == 0;
}

int main(void)
{
    static struct cluster cluster;
    static struct files files;
    char note[SCRATCH_PATH_SIZE + 16];
    struct cluster_options options = {
        .nodes = 3,
        .shards = 1,
        .sets = {"flush_bytes=1MiB", "state.free_size_min=64MiB", "replace_after=0s"}};
    cluster_start(&cluster, &options);
    snprintf(note, sizeof(note), "%s/s3/damaged", cluster.dir);
    write_all(&cluster, 1);
    cluster_wait_converged(&cluster, WAIT_MS);
    cluster_signal(&cluster, "s3", SIGKILL);
    files_list(&cluster, &files);
    files_flip(&cluster, &files);
    printf("%zu files have rotten blocks\n", files.count);
    CLUSTER_CHECK(files.count > 0);
    cluster_restart(&cluster, "s3");
    pid_t pid = cluster_process(&cluster, "s3").pid;
    write_all(&cluster, 2); /* A write reads the old row of its key. */
    cluster_wait(is_refused, &cluster, WAIT_MS, "the status says that the state of s3 is damaged");
    printf("%s\n", output);
    cluster_wait_problem(&cluster, "state_damaged", 3, CLUSTER_NULL);
    cluster_wait_logged(&cluster, "s3", "event=state_damaged", WAIT_MS);
    CLUSTER_CHECK(strstr(output, ".sst") != NULL && strstr(output, note) != NULL);
    CLUSTER_CHECK(cluster_process(&cluster, "s3").pid == pid);
    CLUSTER_CHECK(access(note, F_OK) == 0);
    cluster_restart(&cluster, "s3");
    CLUSTER_CHECK(is_refused(&cluster));
    write_all(&cluster, 3);
    /* Restore the files, as an operator would from a copy. */
    cluster_signal(&cluster, "s3", SIGKILL);
    files_flip(&cluster, &files);
    CLUSTER_CHECK(unlink(note) == 0);
    cluster_restart(&cluster, "s3");
    cluster_wait_converged(&cluster, WAIT_MS);
    cluster_wait_problem_ends(&cluster, "state_damaged");
    cluster_wait(is_healthy, &cluster, WAIT_MS, "the node is healthy with the restored files");
    cluster_stop(&cluster);
    return 0;
}
