#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/client/discover.h"
#include "admin/client/target.h"
#include "admin/install/cluster/commands.h"
#include "admin/install/cluster/files.h"

static int seeds_read(const char *text, struct net_cluster_file *file)
{
    while (*text != '\0') {
        size_t size = strcspn(text, ",");
        if (file->seed_count == NET_CLUSTER_SEEDS_MAX)
            return admin_refuse("--seeds takes at most %d addresses", NET_CLUSTER_SEEDS_MAX);
        char *seed = file->seeds[file->seed_count++];
        if (!admin_address_complete(text, size, seed))
            return admin_refuse("--seeds: '%.*s' is not an address; it must be such as db1, "
                                "db1:7401 or tcp://10.0.0.1:7401, several with commas between",
                                (int)size, text);
        text += size + (text[size] == ',');
    }
    return 0;
}

static bool has_seed(const struct net_cluster_file *file, const char *seed)
{
    size_t i = 0;
    while (i < file->seed_count && strcmp(file->seeds[i], seed) != 0)
        i++;
    return i < file->seed_count;
}

/* The files of an earlier run stay as they are, so they must be what this run asks for. */
static int check_earlier_run(const char *dir, const struct net_cluster_file *wanted)
{
    static struct net_cluster_file found;
    struct admin_text path = admin_path(dir, "cluster.yaml");
    if (net_cluster_file_read(path.text, admin_why, &found) != TORC_OK ||
        memcmp(found.cluster, wanted->cluster, NET_CLUSTER_ID_SIZE) != 0)
        return 0; /* admin_cluster_files_make knows what to do. */
    for (size_t i = 0; i < wanted->seed_count; i++) {
        if (!has_seed(&found, wanted->seeds[i]))
            return admin_refuse("%s exists, and lacks the seed %s; this command changes no file, "
                                "so add the seed with an editor",
                                path.text, wanted->seeds[i]);
    }
    path = admin_path(dir, "cluster.key");
    if (access(path.text, F_OK) != 0)
        return admin_refuse("%s is missing, and a new key would not match cluster.yaml; copy it "
                            "from a node, or name a new directory",
                            path.text);
    return 0;
}

int admin_cluster_keys_main(int argc, char **argv)
{
    const char *cluster = NULL, *seeds = NULL;
    const struct admin_option options[] = {
        ADMIN_TEXT_OPTION("--cluster", "HEX", "the cluster's id, 32 hexadecimal digits", &cluster),
        ADMIN_TEXT_OPTION("--seeds", "ADDRESSES", "some of the nodes, with commas between", &seeds),
    };
    static const struct admin_usage usage = {
        "torc-admin cluster keys DIR --cluster HEX --seeds ADDRESSES",
        "Makes cluster.yaml and the first keys for a cluster that does not run yet. It asks no\n"
        "node, and changes no file that DIR has already.\n"
        "docs/run/by-hand.md#keys-for-a-new-cluster has the next steps.\n",
        "  torc-admin cluster keys prod --cluster 00112233445566778899aabbccddeeff \\\n"
        "      --seeds tcp://10.0.0.1:7401,tcp://10.0.0.2:7401,tcp://10.0.0.3:7401\n",
        1, 1};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    struct admin_cluster_files files = {0};
    struct wire_id id;
    if (cluster == NULL || !admin_id_read(cluster, strlen(cluster), &id))
        return admin_refuse("--cluster must be the cluster's id, 32 hexadecimal digits");
    if (seeds == NULL || seeds[0] == '\0')
        return admin_refuse("--seeds is missing; usage: %s", usage.synopsis);
    memcpy(files.cluster.cluster, id.bytes, WIRE_ID_SIZE);
    code = seeds_read(seeds, &files.cluster);
    if (code == 0)
        code = check_earlier_run(argv[1], &files.cluster);
    if (code == 0)
        code = admin_cluster_files_make(argv[1], &files);
    if (code == 0)
        admin_cluster_files_print(argv[1]);
    return code;
}

int admin_cluster_keygen_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin cluster keygen FILE",
        "Makes a key file with mode 0600, such as the next cluster key, and prints its public\n"
        "half. If FILE exists, it only prints that. It asks no node.\n",
        "  torc-admin cluster keygen prod/next.key\n", 1, 1};
    struct net_key key;
    int code = admin_options_read(&usage, NULL, 0, argc, argv, NULL);
    if (code >= 0)
        return code;
    bool existed = access(argv[1], F_OK) == 0;
    code = admin_cluster_key_make(argv[1], &key);
    /* A script takes the output in either case. A person may have mistyped the name. */
    if (code == 0 && admin_has_terminal())
        fprintf(stderr, existed ? "%s exists, and stays as it is\n" : "%s is a new key\n", argv[1]);
    if (code == 0)
        printf("%s\n", admin_key_text(key.bytes).text);
    return code;
}
