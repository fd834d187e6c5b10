#include "tests/cluster/shard/disk/disks.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

const char *disks_cluster_start(struct cluster *cluster, uint32_t shards, const char *library)
{
    static char wrapper[SCRATCH_PATH_SIZE + 16];
    char path[PATH_MAX];
    CLUSTER_CHECK(realpath(library, path) != NULL);
    cluster_prepare(cluster, &(struct cluster_options){.shards = shards,
                                                       .shard_binary = wrapper,
                                                       .segment_size = CLUSTER_SEGMENT_SIZE_USUAL});
    snprintf(wrapper, sizeof(wrapper), "%s/shard", cluster->scratch);
    FILE *out = fopen(wrapper, "we");
    CLUSTER_CHECK(out != NULL);
    fprintf(out, "#!/bin/sh\nLD_PRELOAD='%s' exec '%s' \"$@\"\n", path, cluster_shard_binary());
    CLUSTER_CHECK(fclose(out) == 0 && chmod(wrapper, 0700) == 0);
    cluster_up(cluster);
    return wrapper;
}

void disks_set_free(const struct cluster *cluster, uint32_t node, unsigned mib)
{
    char path[SCRATCH_PATH_SIZE + 16], new_path[SCRATCH_PATH_SIZE + 32];
    snprintf(path, sizeof(path), "%s/s%u.free", cluster->dir, node % 10);
    snprintf(new_path, sizeof(new_path), "%s.new", path);
    FILE *out = fopen(new_path, "we");
    CLUSTER_CHECK(out != NULL);
    fprintf(out, "%llu\n", (unsigned long long)mib << 20);
    CLUSTER_CHECK(fclose(out) == 0);
    CLUSTER_CHECK(rename(new_path, path) == 0);
}
