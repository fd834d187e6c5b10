#include "admin/data/backup/handle.h"

#include "admin/cli/report.h"
#include "admin/client/target.h"

struct torc *admin_handle_open(const struct cluster_map *map, bool is_loader, uint32_t timeout_ms)
{
    const char *seeds[CLUSTER_REPLICAS_MAX];
    struct admin_text cluster = admin_id_text(map->cluster.bytes, WIRE_ID_SIZE);
    struct torc_options options = {.struct_size = sizeof(options),
                                   .cluster = cluster.text,
                                   .seeds = seeds,
                                   .completion = TORC_COMPLETE_BY_DISPATCH,
                                   .timeout_ms = timeout_ms};
    for (uint32_t i = 0; i < map->groups[0].replica_count; i++) {
        const struct cluster_map_node *node =
            cluster_map_find_node(map, map->groups[0].replicas[i].node);
        if (cluster_node_has_address(node))
            seeds[options.seed_count++] = node->address;
    }
    if (admin_keys() != NULL) {
        options.key_file = admin_keys_path();
        options.cluster_file = admin_keys()->cluster_path;
        options.key_rollout = admin_keys()->rollout;
    }
    struct torc *torc;
    bool follows = is_loader && map->settings.mark == WIRE_MARK_FOLLOWS;
    const struct libtorc_tool tool = {is_loader, follows ? map->settings.version : 0};
    if (libtorc_open(&options, tool, admin_why, &torc) != TORC_OK) {
        admin_fail("the cluster cannot be reached: %s", admin_why);
        return NULL;
    }
    return torc;
}
