#include "admin/change/nodes/newcomers.h"

#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/numbers.h"
#include "admin/client/target.h"

bool admin_newcomer_may_replace(const struct cluster_order *leavers,
                                const struct cluster_map_node *owner)
{
    return leavers != NULL && owner != NULL &&
           cluster_order_role(leavers, owner->id) == CLUSTER_ROLE_DEAD;
}

/* Returns NULL if the node answers, and is of this cluster. */
static const char *failure_of(const struct cluster_map *map, const struct admin_found *found)
{
    if (found->report == NULL)
        return found->failure;
    return memcmp(&found->cluster, &map->cluster, WIRE_ID_SIZE) != 0 ? "is of another cluster"
                                                                     : NULL;
}

/* Reports the failures after which the node itself may be well. */
static int check_way(const struct admin_found *found)
{
    if (found->report == NULL && found->failure_kind == ADMIN_FAILURE_NAME)
        return admin_fail("the node at %s %s: " ADMIN_NAME_HELP, found->reached, found->failure);
    if (found->report == NULL && admin_failure_is_of_key(found->failure_kind))
        return admin_fail("the node at %s %s. A node without a map admits only the cluster key",
                          found->reached, found->failure);
    return 0;
}

/* ---- Nodes that join ---- */

static int check_newcomer(const struct cluster_map *map, const struct admin_found *found)
{
    const struct admin_node_report *report = found->report;
    const char *failure = failure_of(map, found);
    const struct cluster_map_node *owner = admin_map_node_at(map, found->reached);
    struct admin_text cluster = admin_id_text(map->cluster.bytes, WIRE_ID_SIZE);
    if (check_way(found) != 0)
        return 1;
    if (failure != NULL && owner != NULL && owner->joined)
        return admin_fail("node %u has joined at %s, and %s. Start it, and the cluster continues. "
                          "If it is lost, start a new node, and run %s",
                          owner->id, owner->address, failure,
                          ADMIN_COMMAND("replace %u --with MACHINE", owner->id));
    if (failure != NULL)
        return admin_fail("the node at %s %s. A new node must run: use `torc-setup` on its "
                          "machine, or `torc-shard format --dir DIR --cluster %s` and start it",
                          found->reached, failure, cluster.text);
    const struct cluster_map_node *known = admin_map_node_with(map, &found->node.storage);
    if (known != NULL && cluster_node_has_address(known) &&
        strcmp(known->address, found->reached) != 0)
        return admin_refuse_clone(known->address, found->reached, &known->storage);
    if (known != NULL)
        return 0;
    if (report->initialised)
        return admin_fail("the node at %s has been part of a cluster. Stop it, and start it on an "
                          "empty directory after `torc-shard format --dir DIR --cluster %s`",
                          found->reached, cluster.text);
    if (report->trouble[0] != '\0')
        return admin_fail("the node at %s: %s", found->reached, report->trouble);
    if (report->level_max < map->feature_level)
        return admin_fail("the node at %s runs torc %s, which is too old for feature level %u; "
                          "install the version of the other nodes",
                          found->reached, report->version, map->feature_level);
    return 0;
}

/* Whether another node of the named one's machine joins with it. A node of the map does if an interrupted
 * `node add` may have left it without its share. */
static bool comes_along(const struct cluster_map *map, const struct cluster_order *leavers,
                        const struct admin_found *found)
{
    const struct cluster_map_node *owner = admin_map_node_at(map, found->reached);
    if (failure_of(map, found) != NULL)
        return owner == NULL;
    const struct cluster_map_node *known = admin_map_node_with(map, &found->node.storage);
    if (known != NULL)
        return known->joined && known->state == CLUSTER_NODE_ACTIVE &&
               !cluster_map_has_replicas_on(map, known->id);
    if (admin_newcomer_may_replace(leavers, owner))
        return !found->report->initialised;
    if (owner != NULL && !found->report->initialised)
        fprintf(stderr,
                "The new node at %s stays out: it has the address of node %u, and waits for %s.\n",
                found->reached, owner->id,
                ADMIN_COMMAND("replace %u --with %s", owner->id, found->reached));
    return owner == NULL && !found->report->initialised;
}

int admin_newcomers_check(const struct cluster_map *map, const struct cluster_order *leavers,
                          struct admin_discovery *discovery)
{
    int code = 0;
    size_t kept = 0;
    for (size_t i = 0; i < discovery->count; i++) {
        const struct admin_found *found = &discovery->found[i];
        if (found->is_named || comes_along(map, leavers, found))
            memmove(&discovery->found[kept++], found, sizeof(*found));
        else
            admin_report_free(found->report);
    }
    discovery->count = kept;
    for (size_t i = 0; i < kept && code == 0; i++)
        code = check_newcomer(map, &discovery->found[i]);
    if (code == 0)
        admin_numbers_choose(discovery, map);
    return code;
}

/* ---- A node that has moved ---- */

static int check_moved(const struct cluster_map *map, const struct cluster_map_node *moved,
                       const struct admin_found *found)
{
    if (check_way(found) != 0)
        return 1;
    if (failure_of(map, found) != NULL)
        return admin_fail(
            "the node at %s %s. First start node %u there, with the data directory that it has and "
            "the new address in its setting listen. Then run this command again",
            found->reached, failure_of(map, found), moved->id);
    if (found->node.id != moved->id && found->node.id != 0)
        return admin_fail("the node at %s is node %u, and not node %u", found->reached,
                          found->node.id, moved->id);
    if (memcmp(&found->node.storage, &moved->storage, WIRE_ID_SIZE) != 0)
        return admin_fail(
            "the node at %s has another data directory than node %u had. Start it with that one; "
            "if that is lost, start a newly formatted node, and run %s (see docs/run/repair.md)",
            found->reached, moved->id, ADMIN_COMMAND("replace NODE --with MACHINE"));
    return 0;
}

int admin_moved_find(const struct cluster_map *map, const char *address,
                     const struct cluster_map_node *moved, struct cluster_map_node *ret_node)
{
    static struct admin_discovery discovery;
    discovery.map = map;
    int code = admin_discovery_add(&discovery, address, strlen(address));
    if (code == 0)
        code = admin_discover(&discovery, false /* whole_machines */,
                              admin_now_ms() + ADMIN_NEWCOMER_PATIENCE_MS);
    if (code == 0)
        code = check_moved(map, moved, &discovery.found[0]);
    *ret_node = *moved;
    memcpy(ret_node->address, discovery.found[0].reached, CLUSTER_ADDRESS_SIZE);
    admin_discovery_free(&discovery);
    return code;
}
