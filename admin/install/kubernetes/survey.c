/*
 * Finds out what the node in each pod is to the cluster.
 */
#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/discover.h"
#include "admin/client/level.h"
#include "admin/client/view.h"
#include "admin/install/kubernetes/round.h"

struct admin_text admin_kube_host(const struct admin_kube_round *round, uint32_t ordinal)
{
    const char *mark = strchr(round->hosts, '#');
    return admin_text("%.*s%u%s", (int)(mark - round->hosts), round->hosts, ordinal, mark + 1);
}

struct admin_text admin_kube_address(const struct admin_kube_round *round, uint32_t ordinal)
{
    struct admin_text ret_address = {""};
    admin_text_add(&ret_address, "tcp://%s:%u", admin_kube_host(round, ordinal).text,
                   (unsigned)round->port);
    return ret_address;
}

/* Returns ADMIN_KUBE_PODS_MAX if no pod has the address. */
static uint32_t ordinal_of(const struct admin_kube_round *round, const char *address)
{
    uint32_t ordinal = 0;
    for (; ordinal < ADMIN_KUBE_PODS_MAX; ordinal++) {
        if (strcmp(admin_kube_address(round, ordinal).text, address) == 0)
            break;
    }
    return ordinal;
}

static void take_members(const struct admin_kube_round *round, const struct admin_view *view,
                         struct admin_kube_facts *facts)
{
    const struct cluster_map *map = &view->map;
    facts->is_made = map->access_version > 0;
    facts->is_old = admin_level_is_old(view->status.map);
    facts->has_leader = admin_view_is_led(view, CLUSTER_PLACEMENT_GROUP);
    facts->has_order = cluster_order_is_under_way(&map->order);
    for (uint32_t at = 0; at < map->node_count; at++) {
        const struct cluster_map_node *node = &map->nodes[at];
        const uint32_t ordinal = ordinal_of(round, node->address);
        const bool is_empty = node->state == CLUSTER_NODE_ACTIVE && view->reports[at] != NULL &&
                              !cluster_map_has_replicas_on(map, node->id);
        if (ordinal == ADMIN_KUBE_PODS_MAX)
            facts->has_outsider = true;
        else
            facts->pods[ordinal] = is_empty ? ADMIN_KUBE_EMPTY : ADMIN_KUBE_MEMBER;
    }
}

static enum admin_kube_pod judge(const struct admin_view *view, const struct admin_found *found)
{
    const struct cluster_map *map = &view->map;
    if (found->report == NULL)
        return ADMIN_KUBE_SILENT;
    if (!found->report->initialised)
        return ADMIN_KUBE_BLANK;
    const bool has_left = memcmp(&found->cluster, &map->cluster, WIRE_ID_SIZE) == 0 &&
                          cluster_map_had_node(map, found->node.id) &&
                          cluster_map_find_node(map, found->node.id) == NULL;
    /* A node that `recover` has left out may have the only copy of some writes. */
    const bool may_have_more = map->recovery.begun != 0 && found->report->replica_count > 0;
    return has_left && !may_have_more ? ADMIN_KUBE_LEFT : ADMIN_KUBE_FOREIGN;
}

/* Asks the pods that are no members. */
static int take_others(const struct admin_kube_round *round, const struct admin_view *view,
                       struct admin_kube_facts *facts)
{
    static struct admin_discovery discovery;
    int code = 0;
    for (uint32_t i = 0; i < view->target.count && code == 0; i++) {
        const char *address = view->target.addresses[i];
        if (facts->pods[i] == ADMIN_KUBE_SILENT)
            code = admin_discovery_add(&discovery, address, strlen(address));
    }
    if (code == 0)
        code = admin_discover(&discovery, false /* whole_machines */, admin_now_ms());
    for (size_t i = 0; i < discovery.count && code == 0; i++) {
        const struct admin_found *found = &discovery.found[i];
        const uint32_t ordinal = ordinal_of(round, found->reached);
        /* A name may lead to another pod for a while, since Kubernetes gives IP addresses out again. */
        if (ordinal < ADMIN_KUBE_PODS_MAX && strcmp(found->node.address, found->reached) == 0)
            facts->pods[ordinal] = judge(view, found);
    }
    admin_discovery_free(&discovery);
    return code;
}

int admin_kube_survey(const struct admin_kube_round *round, struct admin_kube_facts *facts)
{
    static struct admin_view view;
    static struct admin_status status;
    admin_key_options.profile = round->profile;
    admin_keys_need_cluster_key();
    int code = admin_keys_load(NULL /* dev_dir */);
    if (code != 0)
        return code;
    struct admin_target *target = &view.target;
    memcpy(target->cluster.bytes, admin_keys()->file.cluster, WIRE_ID_SIZE);
    for (; target->count < facts->replicas && target->count < ADMIN_KUBE_PODS_MAX; target->count++)
        ADMIN_STORE(target->addresses[target->count], "%s",
                    admin_kube_address(round, (uint32_t)target->count).text);
    admin_status_discover(target, &status);
    if (admin_view_borrow(&view, &status))
        take_members(round, &view, facts);
    code = take_others(round, &view, facts);
    cluster_map_fini(&view.map);
    admin_status_free(&status);
    return code;
}
