#include "admin/inspect/status/room.h"

#include "admin/client/facts.h"
#include "admin/inspect/status/blocked.h"

struct survey { /* It is large, and points into itself. */
    struct admin_view view;
    struct admin_facts facts;
    struct cluster_spread spread;
    struct cluster_disks disks;
};

void admin_room_without(const struct admin_view *view, uint32_t node,
                        struct cluster_shortfall *ret_shortfall)
{
    static struct admin_facts facts;
    struct cluster_map map;
    admin_facts_of(view, &facts);
    cluster_map_init(&map, view->map.allocator);
    cluster_map_copy(&map, &view->map);
    map.nodes[cluster_spread_position(&map, node)].state = CLUSTER_NODE_DRAINING;
    facts.facts.map = &map;
    cluster_shortfall_find(&facts.facts, ret_shortfall);
    facts.facts.map = NULL;
    cluster_map_fini(&map);
}

struct admin_text admin_room_text(const struct cluster_map *map,
                                  const struct cluster_shortfall *shortfall)
{
    uint32_t node = map->nodes[shortfall->worst].id;
    struct admin_text total = admin_bytes(shortfall->total);
    if (shortfall->disk_count == 1)
        return admin_text("%s of room are missing on the disk of node %u", total.text, node);
    return admin_text("%s of room are missing on %u disks, most on node %u (%s)", total.text,
                      shortfall->disk_count, node,
                      admin_bytes(shortfall->missing[shortfall->worst]).text);
}

/* ---- Copies that wait ---- */

static void repairs_judge(const struct survey *survey, struct admin_health *health)
{
    const struct cluster_map *map = &survey->view.map;
    struct cluster_shortfall shortfall;
    cluster_shortfall_find(&survey->facts.facts, &shortfall);
    for (uint32_t at = 0; at < map->node_count && shortfall.count > 0; at++) {
        struct admin_about about = admin_about_node(map->nodes[at].id);
        uint32_t count = 0;
        for (uint32_t g = 0; g < map->group_count; g++) {
            if (cluster_shortfall_has(&shortfall, map, g, about.node) && count++ == 0)
                about.group = map->groups[g].id;
        }
        if (count > 0)
            ADMIN_HEALTH_ADD(health, about, BLOCKED_BY_ROOM, count,
                             count == 1 ? "replica" : "replicas", about.node,
                             admin_room_text(map, &shortfall).text);
    }
}

static bool gets_vnodes(const struct cluster_map *map, uint32_t node)
{
    for (uint32_t v = 0; v < UINT32_C(1) << map->vnode_bits; v++) {
        const struct cluster_map_group *target =
            map->targets[v] == map->owners[v] ? NULL : cluster_map_find_group(map, map->targets[v]);
        if (target != NULL && cluster_map_replica_on(target, node) != NULL)
            return true;
    }
    return false;
}

static void moves_note(const struct admin_view *view, struct admin_health *health)
{
    for (uint32_t at = 0; at < view->map.node_count; at++) {
        const struct admin_node_report *report = view->reports[at];
        uint64_t missing = report == NULL ? 0 : report->moves_missing_bytes;
        if (missing > 0 && gets_vnodes(&view->map, report->node))
            ADMIN_HEALTH_NOTE(health, MOVES_LACK_ROOM, admin_bytes(missing).text, report->node);
    }
}

/* ---- The loss of a machine ---- */

/* Returns the position of the first node of the node's machine. A cluster on one host cannot outlive that host, so
 * there each node stands for a machine. */
static uint32_t machine_of(const struct survey *survey, uint32_t at)
{
    return survey->spread.host_count > 1 ? survey->spread.hosts[at] : at;
}

/* Whether each disk could take all data of the machine. That saves most clusters a plan for each machine. */
static bool fits_anywhere(const struct survey *survey, uint32_t machine)
{
    uint32_t count = survey->view.map.node_count;
    uint64_t bytes = 0;
    for (uint32_t at = 0; at < count; at++) {
        uint32_t first = survey->disks.firsts[at];
        if (machine_of(survey, at) == machine)
            bytes += survey->disks.held[first] + survey->disks.taken[first];
    }
    for (uint32_t at = 0; at < count; at++) {
        if (cluster_disks_missing(&survey->disks, at, bytes, CLUSTER_RESERVE_LEAST) > 0)
            return false;
    }
    return true;
}

static void lose(const struct survey *survey, uint32_t machine,
                 struct cluster_shortfall *ret_shortfall)
{
    const struct cluster_facts *now = &survey->facts.facts;
    enum cluster_liveness liveness[CLUSTER_MAP_NODES_MAX];
    struct cluster_disk disks[CLUSTER_MAP_NODES_MAX];
    for (uint32_t at = 0; at < now->map->node_count; at++) {
        bool is_lost = machine_of(survey, at) == machine;
        liveness[at] = is_lost ? CLUSTER_DEAD : now->liveness[at];
        disks[at] = is_lost ? (struct cluster_disk){.size = 0} : now->disks[at];
    }
    cluster_shortfall_find(&(struct cluster_facts){now->map, liveness, now->shards, disks},
                           ret_shortfall);
}

/* Names the machine whose loss would be the worst. */
static void loss_warn(const struct survey *survey, json_t *warnings)
{
    const struct cluster_map *map = &survey->view.map;
    const struct cluster_map_node *node = NULL;
    struct cluster_shortfall shortfall;
    struct admin_text name;
    struct admin_text text;
    uint64_t most = 0;
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (machine_of(survey, at) != at || fits_anywhere(survey, at))
            continue;
        lose(survey, at, &shortfall);
        if (shortfall.total <= most)
            continue;
        most = shortfall.total;
        node = &map->nodes[at];
        text = admin_room_text(map, &shortfall);
    }
    if (node == NULL)
        return;
    if (survey->spread.host_count > 1 && node->host[0] != '\0')
        name = admin_text("host:%s", node->host);
    else
        name = admin_text("node:%u", node->id);
    ADMIN_WARN(warnings, LOSS_LACKS_ROOM, text.text, name.text);
}

/* ---- The survey ---- */

static void survey_free(struct survey *survey)
{
    cluster_map_fini(&survey->view.map);
    base_free(base_allocator_system(), survey, sizeof(*survey));
}

/* Returns NULL without a valid map, or without a leader of the placement group. */
static struct survey *survey_new(const struct admin_status *status)
{
    struct survey *survey = base_alloc_zero(base_allocator_system(), sizeof(*survey));
    struct admin_view *view = &survey->view;
    if (!admin_view_borrow(view, status) ||
        !admin_blocked_liveness(status, &view->map, view->liveness)) {
        survey_free(survey);
        return NULL;
    }
    admin_facts_of(view, &survey->facts);
    cluster_spread_init(&survey->spread, &view->map);
    cluster_disks_init(&survey->disks, &survey->facts.facts, &survey->spread);
    return survey;
}

void admin_room_judge(const struct admin_status *status, struct admin_health *health)
{
    struct survey *survey = survey_new(status);
    if (survey == NULL)
        return;
    repairs_judge(survey, health);
    moves_note(&survey->view, health);
    survey_free(survey);
}

void admin_room_warn(const struct admin_status *status, json_t *warnings)
{
    struct cluster_shortfall now;
    struct survey *survey = survey_new(status);
    if (survey == NULL)
        return;
    cluster_shortfall_find(&survey->facts.facts, &now);
    if (now.count == 0) /* Otherwise a problem says what is missing. */
        loss_warn(survey, warnings);
    survey_free(survey);
}
