#include "admin/change/nodes/preview.h"

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/client/facts.h"
#include "ring/plan/nodes/disks.h"

struct trial {               /* It is large, and points into itself. */
    struct admin_view later; /* It borrows all but its map. */
    struct admin_facts facts;
    struct cluster_replacement steps[CLUSTER_GROUPS_MAX];
    json_t *moves;
    uint64_t bytes;
};

static void change_nodes(const struct admin_view *view, const struct admin_preview *preview,
                         struct admin_view *later)
{
    struct cluster_map *map = &later->map;
    const size_t count = preview->joiners == NULL ? 0 : preview->joiners->count;
    *later = *view;
    cluster_map_init(map, view->map.allocator);
    cluster_map_copy(map, &view->map);
    for (size_t i = 0; i < count && map->node_count < CLUSTER_MAP_NODES_MAX; i++) {
        if (!cluster_map_had_node(map, preview->joiners->found[i].node.id))
            cluster_map_add_node(map, &preview->joiners->found[i].node);
    }
    for (uint32_t at = 0; at < map->node_count; at++) {
        const struct admin_node_report *report = admin_view_node(view, map->nodes[at].id);
        for (size_t i = 0; i < count; i++) {
            if (preview->joiners->found[i].node.id == map->nodes[at].id)
                report = preview->joiners->found[i].report;
        }
        later->reports[at] = report;
        later->liveness[at] = admin_view_liveness(report);
        if (map->nodes[at].id == preview->emptied)
            map->nodes[at].state = CLUSTER_NODE_DRAINING;
    }
}

static void move(struct trial *trial, struct cluster_replacement step)
{
    struct cluster_map *map = &trial->later.map;
    for (uint32_t g = 0; g < map->group_count; g++) {
        for (uint32_t i = 0; i < map->groups[g].replica_count; i++) {
            struct cluster_map_replica *replica = &map->groups[g].replicas[i];
            if (replica->id != step.replica)
                continue;
            ADMIN_JSON_APPEND(trial->moves, "group", map->groups[g].id, "from", replica->node, "to",
                              step.node);
            trial->bytes += trial->facts.shards[g].bytes;
            replica->node = step.node;
        }
    }
}

static void move_all(struct trial *trial, const struct admin_preview *preview)
{
    move(trial, preview->step);
    const size_t count =
        preview->emptied == 0
            ? 0
            : cluster_disks_plan_repair(&trial->facts.facts, trial->steps, CLUSTER_GROUPS_MAX);
    for (size_t i = 0; i < count; i++)
        move(trial, trial->steps[i]);
}

struct holding {
    json_int_t replicas, bytes;
};

static struct holding holding_of(const struct trial *trial, const struct cluster_map *map,
                                 uint32_t node)
{
    struct holding holding = {0, 0};
    for (uint32_t g = 0; g < map->group_count; g++) {
        const struct cluster_map_replica *replica = cluster_map_replica_on(&map->groups[g], node);
        if (replica != NULL && replica->fate != CLUSTER_LEAVES) {
            holding.replicas++;
            holding.bytes += (json_int_t)trial->facts.shards[g].bytes;
        }
    }
    return holding;
}

json_t *admin_preview_json(const struct admin_view *view, struct admin_preview preview)
{
    static struct trial trial;
    struct cluster_map *map = &trial.later.map;
    json_t *nodes = json_array();
    trial.moves = json_array();
    trial.bytes = 0;
    change_nodes(view, &preview, &trial.later);
    admin_facts_of(&trial.later, &trial.facts);
    move_all(&trial, &preview);
    for (const struct cluster_map_node *node = map->nodes; node < map->nodes + map->node_count;
         node++) {
        const struct holding now = holding_of(&trial, &view->map, node->id),
                             then = holding_of(&trial, map, node->id);
        ADMIN_JSON_APPEND(
            nodes, "node", node->id, "address", admin_json_label(node->address), "joins",
            json_boolean(cluster_map_find_node(&view->map, node->id) == NULL), "leaves",
            json_boolean(preview.leaves && node->id == preview.emptied), "replicas", now.replicas,
            "replicas_then", then.replicas, "bytes", now.bytes, "bytes_then", then.bytes);
    }
    cluster_map_fini(map);
    return ADMIN_JSON("nodes", nodes, "replicas", trial.moves, "bytes", trial.bytes);
}

void admin_preview(const struct admin_view *view, struct admin_preview preview)
{
    if (admin_is_dry_run)
        admin_json_plan(admin_preview_json(view, preview));
}
