#include "admin/client/redundancy.h"

#include "admin/cli/json.h"
#include "admin/cli/text.h"
#include "admin/client/map.h"
#include "admin/client/members.h"
#include "ring/cluster/map.h"

enum { NAMED_MAX = 8 };

static bool has_group(const uint32_t *groups, size_t count, uint32_t id)
{
    size_t v = 0;
    while (v < count && groups[v] != id)
        v++;
    return v < count;
}

bool admin_redundancy_group_is_empty(const struct admin_status *status, uint32_t id)
{
    return id != CLUSTER_PLACEMENT_GROUP && admin_map_group(status->map, id) != NULL &&

           !has_group(status->map->owners, admin_map_vnode_count(status->map), id);
}

static bool has_decided(const struct admin_node_report *report, uint32_t id)
{
    const struct admin_replica_report *replica = admin_report_replica(report, id);
    return replica != NULL && replica->decided > 0;
}

bool admin_redundancy_group_starts(const struct admin_status *status, uint32_t id)
{
    size_t starting = 0;
    if (!admin_redundancy_group_is_empty(status, id) || admin_status_is_led(status, id))
        return false;
    const struct cluster_map_group *group = admin_map_group(status->map, id);
    const struct cluster_map *map = status->map;
    /* An order plans moves to its shards before they have leaders, and has a problem of its own if it gets stuck. But a
     * shard that has had a leader may have taken over a vnode that the map does not show yet. */
    const bool is_target = has_group(map->targets, admin_map_vnode_count(map), id);
    if (is_target && status->map->order.state != CLUSTER_ORDER_RUNNING)
        return false;
    for (size_t i = 0; i < group->replica_count; i++) {
        const struct admin_node_report *report =
            admin_status_report(status, group->replicas[i].node);
        starting +=
            report != NULL && report->initialised && !(is_target && has_decided(report, id));
    }
    return starting > group->replica_count / 2;
}

struct admin_redundancy admin_redundancy_of(const struct admin_status *status, uint32_t id)
{
    const struct cluster_map_group *group = admin_map_group(status->map, id);
    const struct consensus_tally tally = admin_members_tally_working(status, group);
    if (tally.voters == 0 || admin_redundancy_group_starts(status, id))
        return (struct admin_redundancy){.state = ADMIN_REDUNDANCY_UNKNOWN};
    struct admin_redundancy redundancy = {.working = tally.present};
    /* A replica that moves is in the map twice, and the old one votes until the new one does. */
    for (size_t i = 0; i < group->replica_count; i++)
        redundancy.wanted += group->replicas[i].fate != CLUSTER_LEAVES;
    const uint32_t majority = tally.voters / 2 + 1;
    const bool lacks_none = tally.present == tally.voters && tally.present >= redundancy.wanted;
    redundancy.state = tally.present < majority    ? ADMIN_REDUNDANCY_LOST
                       : lacks_none                ? ADMIN_REDUNDANCY_FULL
                       : tally.present == majority ? ADMIN_REDUNDANCY_NONE
                                                   : ADMIN_REDUNDANCY_REDUCED;
    return redundancy;
}

/* ---- For people ---- */

struct shards {
    uint32_t ids[NAMED_MAX];
    size_t count;
};

static void clause_add(const struct shards *shards, const char *of_one, const char *of_many,
                       struct admin_text *text)
{

    if (shards->count == 0)
        return;
    admin_text_add(text, "%sshard%s", text->text[0] == '\0' ? "" : "; ",
                   shards->count == 1 ? "" : "s");
    for (size_t i = 0; i < shards->count && i < NAMED_MAX; i++)
        admin_text_add(text, "%s%u", admin_list_gap(i, shards->count), shards->ids[i]);
    if (shards->count > NAMED_MAX)
        admin_text_add(text, " and %s more", admin_count(shards->count - NAMED_MAX).text);
    admin_text_add(text, " %s", shards->count == 1 ? of_one : of_many);
}

struct admin_text admin_redundancy_text(const struct admin_status *status)
{
    struct admin_text text = {""};
    struct shards by_state[ADMIN_REDUNDANCY_LOST + 1] = {0};
    for (size_t g = 0; status->map != NULL && g < status->map->group_count; g++) {
        const uint32_t id = status->map->groups[g].id;
        struct shards *shards = &by_state[admin_redundancy_of(status, id).state];
        if (shards->count++ < NAMED_MAX)
            shards->ids[shards->count - 1] = id;
    }
    clause_add(&by_state[ADMIN_REDUNDANCY_LOST], "has no majority", "have no majority", &text);
    clause_add(&by_state[ADMIN_REDUNDANCY_NONE], "could not lose another replica",
               "could not lose another replica", &text);
    clause_add(&by_state[ADMIN_REDUNDANCY_REDUCED], "lacks a replica, but could lose another",
               "lack a replica, but could lose another", &text);
    return text;
}

/* ---- For programs ---- */

void admin_redundancy_json_add(json_t *shard, const struct admin_status *status, uint32_t group)
{
    static const char *const names[] = {
        [ADMIN_REDUNDANCY_UNKNOWN] = "",        [ADMIN_REDUNDANCY_FULL] = "full",
        [ADMIN_REDUNDANCY_REDUCED] = "reduced", [ADMIN_REDUNDANCY_NONE] = "none",
        [ADMIN_REDUNDANCY_LOST] = "lost",
    };
    const struct admin_redundancy redundancy = admin_redundancy_of(status, group);
    const bool is_known = redundancy.state != ADMIN_REDUNDANCY_UNKNOWN;
    ADMIN_JSON_SET(shard, "redundancy", admin_json_label(names[redundancy.state]),
                   "working_replicas", admin_json_number(is_known, redundancy.working),
                   "wanted_replicas", admin_json_number(is_known, redundancy.wanted));
}
