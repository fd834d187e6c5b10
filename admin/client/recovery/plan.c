#include "admin/client/recovery/plan.h"

#include <inttypes.h>
#include <stdio.h>

#include "admin/cli/command.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"

enum {
    LINK_SILENCE_MS_MAX =
        5000,        /* Between survivors. Nodes send a pulse several times in this time. */
    LIST_SIZE = 501, /* The refusal has a list of shards twice, and must fit into a text. */
};

const char *admin_recover_refusal_code(enum admin_recover_refusal refusal)
{
    static const char *const codes[] = {
#define CODE(name, code) [ADMIN_RECOVER_##name] = #code,
        ADMIN_RECOVER_REFUSALS(CODE)
#undef CODE
    };
    TORC_ASSERT(refusal != ADMIN_RECOVER_NO_REFUSAL);
    return codes[refusal];
}

static bool contains(const uint32_t *ids, size_t count, uint32_t id)
{
    for (size_t i = 0; i < count; i++) {
        if (ids[i] == id)
            return true;
    }
    return false;
}

/* ---- Nodes ---- */

uint32_t admin_recover_plan_survivors(const struct cluster_map *map,
                                      const struct admin_recover_wish *wish,
                                      uint32_t ret_nodes[CLUSTER_MAP_NODES_MAX])
{
    uint32_t count = 0;
    for (const struct cluster_map_node *node = map->nodes; node < map->nodes + map->node_count;
         node++) {
        if (cluster_node_has_address(node) && !contains(wish->lost, wish->lost_count, node->id))
            ret_nodes[count++] = node->id;
    }
    return count;
}

static bool is_storage(ProtobufCBinaryData storage, const struct cluster_map_node *node)
{
    return base_bytes_equal(base_bytes_of(storage.data, storage.len),
                            base_bytes_of(node->storage.bytes, WIRE_ID_SIZE));
}

/* Whether the survivor of this answer no longer hears the node, because of an unfinished run. */
static bool has_fenced(const struct admin_recover_survey *survey,
                       const Torc__Wire__RecoverLook *look, const struct cluster_map_node *node)
{
    for (size_t i = 0; i < look->n_survivors; i++) {
        if (is_storage(look->survivors[i], node))
            return false;
    }
    return look->hold > survey->map.recovery.ended;
}

static bool check_survivor(const struct admin_recover_survey *survey, uint32_t at,
                           struct admin_recover_plan *plan)
{
    const struct cluster_map_node *node = cluster_map_find_node(&survey->map, survey->nodes[at]);
    TORC_ASSERT(node != NULL);
    if (!is_storage(survey->looks[at]->storage, node) || survey->looks[at]->map_version == 0)
        return admin_fail_with(
            &plan->refusal, ADMIN_RECOVER_UNFIT_SURVIVOR,
            "node %u runs without its data. Start it with its data directory, or add it to --lost",
            node->id);
    for (uint32_t other = 0; other < survey->count; other++) {
        if (has_fenced(survey, survey->looks[other], node))
            return admin_fail_with(&plan->refusal, ADMIN_RECOVER_LEFT_OUT,
                                   "an earlier run has left node %u out, and no run can "
                                   "take it back. Switch it off, and add it to --lost",
                                   node->id);
    }
    return true;
}

/* A lost node may lead a group until its lease has run out. Survivors that do not hear each other would
 * elect no leaders, and the run would stall after the step that cannot be undone. */
static bool check_peers(const struct admin_recover_survey *survey, uint32_t at, uint64_t silence_ms,
                        struct admin_recover_plan *plan)
{
    const Torc__Wire__RecoverLook *look = survey->looks[at];
    uint64_t needed_ms = look->lease_ms > silence_ms ? look->lease_ms : silence_ms;
    for (size_t i = 0; i < look->n_peers; i++) {
        const Torc__Wire__SilentPeer *peer = look->peers[i];
        const struct cluster_map_node *node = cluster_map_find_node(&survey->map, peer->node);
        if (node == NULL || node->lost || has_fenced(survey, look, node))
            continue;
        bool survives = admin_recover_survey_find(survey, node->id) < survey->count;
        if (survives && peer->silent_ms > LINK_SILENCE_MS_MAX)
            return admin_fail_with(
                &plan->refusal, ADMIN_RECOVER_LINK_DOWN,
                "node %u has not heard node %u for %" PRIu64 " s, though both run. The survivors "
                "must reach each other: check the network between them, and their addresses",
                survey->nodes[at], node->id, peer->silent_ms / 1000);
        if (!survives && peer->silent_ms < needed_ms)
            return admin_fail_with(
                &plan->refusal, ADMIN_RECOVER_HEARD,
                "node %u has heard node %u, or has started, only %" PRIu64
                " s ago. A lost node must have been unreachable for %" PRIu64
                " s. If node %u is switched off, repeat the command in %" PRIu64 " s",
                survey->nodes[at], node->id, peer->silent_ms / 1000, (needed_ms + 999) / 1000,
                node->id, (needed_ms - peer->silent_ms + 999) / 1000);
    }
    return true;
}

