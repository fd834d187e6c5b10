#include "admin/client/view.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/call.h"
#include "admin/client/level.h"
#include "admin/client/map.h"
#include "admin/client/members.h"
#include "admin/client/name_wait.h"

enum { STALL_MS = 10000, STALL_PAUSE_MS = 50 };

enum cluster_liveness admin_view_liveness(const struct admin_node_report *report)
{
    return report == NULL ? CLUSTER_SILENT : report->disk_full ? CLUSTER_FULL : CLUSTER_ALIVE;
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
        if (is_readable(map) || view->only_reads)
            cluster_map_copy(&view->map, map);
        else
            admin_fail(ADMIN_MAP_UNREADABLE);
    }
    for (uint32_t at = 0; at < view->map.node_count; at++) {
        view->reports[at] = admin_status_up(&view->status, view->map.nodes[at].id);
        view->liveness[at] = admin_view_liveness(view->reports[at]);
    }
}

/* Waiting brings no map from a node that has none, refuses the tool's key, or has a wrong name. */
static bool may_be_stalled(const struct admin_status *status)
{
    for (size_t i = 0; i < status->count && status->map == NULL; i++) {
        const struct admin_status_node *node = &status->nodes[i];
        if (node->report != NULL
                ? node->report->initialised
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

static bool awaits_name(const struct admin_status *status)
{
    for (size_t i = 0; i < status->count && status->map == NULL; i++) {
        if (status->nodes[i].report != NULL ||
            admin_name_may_cure(status->nodes[i].address, status->nodes[i].failure))
            return true;
    }
    return false;
}

/* Waits longer for silent nodes than a status does, and says what is wrong. After 0, the status has a valid map, and
 * the target has every node of it. */
static int look(struct admin_view *view, const struct admin_target_options *where)
{
    struct cluster_map *map;
    struct admin_wait wait = admin_name_wait_begin();
    int code = admin_target_open(where, &view->target, &map);
    if (code != 0)
        return code;
    admin_map_free(map);
    admin_status_discover(&view->target, &view->status);
    /* A node has just given a map, but a busy machine may miss the next question. */
    while (awaits_name(&view->status) && admin_wait_next(&wait)) {
        admin_status_free(&view->status);
        admin_status_discover(&view->target, &view->status);
    }
    return view->status.map != NULL ? 0 : admin_fail("%s", ADMIN_NO_MORE_ANSWERS);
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
    if (view->status.map == NULL) {
        admin_status_free(&view->status);
        code = look(view, where);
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

int admin_view_open_to_read(struct admin_view *view, const struct admin_target_options *where)
{
    memset(view, 0, sizeof(*view));
    cluster_map_init(&view->map, base_allocator_system());
    view->only_reads = true;
    const int code = look(view, where);
    take_status(view);
    return code;
}

int admin_view_main(const struct admin_usage *usage, const struct admin_view_command *command,
                    int argc, char **argv)
{
    static struct admin_view view;
    struct admin_command_line line;
    int code = admin_command_line_read(usage, command->json_help, argc, argv, &line);
    if (code >= 0)
        return code;
    code = command->open(&view, &line.where);
    if (code == 0)
        code = command->run(&view, argv + 1, line.json);
    admin_view_close(&view);
    return code;
}

/* Returns whether it has skipped a node. */
static bool refresh(struct admin_view *view, bool may_skip)
{
    bool skips = false;
    view->target.count = view->map.node_count;
    for (uint32_t i = 0; i < view->map.node_count; i++) {
        view->target.ids[i] = view->map.nodes[i].id;
        view->target.is_skipped[i] = may_skip && view->reports[i] == NULL;
        skips = skips || view->target.is_skipped[i];
        memcpy(view->target.addresses[i], view->map.nodes[i].address, CLUSTER_ADDRESS_SIZE);
    }
    admin_status_free(&view->status);
    admin_status_discover(&view->target, &view->status);
    memset(view->target.is_skipped, 0, sizeof(view->target.is_skipped));
    take_status(view);
    return skips;
}

void admin_view_refresh(struct admin_view *view)
{
    if (refresh(view, view->is_hurried) && (!admin_view_is_led(view, CLUSTER_PLACEMENT_GROUP) ||
                                            admin_view_count_leaderless(view) > 0))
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

const struct admin_node_report *admin_view_node(const struct admin_view *view, uint32_t node)
{
    const struct cluster_map_node *found = cluster_map_find_node(&view->map, node);
    return found == NULL ? NULL : view->reports[found - view->map.nodes];
}

const struct admin_replica_report *admin_view_report_of(const struct admin_view *view,
                                                        const struct cluster_map_replica *replica)
{
    const struct admin_node_report *report =
        replica == NULL ? NULL : admin_view_node(view, replica->node);
    for (size_t i = 0; report != NULL && i < report->replica_count; i++) {
        if (report->replicas[i].replica == replica->id)
            return &report->replicas[i];
    }
    return &admin_unreported;
}

const char *admin_view_replica_state(const struct admin_view *view,
                                     const struct cluster_map_replica *replica)
{
    const struct admin_replica_report *status = admin_view_report_of(view, replica);
    if (admin_view_node(view, replica->node) == NULL)
        return "silent";
    if (status->lost)
        return "lost";
    if (status->role == 0)
        return "starting";
    if (status->rebuild != NULL)
        return status->rebuild->from_node == 0 ? "queued" : "copying";
    return "up";
}

const char *admin_view_replica_note(const struct admin_view *view,
                                    const struct cluster_map_group *group,
                                    const struct cluster_map_replica *replica)
{
    const struct admin_replica_report *report = admin_view_report_of(view, replica);
    const char *note = report->trouble[0] != '\0' ? report->trouble : report->change_obstacle;
    /* The map has no swaps, and a swap begins only in a group that the map has changed. */
    if (note[0] == '\0' && cluster_repair_is_under_way(&view->map, group))
        return admin_members_swap_note(&view->status, group->id, replica->id);
    return note;
}

bool admin_view_is_in_trouble(const struct admin_view *view, uint32_t node)
{
    return admin_report_is_in_trouble(admin_status_report(&view->status, node));
}

struct admin_shard admin_view_shard(const struct admin_view *view, uint32_t id)
{
    struct admin_shard shard = admin_status_shard(&view->status, id);
    shard.group = cluster_map_find_group(&view->map, id);
    if (shard.group == NULL ||
        admin_view_report_of(view, cluster_map_replica_on(shard.group, shard.leader_node)) ==
            &admin_unreported)
        return (struct admin_shard){id, shard.group, .size = shard.size};
    return shard;
}

bool admin_view_is_led(const struct admin_view *view, uint32_t id)
{
    return admin_view_shard(view, id).leader != NULL;
}

uint32_t admin_view_count_leaderless(const struct admin_view *view)
{
    uint32_t count = 0;
    for (uint32_t g = 1; g < view->map.group_count; g++)
        count += !admin_view_is_led(view, view->map.groups[g].id);
    return count;
}

/* ---- Arguments ---- */

static bool read_id(const char *text, uint32_t *ret_id)
{
    unsigned long long id = strtoull(text, NULL, 10);
    *ret_id = (uint32_t)id;
    return text[0] != '\0' && text[strspn(text, "0123456789")] == '\0' && id <= UINT32_MAX;
}

const struct cluster_map_group *admin_view_named_group(const struct admin_view *view,
                                                       const char *text)
{
    uint32_t id;
    const struct cluster_map_group *group =
        read_id(text, &id) ? cluster_map_find_group(&view->map, id) : NULL;
    if (group == NULL)
        admin_refuse("the cluster has no shard '%s'; %s shows their numbers", text,
                     ADMIN_COMMAND("replica list"));
    return group;
}
