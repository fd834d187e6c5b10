#include <stdio.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/target.h"
#include "admin/cluster/commands.h"
#include "admin/cluster/files.h"
#include "net/address.h"

static int seeds_read(const char *text, struct net_cluster_file *file)
{
    while (*text != '\0') {
        size_t size = strcspn(text, ",");
        if (file->seed_count == NET_CLUSTER_SEEDS_MAX)
            return admin_refuse("--seeds takes at most %d addresses", NET_CLUSTER_SEEDS_MAX);
        char *seed = file->seeds[file->seed_count++];
        snprintf(seed, NET_CLUSTER_SEED_SIZE, "%.*s", (int)size, text);
        if (size >= NET_CLUSTER_SEED_SIZE || !net_address_is_peer(seed))
            return admin_refuse("--seeds: '%.*s' is not an address; it must be such as "
                                "tcp://10.0.0.1:7401, several with commas between",
                                (int)size, text);
        text += size + (text[size] == ',');
    }
    return 0;
}

int admin_cluster_keys_main(int argc, char **argv)
{
    const char *cluster = NULL, *seeds = NULL;
    const struct admin_option options[] = {
        {"--cluster", ADMIN_OPTION_TEXT, "HEX", "the cluster's id, 32 hexadecimal digits", &cluster,
         0, 0},
        {"--seeds", ADMIN_OPTION_TEXT, "ADDRESSES", "some of the nodes, with commas between",
         &seeds, 0, 0},
    };
    static const struct admin_usage usage = {
        "torc-admin cluster keys DIR --cluster HEX --seeds ADDRESSES",
        "Makes cluster.yaml and the first keys for a cluster that does not run yet. It asks no\n"
        "node, and changes no file that DIR has already. docs/run/keys.md has the next steps.\n",
        "  torc-admin cluster keys prod --cluster 00112233445566778899aabbccddeeff \\\n"
        "      --seeds tcp://10.0.0.1:7401,tcp://10.0.0.2:7401,tcp://10.0.0.3:7401\n",
        1, 1};
    size_t count;
    int code = admin_options_read(&usage, options, sizeof(options) / sizeof(options[0]), argc, argv,
                                  &count);
    if (code >= 0)
        return code;
    struct admin_cluster_files files = {0};
    struct wire_id id;
    if (cluster == NULL || !admin_id_read(cluster, strlen(cluster), &id))
        return admin_refuse("--cluster must be the cluster's id, 32 hexadecimal digits");
    if (seeds == NULL)
        return admin_refuse("--seeds is missing; usage: %s", usage.synopsis);
    memcpy(files.cluster.cluster, id.bytes, WIRE_ID_SIZE);
    code = seeds_read(seeds, &files.cluster);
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
    size_t count;
    struct net_key key;
    char text[NET_KEY_TEXT_SIZE];
    int code = admin_options_read(&usage, NULL, 0, argc, argv, &count);
    if (code >= 0)
        return code;
    code = admin_cluster_key_make(argv[1], &key);
    if (code == 0)
        printf("%s\n", net_key_text(&key, text));
    return code;
}