static void list_nodes(const struct admin_recover_survey *survey,
                       const struct admin_recover_wish *wish, struct admin_recover_plan *plan)
{
    const struct cluster_map *map = &survey->map;
    plan->is_unfinished = map->recovery.begun > map->recovery.ended;
    plan->survivor_count = survey->count;
    for (uint32_t at = 0; at < survey->count; at++) {
        plan->survivors[at] = survey->nodes[at];
        plan->is_unfinished |= survey->looks[at]->hold > map->recovery.ended;
    }
    for (const struct cluster_map_node *node = map->nodes; node < map->nodes + map->node_count;
         node++) {
        if (contains(wish->lost, wish->lost_count, node->id) || (node->lost && plan->is_unfinished))
            plan->lost[plan->lost_count++] = node->id;
    }
}

/* ---- Groups ---- */

/* Returns whether any group has lost its majority. */
static bool list_groups(const struct admin_recover_survey *survey, struct admin_recover_plan *plan)
{
    uint32_t ids[CLUSTER_GROUPS_MAX];
    bool is_needed = false;
    plan->group_count = admin_recover_survey_groups(survey, ids);
    for (uint32_t i = 0; i < plan->group_count; i++) {
        struct admin_recover_finding finding = admin_recover_survey_judge(survey, ids[i]);
        const struct cluster_map_group *known = cluster_map_find_group(&survey->map, ids[i]);
        const Torc__Wire__ReplicaLook *best = finding.best.look;
        struct admin_recover_group *group = &plan->groups[i];
        group->id = ids[i];
        group->consensus = (known != NULL ? known : survey->map.groups)->consensus;
        is_needed |= finding.lacks_majority;
        if (finding.lacks_majority) {
            group->fate = ADMIN_RECOVER_IS_FORCED;
        } else if (plan->is_unfinished && best != NULL && best->forced) {
            group->fate = ADMIN_RECOVER_WAS_FORCED;
            group->node = finding.best.node;
            group->time_ms = best->time_ms;
        }
    }
    return is_needed;
}

/* Returns the survivor that would have the fewest replicas. Nodes that are to leave come last. */
static uint32_t node_for_empty(const struct admin_recover_survey *survey,
                               size_t added[CLUSTER_MAP_NODES_MAX])
{
    uint32_t chosen = 0;
    size_t fewest = SIZE_MAX;
    for (uint32_t at = 0; at < survey->count; at++) {
        const struct cluster_map_node *node =
            cluster_map_find_node(&survey->map, survey->nodes[at]);
        bool leaves = node == NULL || node->state != CLUSTER_NODE_ACTIVE;
        size_t count =
            survey->looks[at]->n_replicas + added[at] + (leaves ? CLUSTER_GROUPS_MAX : 0);
        if (count < fewest) {
            fewest = count;
            chosen = at;
        }
    }
    added[chosen]++;
    return survey->nodes[chosen];
}

bool admin_recover_plan_choose(const struct admin_recover_survey *survey,
                               const struct admin_recover_wish *wish,
                               struct admin_recover_plan *plan)
{
    struct admin_text list = {""};
    size_t added[CLUSTER_MAP_NODES_MAX] = {0};
    bool lacks_consent = false;
    for (struct admin_recover_group *group = plan->groups; group < plan->groups + plan->group_count;
         group++) {
        if (group->fate != ADMIN_RECOVER_IS_FORCED)
            continue;
        struct admin_recover_replica best = admin_recover_survey_judge(survey, group->id).best;
        group->is_empty = best.look == NULL;
        group->node = group->is_empty ? node_for_empty(survey, added) : best.node;
        group->time_ms = group->is_empty ? 0 : best.look->time_ms;
        /* Group 0 needs no consent: it gets the newest map, as it does with a replica. */
        if (!group->is_empty || group->id == CLUSTER_PLACEMENT_GROUP)
            continue;
        lacks_consent |= !contains(wish->empty, wish->empty_count, group->id);
        if (strlen(list.text) < LIST_SIZE)
            admin_text_add(&list, "%s%u", list.text[0] != '\0' ? "," : "", group->id);
    }
    return !lacks_consent ||
           admin_fail_with(
               &plan->refusal, ADMIN_RECOVER_NEEDS_EMPTY,
               "no survivor has a usable replica of shard %s. To keep the keys there, bring one of "
               "the nodes back with its data, or restore a backup into a new cluster. To give up "
               "all keys there, add --empty %s",
               list.text, list.text);
}

