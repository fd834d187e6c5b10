#include "admin/change/nodes/joiners.h"

#include <string.h>

#include "admin/change/nodes/guard.h"
#include "admin/cli/report.h"
#include "admin/client/numbers.h"

/* ---- Finding ---- */

/* Whether a node has a map, although the view's map does not have the node. */
static bool has_unknown_member(const struct admin_discovery *discovery,
                               const struct cluster_map *map)
{
    for (size_t i = 0; i < discovery->count; i++) {
        const struct admin_found *found = &discovery->found[i];
        if (found->report != NULL && found->report->initialised &&
            admin_map_node_with(map, &found->node.storage) == NULL)
            return true;
    }
    return false;
}

void admin_joiner_inherit_zone(const struct cluster_map *map, uint32_t replaces,
                               struct cluster_map_node *node)
{
    const struct cluster_map_node *giver = cluster_map_find_node(map, replaces);
    if (giver == NULL || node->zone[0] != '\0')
        return;
    for (uint32_t i = 0; i < map->node_count && node->host[0] != '\0'; i++) {
        if (strcmp(map->nodes[i].host, node->host) == 0 && map->nodes[i].zone[0] != '\0')
            giver = &map->nodes[i];
    }
    memcpy(node->zone, giver->zone, sizeof(node->zone));
}

/* Returns the node whose place the map is to give to this one at once, or 0. */
static uint32_t replaced_by(const struct admin_joiners *joiners, const struct cluster_map *map,
                            const struct cluster_map_node *node)
{
    const struct cluster_map_node *owner = admin_map_node_at(map, node->address);
    return admin_newcomer_may_replace(joiners->leavers, owner) ? owner->id : 0;
}

/* Returns the replaced node whose zone the node inherits. 0: there is none, or the leavers have several zones. */
static uint32_t zone_giver(const struct admin_joiners *joiners, const struct cluster_map *map,
                           const struct cluster_map_node *node)
{
    const uint32_t replaced = replaced_by(joiners, map, node);
    const struct cluster_map_node *giver = NULL;
    for (uint32_t at = 0; replaced == 0 && joiners->leavers != NULL && at < map->node_count; at++) {
        if (cluster_order_role(joiners->leavers, map->nodes[at].id) == CLUSTER_ROLE_NONE)
            continue;
        if (giver != NULL && strcmp(giver->zone, map->nodes[at].zone) != 0)
            return 0;
        giver = &map->nodes[at];
    }
    return giver == NULL ? replaced : giver->id;
}

static int find(struct admin_joiners *joiners, struct admin_view *view, uint64_t patience_ms)
{
    struct admin_discovery *discovery = &joiners->discovery;
    int code = 0;
    admin_discovery_free(discovery);
    discovery->map = &view->map;
    for (size_t i = 0; i < joiners->address_count && code == 0; i++)
        code = admin_discovery_add(discovery, joiners->addresses[i], strlen(joiners->addresses[i]));
    if (code == 0)
        code = admin_discover(discovery, joiners->whole_machines, admin_now_ms() + patience_ms);
    if (code != 0)
        return code;
    /* Another command may have added the node just now. By the older map it would have to be formatted. */
    if (has_unknown_member(discovery, &view->map))
        admin_view_refresh(view);
    code = admin_newcomers_check(&view->map, joiners->leavers, discovery);
    for (size_t i = 0; i < discovery->count && code == 0; i++)
        admin_joiner_inherit_zone(&view->map,
                                  zone_giver(joiners, &view->map, &discovery->found[i].node),
                                  &discovery->found[i].node);
    return code;
}

int admin_joiners_find(struct admin_joiners *joiners, struct admin_view *view)
{
    return find(joiners, view, joiners->patience_ms);
}

/* `replaces` may have the address. */
static int check_address(const struct cluster_map *map, const char *address, uint32_t replaces)
{
    const struct cluster_map_node *owner = admin_map_node_at(map, address);
    if (owner != NULL && owner->id != replaces)
        return admin_fail("that is the address of node %u; %s puts the new node in its place",
                          owner->id, ADMIN_COMMAND("replace %u --with %s", owner->id, address));
    return 0;
}

