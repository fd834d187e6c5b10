#include "admin/client/view.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/call.h"
#include "admin/client/level.h"
#include "admin/client/look.h"
#include "admin/client/map.h"
#include "admin/client/names.h"

enum { STALL_MS = 10000, STALL_PAUSE_MS = 50 };

enum cluster_liveness admin_view_liveness(const Torc__Wire__StatusReply *reply)
{
    return reply == NULL ? CLUSTER_SILENT : reply->disk_full ? CLUSTER_FULL : CLUSTER_ALIVE;
}

/* A plan needs all rules of the map, so a view does not take one of a higher level than this program knows. */
static bool is_readable(const struct cluster_map *map)
{
    return admin_map_is_whole(map) && map->feature_level <= TORC_LEVEL_MAX;
}

static void take_status(struct admin_view *view)
{
    const struct cluster_map *map = view->status.map;
    if (map != NULL && map->version > view->map.version) {
        if (is_readable(map))
            cluster_map_copy(&view->map, map);
        else
            admin_fail(ADMIN_MAP_UNREADABLE);
    }
    for (uint32_t at = 0; at < view->map.node_count; at++) {
        view->replies[at] = admin_status_up(&view->status, view->map.nodes[at].id);
        view->liveness[at] = admin_view_liveness(view->replies[at]);
    }
}

/* Waiting brings no map from a node that has none, refuses the tool's key, or has a wrong name. */
static bool may_be_stalled(const struct admin_status *status)
{
    for (size_t i = 0; i < status->count && status->map == NULL; i++) {
        const struct admin_status_node *node = &status->nodes[i];
        if (node->reply != NULL
                ? node->reply->initialised
                : !admin_failure_is_of_key(node->failure) && node->failure != ADMIN_FAILURE_NAME)
            return true;
    }
    return false;
}

static void stall_outlast(struct admin_view *view)
{
    struct admin_wait wait = admin_wait_for(STALL_MS, STALL_PAUSE_MS);
    while (may_be_stalled(&view->status) && admin_wait_next(&wait)) {
        admin_status_free(&view->status);
        admin_status_discover(&view->target, &view->status);
    }
}

static int view_open(struct admin_view *view, const struct admin_target_options *where,
                     bool is_patient)
{
    memset(view, 0, sizeof(*view));
    cluster_map_init(&view->map, base_allocator_system());
    int code = admin_target_find(where, &view->target);
    if (code != 0)
        return code;
    admin_status_discover(&view->target, &view->status);
    if (is_patient)
        stall_outlast(view);
    if (view->status.map ==
        NULL) { /* This waits longer for silent nodes, and says what is wrong. */
        admin_status_free(&view->status);
        code = admin_look(where, &view->target, &view->status);
    }
    if (code == 0)
        code = admin_level_check(view->status.map);
    if (code != 0)
        return code;
    view->target.cluster = view->status.cluster;
    admin_agree_name_cluster(NULL /* where */, view->status.cluster.bytes);
    take_status(view);
    return view->map.version == 0;
}

int admin_view_open(struct admin_view *view, const struct admin_target_options *where)
{
    return view_open(view, where, false /* is_patient */);
}

int admin_view_open_patiently(struct admin_view *view, const struct admin_target_options *where)
{
    return view_open(view, where, true /* is_patient */);
}

/* Returns whether it has skipped a node. */
static bool refresh(struct admin_view *view, bool may_skip)
{
    bool skips = false;
    view->target.count = view->map.node_count;
    for (uint32_t i = 0; i < view->map.node_count; i++) {
        view->target.ids[i] = view->map.nodes[i].id;
        view->target.is_skipped[i] = may_skip && view->replies[i] == NULL;
        skips = skips || view->target.is_skipped[i];
        memcpy(view->target.addresses[i], view->map.nodes[i].address, CLUSTER_ADDRESS_SIZE);
    }
    admin_status_free(&view->status);
    admin_status_discover(&view->target, &view->status);
    memset(view->target.is_skipped, 0, sizeof(view->target.is_skipped));
    take_status(view);
    return skips;
}

static bool has_all_leaders(const struct admin_view *view)
{
    uint32_t at = 0;
    while (at < view->map.group_count && admin_view_leader(view, &view->map.groups[at]) != NULL)
        at++;
    return at == view->map.group_count;
}

void admin_view_refresh(struct admin_view *view)
{
    if (refresh(view, view->is_hurried) && !has_all_leaders(view))
        refresh(view, false /* may_skip */);
}

void admin_view_refresh_patiently(struct admin_view *view)
{
    admin_view_refresh(view);
    if (view->status.map != NULL)
        return;
    stall_outlast(view);
    take_status(view);
}

bool admin_view_borrow(struct admin_view *view, const struct admin_status *status)
{
    view->status = *status;
    cluster_map_init(&view->map, base_allocator_system());
    if (status->map == NULL || !is_readable(status->map))
        return false;
    cluster_map_copy(&view->map, status->map);
    take_status(view);
    return true;
}

void admin_view_close(struct admin_view *view)
{
    admin_status_free(&view->status);
    cluster_map_fini(&view->map);
}

const Torc__Wire__StatusReply *admin_view_node(const struct admin_view *view, uint32_t node)
{
    const struct cluster_map_node *found = cluster_map_find_node(&view->map, node);
    return found == NULL ? NULL : view->replies[found - view->map.nodes];
}

const Torc__Wire__ReplicaStatus *admin_view_replica(const struct admin_view *view,
                                                    const struct cluster_map_replica *replica)
{
    const Torc__Wire__StatusReply *reply = admin_view_node(view, replica->node);
    for (size_t i = 0; reply != NULL && i < reply->n_replicas; i++) {
        if (reply->replicas[i]->replica == replica->id)
            return reply->replicas[i];
    }
    return NULL;
}

bool admin_view_is_in_trouble(const struct admin_view *view, uint32_t node)
{
    const Torc__Wire__StatusReply *reply = admin_status_reply(&view->status, node);
    return reply != NULL && reply->trouble[0] != '\0';
}

const struct cluster_map_replica *admin_view_leader(const struct admin_view *view,
                                                    const struct cluster_map_group *group)
{
    const struct cluster_map_replica *leader =
        cluster_map_replica_on(group, admin_status_leader(&view->status, group->id).node);
    return leader != NULL && admin_view_replica(view, leader) != NULL ? leader : NULL;
}

/* ---- Arguments ---- */

static bool read_id(const char *text, uint32_t *ret_id)
{
    unsigned long long id = strtoull(text, NULL, 10);
    *ret_id = (uint32_t)id;
    return text[0] != '\0' && text[strspn(text, "0123456789")] == '\0' && id <= UINT32_MAX;
}

const struct cluster_map_node *admin_view_named_node(const struct admin_view *view,
                                                     const char *text)
{
    return admin_names_one(&view->map, text);
}

const struct cluster_map_group *admin_view_named_group(const struct admin_view *view,
                                                       const char *text)
{
    uint32_t id;
    const struct cluster_map_group *group =
        read_id(text, &id) ? cluster_map_find_group(&view->map, id) : NULL;
    if (group == NULL)
        admin_refuse("the cluster has no shard '%s'; `torc-admin replica list` shows their numbers",
                     text);
    return group;
}

bool admin_view_names_former_node(const struct admin_view *view, const char *text)
{
    return admin_names_former_node(&view->map, text);
}