/* ---- The plan ---- */

static uint64_t hash_on(uint64_t hash, uint32_t number)
{
    uint8_t bytes[sizeof(number)];
    base_put_le32(bytes, number);
    return base_hash_seeded(base_bytes_of(bytes, sizeof(bytes)), hash);
}

static uint32_t id_of(const struct cluster_map *map, const struct admin_recover_plan *plan)
{
    uint64_t hash = base_hash(base_bytes_of(map->cluster.bytes, WIRE_ID_SIZE));
    hash = hash_on(hash_on(hash, map->recovery.ended), plan->survivor_count);
    for (uint32_t at = 0; at < plan->survivor_count; at++)
        hash = hash_on(hash, plan->survivors[at]);
    for (uint32_t i = 0; i < plan->group_count; i++) {
        if (plan->groups[i].fate != ADMIN_RECOVER_KEEPS_MAJORITY)
            hash = hash_on(hash, plan->groups[i].id);
    }
    return (uint32_t)hash;
}

static bool refuse_as_needless(const struct cluster_map *map, struct admin_recover_plan *plan)
{
    uint32_t at = 0;
    while (at < plan->lost_count && cluster_map_find_node(map, plan->lost[at])->lost)
        at++;
    if (at == plan->lost_count && map->recovery.ended > 0)
        return admin_fail_with(
            &plan->refusal, ADMIN_RECOVER_ENDED,
            "the recovery has ended, and each shard has a majority. %s says what may be lost",
            ADMIN_COMMAND("recover --report"));
    uint32_t node = at < plan->lost_count ? plan->lost[at] : 0;
    return admin_fail_with(
        &plan->refusal, ADMIN_RECOVER_NOT_NEEDED,
        "each shard has a majority without these nodes, so an ordinary repair will do, and loses "
        "nothing. %s puts a new node in the place of node %u, and %s moves its replicas to the "
        "other nodes",
        ADMIN_COMMAND("replace %u --with MACHINE", node), node,
        ADMIN_COMMAND("node remove %u --dead", node));
}

bool admin_recover_plan_make(const struct admin_recover_survey *survey,
                             const struct admin_recover_wish *wish,
                             struct admin_recover_plan *ret_plan)
{
    TORC_ASSERT(survey->count > 0);
    memset(ret_plan, 0, sizeof(*ret_plan));
    list_nodes(survey, wish, ret_plan);
    for (uint32_t at = 0; at < survey->count; at++) {
        if (!check_survivor(survey, at, ret_plan))
            return false;
    }
    bool is_needed = list_groups(survey, ret_plan) || ret_plan->is_unfinished;
    uint64_t number = admin_recover_survey_number(survey);
    if (ret_plan->group_count == 0 || number > CLUSTER_RECOVERIES_MAX)
        return admin_fail_with(&ret_plan->refusal, ADMIN_RECOVER_LIMIT,
                               "a recovery takes at most %d shards, and a cluster at "
                               "most %d runs of it. Restore a backup into a new cluster",
                               CLUSTER_GROUPS_MAX - 1, CLUSTER_RECOVERIES_MAX);
    if (!is_needed)
        return refuse_as_needless(&survey->map, ret_plan);
    for (uint32_t at = 0; at < survey->count; at++) {
        if (!check_peers(survey, at, wish->silence_ms, ret_plan))
            return false;
    }
    ret_plan->number = (uint32_t)number;
    ret_plan->vnode_count = UINT32_C(1) << survey->map.vnode_bits;
    ret_plan->incomplete_count = admin_recover_survey_incomplete(survey);
    ret_plan->id = id_of(&survey->map, ret_plan);
    return admin_recover_plan_choose(survey, wish, ret_plan);
}

size_t admin_recover_plan_list(const struct admin_recover_plan *plan, enum admin_recover_fate fate,
                               uint32_t ret_groups[CLUSTER_GROUPS_MAX])
{
    size_t count = 0;
    for (uint32_t i = 0; i < plan->group_count; i++) {
        if (plan->groups[i].fate == fate)
            ret_groups[count++] = plan->groups[i].id;
    }
    return count;
}