int admin_joiners_check(const struct admin_joiners *joiners, const struct cluster_map *map)
{
    for (size_t i = 0; i < joiners->discovery.count; i++) {
        const struct cluster_map_node *node = &joiners->discovery.found[i].node;
        const struct cluster_map_node *known = admin_map_node_with(map, &node->storage);
        if (known != NULL && admin_guard_stays(map, known->id) != 0)
            return 1;
        if (known != NULL && known->state != CLUSTER_NODE_ACTIVE)
            return admin_fail("node %u is drained; first run %s", known->id,
                              ADMIN_COMMAND("node drain %u --cancel", known->id));
        if (known == NULL &&
            check_address(map, node->address, replaced_by(joiners, map, node)) != 0)
            return 1;
    }
    return 0;
}

/* ---- Taking in ---- */

bool admin_joiner_is_outrun(const struct cluster_map *map, const struct cluster_map_node *node)
{
    const struct cluster_map_node *known = admin_map_node_with(map, &node->storage);
    return known == NULL ? cluster_map_had_node(map, node->id) : known->id != node->id;
}

/* The number comes before the change of the map. If the command ends in between, the next one finds the
 * node with an unused number, and keeps that. */
static bool give_number(const struct cluster_map *map, const struct admin_found *found,
                        struct admin_text *ret_text)
{
    const struct cluster_map_node *node = &found->node;
    struct admin_error error = {0};
    if (found->report->node == node->id ||
        admin_numbers_give(&map->cluster, &node, 1, admin_now_ms() + ADMIN_BUSY_DISK_MS, &error))
        return true;
    *ret_text = admin_text("%s", error.text);
    if (found->report->node != 0)
        admin_text_add(ret_text,
                       ". It cannot join as node %u, which is taken. It may also start on an empty "
                       "directory after `torc-shard format --dir DIR --cluster %s --node %u`",
                       found->report->node, admin_id_text(map->cluster.bytes, WIRE_ID_SIZE).text,
                       node->id);
    return false;
}

/* Returns ADMIN_ORDER_STALE if another command has outrun this one. */
static int take_in(struct admin_order *order, struct admin_found *found, uint32_t replaces)
{
    struct admin_text text;
    const struct cluster_map *map = &order->view.map;
    if (admin_joiner_is_outrun(map, &found->node))
        return ADMIN_ORDER_STALE;
    if (!give_number(map, found, &text)) {
        admin_view_refresh(&order->view);
    } else {
        if (cluster_map_find_node(map, found->node.id) != NULL)
            return 0;
        const struct admin_outcome outcome =
            admin_order_try_place(order, admin_change_add_node(&found->node, replaces));
        if (outcome.status == TORC_OK)
            return 0;
        text = admin_text("%s", outcome.why.text);
    }
    return admin_joiner_is_outrun(map, &found->node) ? ADMIN_ORDER_STALE
                                                     : admin_fail("%s", text.text);
}

int admin_joiners_take_in(struct admin_joiners *joiners, struct admin_order *order)
{
    struct admin_discovery *discovery = &joiners->discovery;
    /* Each further try needs another node that has joined meanwhile. */
    for (uint32_t tries = 0; tries < CLUSTER_MAP_NODES_MAX; tries++) {
        int code = 0;
        for (size_t i = 0; i < discovery->count && code == 0; i++)
            code = take_in(order, &discovery->found[i],
                           replaced_by(joiners, &order->view.map, &discovery->found[i].node));
        if (code != ADMIN_ORDER_STALE)
            return code;
        fputs("Another command has added a node meanwhile, so the numbers are chosen again.\n",
              stderr);
        /* A node does not answer while it restarts for a number. */
        code = find(joiners, &order->view, ADMIN_BUSY_DISK_MS);
        if (code == 0)
            code = admin_joiners_check(joiners, &order->view.map);
        if (code != 0)
            return code;
        for (size_t i = 0; i < discovery->count; i++)
            fprintf(stderr, "The node at %s is node %u.\n", discovery->found[i].node.address,
                    discovery->found[i].node.id);
    }
    return admin_fail("other commands keep adding nodes; run this one again when they have ended");
}
