#include "admin/change/shards/shard.h"

#include "admin/client/map.h"

struct admin_shard_vnodes admin_shard_vnodes_of(const struct cluster_map *map, uint32_t shard)
{
    struct admin_shard_vnodes vnodes = {0, 0};
    for (size_t i = 0; i < admin_map_vnode_count(map); i++) {
        vnodes.owned += map->owners[i] == shard;
        vnodes.wanted += map->targets[i] == shard;
    }
    return vnodes;
}

static bool replica_runs(const struct admin_status *status,
                         const struct cluster_map_replica *replica)
{
    for (struct admin_visit at = {0}; admin_status_visit_replica(status, &at);) {
        if (at.replica->replica == replica->id)
            return at.replica->role != 0 && (at.replica->serving || at.replica->trouble[0] == '\0');
    }
    return false;
}

struct admin_text admin_shard_lack(const struct admin_status *status, uint32_t shard)
{
    const struct cluster_map_group *group = admin_map_group(status->map, shard);
    size_t running = 0;
    if (group == NULL)
        return admin_text("no node that answers knows it yet");
    if (group->closing)
        return admin_text("it is being removed");
    for (size_t i = 0; i < group->replica_count; i++)
        running += replica_runs(status, &group->replicas[i]);
    bool leads = admin_status_is_led(status, shard);
    if (leads && running == group->replica_count)
        return admin_text("");
    return admin_text("%zu of %u replicas run, %s", running, group->replica_count,
                      leads ? "one leads" : "none leads yet");
}
