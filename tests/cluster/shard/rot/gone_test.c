/*
 * The data directory of a running node, or a part of it, is taken away. Writes to the open files
 * would still succeed, so the node has to notice by itself, and to end.
 */
#include <glob.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"

enum { WAIT_MS = 60000, PATH_SIZE = 1024 };

static struct cluster cluster;

/* Moves the first match away from node 3, and back when the node has ended. */
static void take_away(const char *pattern, bool replace)
{
    char path[PATH_SIZE], away[PATH_SIZE];
    glob_t files;
    snprintf(path, sizeof(path), "%s/%s", cluster.dir, pattern);
    snprintf(away, sizeof(away), "%s/away", cluster.dir);
    CLUSTER_CHECK(glob(path, 0, NULL, &files) == 0 && rename(files.gl_pathv[0], away) == 0);
    CLUSTER_CHECK(!replace || mkdir(path, 0700) == 0);
    cluster_wait_ended(&cluster, "s3", WAIT_MS);
    if (replace)
        scratch_remove(path);
    CLUSTER_CHECK(rename(away, files.gl_pathv[0]) == 0);
    globfree(&files);
    cluster_restart(&cluster, "s3");
    cluster_wait_converged(&cluster, WAIT_MS);
}

static void delete_directory(const char *id)
{
    scratch_remove(cluster_process(&cluster, id).dir);
    cluster_wait_ended(&cluster, id, WAIT_MS);
    CLUSTER_CHECK(cluster_log_says(&cluster, id, "event=data_gone") ||
                  cluster_log_says(&cluster, id, "event=disk_failed"));
}

int main(void)
{
    cluster_start(&cluster, &(struct cluster_options){.shards = 1});
    take_away("s3/log/0*", false);
    CLUSTER_CHECK(cluster_log_says(&cluster, "s3", "event=data_gone file=log/"));
    take_away("s3", true /* as when a volume is unmounted */);
    take_away("s3/state", false);
    delete_directory("s1");
    delete_directory("s2");
    struct client *client = client_open(cluster.port, 1000);
    CLUSTER_CHECK(client_command(client, "SET", "key", "value", NULL).outcome != CLIENT_OK);
    client_close(client);
    cluster_stop(&cluster);
    return 0;
}
