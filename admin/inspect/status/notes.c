#include "admin/inspect/status/notes.h"

#include <string.h>

#include "admin/cli/json.h"
#include "admin/client/machines.h"
#include "admin/client/map.h"
#include "admin/client/pacing.h"
#include "admin/client/tenants.h"
#include "admin/inspect/status/order.h"
#include "admin/inspect/status/rebuilds.h"
#include "lib/monitor/pacing.h"
#include "ring/cluster/map.h"

static bool has_problem(const struct admin_health *health, enum admin_code code)
{
    for (size_t i = 0; i < health->count; i++) {
        if (health->problems[i].code == code)
            return true;
    }
    return false;
}

/* Reminds the operator of paused moves: the cluster stays uneven until somebody resumes them. A copy that
 * differs pauses the moves too. To resume them then would delete the old copy, so no note advises that. */
static void pause_note(const struct admin_status *status, struct admin_health *health)
{
    const struct cluster_map *map = status->map;
    if (map == NULL || !map->moves.paused || has_problem(health, ADMIN_COPY_DIFFERS))
        return;
    uint32_t count = admin_map_moves_left(map);
    ADMIN_HEALTH_NOTE(health, MOVES_PAUSED, count == 0 ? "no" : admin_count(count).text,
                      count == 1 ? "vnode waits" : "vnodes wait");
}

/* `node add` takes replicas only from nodes that have at least two more than the added node. */
static bool has_replicas_to_share(const struct cluster_map *map)
{
    for (size_t i = 0; i < map->node_count; i++) {
        if (admin_map_replicas_on(map, map->nodes[i].id) > 1)
            return true;
    }
    return false;
}

/* Names the command that gives replicas to a node of the map that runs and has none. The cluster does
 * that by itself only for an order. */
static void idle_note(const struct admin_status *status, const struct cluster_map_node *node,
                      struct admin_health *health)
{
    const struct admin_node_report *report = admin_status_report(status, node->id);
    if (report == NULL || !report->initialised || node->state == CLUSTER_NODE_REMOVED ||
        admin_map_replicas_on(status->map, node->id) > 0 ||
        admin_status_order_has_node(status->map, node->id))
        return;
    if (node->state != CLUSTER_NODE_ACTIVE)
        ADMIN_HEALTH_NOTE(health, NODE_DRAINED, node->id, node->id, node->id);
    else if (has_replicas_to_share(status->map))
        ADMIN_HEALTH_NOTE(health, NODE_IDLE, node->id, node->address);
    else
        ADMIN_HEALTH_NOTE(health, NODE_SPARE, node->id);
}

/* A paced cluster serves every key, and may need `grow` or a restart most. So pacing is no problem, which would
 * keep these commands waiting. Each limit gets a line of its own, which shows the first note. So the notes of loops
 * beside idle CPUs, which name a command, come first. */
static void pacing_notes(const struct admin_status *status, struct admin_health *health)
{
    const size_t others = health->note_count;
    json_t *list = admin_pacing_json(status);
    for (enum monitor_limit limit = 0; limit < MONITOR_LIMIT_COUNT; limit++) {
        const char *name = monitor_limit_name(limit);
        for (int has_idle = 1; has_idle >= 0; has_idle--) {
            for (size_t i = 0; i < json_array_size(list); i++) {
                const json_t *item = json_array_get(list, i);
                if (strcmp(admin_json_get_text(item, "limit"), name) == 0 &&
                    json_is_integer(json_object_get(item, "idle_cpus")) == has_idle)
                    admin_health_note(health, ADMIN_NOTE_LIMIT + (unsigned)limit,
                                      admin_json_get_text(item, "text"));
            }
        }
    }
    health->pacing_note_count = health->note_count - others;
    json_decref(list);
}

