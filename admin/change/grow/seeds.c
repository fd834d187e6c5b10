/*
 * Takes the machines that an order has removed out of the profile's seeds. Each command would wait for them, and
 * after some replacements no seed would be left.
 */
#include <string.h>

#include "admin/change/grow/run.h"
#include "admin/cli/frame.h"
#include "admin/client/keys.h"
#include "lib/net/address.h"

enum { SEEDS_MIN = 3 };

/* Returns a bit for each seed on the host of this address. */
static uint32_t seeds_beside(const struct net_cluster_file *file, const char *address)
{
    static_assert(NET_CLUSTER_SEEDS_MAX <= 32);
    char host[NET_ADDRESS_HOST_SIZE];
    uint32_t found = 0;
    for (size_t i = 0; i < file->seed_count; i++) {
        net_address_host(file->seeds[i], host);
        found |= (uint32_t)net_address_has_host(address, host) << i;
    }
    return found;
}

uint32_t admin_seeds_with_nodes(const struct cluster_map *map)
{
    uint32_t found = 0;
    for (uint32_t i = 0; admin_keys() != NULL && i < map->node_count; i++)
        found |= seeds_beside(&admin_keys()->file, map->nodes[i].address);
    return found;
}

void admin_seeds_renew(const struct cluster_map *map, uint32_t before)
{
    static struct net_cluster_file file;
    const struct net_keys *keys = admin_keys();
    const uint32_t gone = before & ~admin_seeds_with_nodes(map);
    size_t count = 0;
    /* The order may have taken hours, in which a rotation has changed the file. */
    if (gone == 0 || admin_keys_profile() == NULL ||
        net_cluster_file_read(keys->cluster_path, admin_why, &file) != TORC_OK)
        return;
    for (size_t i = 0; i < file.seed_count; i++) {
        if ((seeds_beside(&keys->file, file.seeds[i]) & gone) == 0)
            memmove(file.seeds[count++], file.seeds[i], NET_CLUSTER_SEED_SIZE);
    }
    file.seed_count = count;
    for (uint32_t i = 0; i < map->node_count && file.seed_count < SEEDS_MIN; i++) {
        if (cluster_node_has_address(&map->nodes[i]) &&
            seeds_beside(&file, map->nodes[i].address) == 0)
            ADMIN_STORE(file.seeds[file.seed_count++], "%s", map->nodes[i].address);
    }
    if (net_cluster_file_replace(keys->cluster_path, &file, admin_why) != TORC_OK)
        fprintf(stderr, "warning: the seeds keep the machines that have left: %s.\n", admin_why);
    else
        fprintf(admin_out(), "The machines that have left are no longer seeds in %s.\n",
                keys->cluster_path);
}