/* No timer raises the level, because that ends the way back. But the next release needs it raised. */
static void level_note(const struct admin_status *status, struct admin_health *health)
{
    const struct cluster_map *map = status->map;
    size_t able = 0;
    for (size_t i = 0; map != NULL && i < map->node_count; i++) {
        const struct admin_node_report *report = admin_status_report(status, map->nodes[i].id);
        able += report != NULL && report->level_max > map->feature_level;
    }
    if (able > 0 && able == map->node_count)
        ADMIN_HEALTH_NOTE(health, LEVEL_LOW, map->feature_level);
}

/* A plan by size gives a shard few vnodes if one of them has a large key. When that key has gone, the shard stays idle. */
static void share_note(const struct admin_status *status, struct admin_health *health)
{
    const struct cluster_map *map = status->map;
    uint64_t weights = 0, bytes = 0;
    if (map == NULL || admin_map_moves_left(map) > 0 || cluster_order_is_under_way(&map->order))
        return;
    for (uint32_t g = 1; g < map->group_count; g++) {
        weights += cluster_map_weight(&map->groups[g]);
        bytes += admin_status_shard(status, map->groups[g].id).size->bytes;
    }
    for (uint32_t g = 1; g < map->group_count && map->balancing.by != CLUSTER_BY_LOAD; g++) {
        const struct admin_shard shard = admin_status_shard(status, map->groups[g].id);
        uint64_t weight = cluster_map_weight(shard.group), vnodes = 0;
        if (!shard.size->knows_bytes || 4 * shard.size->bytes * weights >= bytes * weight)
            continue;
        for (uint32_t vnode = 0; vnode < admin_map_vnode_count(map); vnode++)
            vnodes += map->owners[vnode] == shard.id;
        if (vnodes > 0 && 4 * vnodes * weights < admin_map_vnode_count(map) * weight) {
            ADMIN_HEALTH_NOTE(health, SHARD_SMALL, shard.id);
            return;
        }
    }
}

/* One team's full database must not keep the operator from restarts and changes, as a problem would. */
static void quota_notes(const struct admin_status *status, struct admin_health *health)
{
    if (status->map == NULL || status->map->quotas.count == 0)
        return;
    const struct cluster_quotas *quotas = &status->map->quotas;
    const struct admin_databases databases = admin_databases_of(status);
    for (uint32_t i = 0; i < quotas->count; i++) {
        if (quotas->states[i] != CLUSTER_QUOTA_HAS_ROOM)
            ADMIN_HEALTH_NOTE(health, QUOTA_REACHED, i, admin_bytes(quotas->bytes[i]).text, i);
        else if (quotas->bytes[i] != 0 &&
                 databases.bytes[i] >= quotas->bytes[i] - quotas->bytes[i] / 5)
            ADMIN_HEALTH_NOTE(health, QUOTA_NEAR, i, admin_bytes(databases.bytes[i]).text,
                              admin_bytes(quotas->bytes[i]).text);
    }
}

void admin_notes_add(const struct admin_status *status, struct admin_health *health)
{
    pause_note(status, health);
    level_note(status, health);
    share_note(status, health);
    quota_notes(status, health);
    if (status->former_node != 0)
        ADMIN_HEALTH_NOTE(health, NODE_REMOVED, status->former_node);
    for (size_t i = 0; i < status->count; i++) {
        if (admin_machines_is_stray(status, &status->nodes[i]))
            ADMIN_HEALTH_NOTE(health, STRAY_ADDRESS, status->nodes[i].address,
                              status->nodes[i].reason);
        if (status->nodes[i].report != NULL && status->nodes[i].proxy != 0)
            ADMIN_HEALTH_NOTE(health, NODE_PROXIED, status->nodes[i].report->node,
                              status->nodes[i].proxy, status->nodes[i].address);
    }
    const struct cluster_map *map = status->map;
    for (size_t i = 0; map != NULL && i < map->node_count; i++)
        idle_note(status, &map->nodes[i], health);
    admin_rebuilds_note_large(status, health);
    pacing_notes(status, health);
}
