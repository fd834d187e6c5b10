#include "shard/driver/map_events.h"

#include <stdio.h>
#include <string.h>

#include "ring/balancer/moves.h"
#include "lib/base/log.h"
#include "ring/cluster/decision.h"
#include "ring/plan/nodes/repair.h"

enum {
    MEMBERS_SIZE = CLUSTER_REPLICAS_MAX * sizeof(", 4294967295 (is rebuilt)"),
    FIGURES_SIZE = 256
};

void shard_map_events_init(struct shard_map_events *events, uint32_t node)
{
    *events = (struct shard_map_events){.node = node};
    cluster_map_init(&events->before, base_allocator_system());
}

void shard_map_events_fini(struct shard_map_events *events)
{
    cluster_map_fini(&events->before);
    base_conditions_fini(&events->rebalance);
    base_conditions_fini(&events->replacements);
}

static void log_node(const struct shard_map_events *events, const struct cluster_map_node *node,
                     const char *change)
{
    char address[2 * CLUSTER_ADDRESS_SIZE];
    base_log(BASE_LOG_INFO, "node_changed", "node=%u of_node=%u change=%s address=%s", events->node,
             node->id, change,
             base_log_quote(address, sizeof(address), node->address, strlen(node->address)));
}

static void log_nodes(const struct shard_map_events *events, const struct cluster_map *map)
{
    const struct cluster_map *before = &events->before;
    for (const struct cluster_map_node *now = map->nodes; now < map->nodes + map->node_count;
         now++) {
        const struct cluster_map_node *old = cluster_map_find_node(before, now->id);
        if (old == NULL)
            log_node(events, now, "added");
        else if (old->state != now->state)
            log_node(events, now,
                     now->state == CLUSTER_NODE_ACTIVE     ? "active"
                     : now->state == CLUSTER_NODE_DRAINING ? "draining"
                                                           : "removed");
        else if (strcmp(old->address, now->address) != 0)
            log_node(events, now, "address");
    }
    for (uint32_t i = 0; i < before->node_count; i++) {
        if (cluster_map_find_node(map, before->nodes[i].id) == NULL)
            log_node(events, &before->nodes[i], "gone");
    }
}

/* Writes the nodes of the replicas, such as "1, 2, 3 (leaves), 4 (joins)". */
static const char *members_text(const struct cluster_map *map,
                                const struct cluster_map_group *group, char ret_text[MEMBERS_SIZE])
{
    size_t size = 0;
    ret_text[0] = '\0';
    for (uint32_t i = 0; group != NULL && i < group->replica_count; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        const char *note = cluster_map_is_place(map, replica)  ? " (lost)"
                           : replica->fate == CLUSTER_LEAVES   ? " (leaves)"
                           : replica->fate == CLUSTER_REBUILDS ? " (is rebuilt)"
                           : replica->voter                    ? ""
                                                               : " (joins)";
        size += (size_t)snprintf(ret_text + size, MEMBERS_SIZE - size, "%s%u%s", i > 0 ? ", " : "",
                                 replica->node, note);
    }
    return ret_text;
}

static bool is_here(const struct shard_map_events *events, const struct cluster_map_group *group)
{
    return group != NULL && cluster_map_replica_on(group, events->node) != NULL;
}

/* `old` is NULL for a new group, and `now` for a removed one. */
static void log_members(const struct shard_map_events *events, const struct cluster_map *map,
                        const struct cluster_map_group *old, const struct cluster_map_group *now)
{
    char old_text[MEMBERS_SIZE], text[MEMBERS_SIZE];
    bool has_same_order = old != NULL && now != NULL && old->order == now->order;
    if ((has_same_order && old->reported_slot == now->reported_slot) ||
        (!is_here(events, old) && !is_here(events, now)))
        return;
    if (strcmp(members_text(map, now, text), members_text(&events->before, old, old_text)) == 0 &&
        has_same_order)
        return;
    base_log(BASE_LOG_INFO, "members_changed", "node=%u group=%u on_nodes=\"%s\" before=\"%s\"",
             events->node, now != NULL ? now->id : old->id, text, old_text);
}

static const char *figures_text(const struct cluster_decision *decision,
                                char ret_text[FIGURES_SIZE])
{
    (void)snprintf(ret_text, FIGURES_SIZE,
                   "moves=%s count=%u bytes=%llu by=%s subject=%u before_per_mille=%u "
                   "after_per_mille=%u lasted_s=%llu",
                   cluster_moved_name(decision->moves), decision->count,
                   (unsigned long long)decision->bytes, cluster_measure_name(decision->by),
                   decision->subject, decision->before_per_mille, decision->after_per_mille,
                   (unsigned long long)(decision->lasted_ms / 1000));
    return ret_text;
}

void shard_map_events_recommended(const struct shard_map_events *events,
                                  const struct cluster_decision *recommendation)
{
    char figures[FIGURES_SIZE], why[CLUSTER_DECISION_TEXT_SIZE];
    base_log(BASE_LOG_INFO, "balance_recommended", "node=%u %s why=\"%s\"", events->node,
             figures_text(recommendation, figures),
             cluster_format_recommendation(recommendation, why));
}

static void log_balancing(const struct shard_map_events *events,
                          const struct cluster_balancing *now)
{
    char figures[FIGURES_SIZE], why[CLUSTER_DECISION_TEXT_SIZE];
    const struct cluster_balancing *before = &events->before.balancing;
    if (!cluster_auto_balance_equal(&now->automatic, &before->automatic))
        base_log(BASE_LOG_INFO, "balance_mode", "node=%u mode=%s", events->node,
                 cluster_auto_mode_name(now->automatic.mode));
    for (uint32_t i = 0; i < now->decision_count; i++) {
        const struct cluster_decision *decision = &now->decisions[i];
        if (cluster_balancing_find(before, decision->number) == NULL)
            base_log(BASE_LOG_INFO, "balance_decided", "node=%u decision=%u cause=%s %s why=\"%s\"",
                     events->node, decision->number, cluster_cause_name(decision->cause),
                     figures_text(decision, figures), cluster_format_decision(decision, why));
    }
}

static void log_changes(const struct shard_map_events *events, const struct cluster_map *map)
{
    const struct cluster_map *before = &events->before;
    log_nodes(events, map);
    for (uint32_t i = 0; i < map->group_count; i++)
        log_members(events, map, cluster_map_find_group(before, map->groups[i].id),
                    &map->groups[i]);
    for (uint32_t i = 0; i < before->group_count; i++) {
        if (cluster_map_find_group(map, before->groups[i].id) == NULL)
            log_members(events, map, &before->groups[i], NULL);
    }
    if (map->feature_level > before->feature_level)
        base_log(BASE_LOG_INFO, "level_raised", "node=%u feature_level=%u", events->node,
                 map->feature_level);
    log_balancing(events, &map->balancing);
    if (map->moves.paused && !before->moves.paused)
        base_log(BASE_LOG_INFO, "moves_paused",
                 "node=%u why=\"an operator has paused them, unless a node logs copy_differs\"",
                 events->node);
    if (!map->moves.paused && before->moves.paused)
        base_log(BASE_LOG_INFO, "moves_resumed", "node=%u why=\"an operator has resumed them\"",
                 events->node);
}

static uint32_t moving_vnodes(const struct cluster_map *map)
{
    uint32_t count = 0;
    for (uint32_t v = 0; v < UINT32_C(1) << map->vnode_bits; v++)
        count += map->targets[v] != map->owners[v];
    return count;
}

/* One line for all shards, because the rate limit may leave out their lines `members_changed`. */
static void log_replacements(struct shard_map_events *events, const struct cluster_map *map,
                             uint64_t now_ms)
{
    unsigned count = 0;
    for (uint32_t i = 0; i < map->group_count; i++)
        count += cluster_repair_is_under_way(map, &map->groups[i]);
    base_conditions_note(&events->replacements, 0, count > 0, 0, now_ms);
    for (struct base_news news; base_conditions_news(&events->replacements, now_ms, &news);) {
        if (news.has_ended)
            base_log(BASE_LOG_INFO, "replacements_ended", "node=%u after_s=%u", events->node,
                     news.seconds);
        else
            base_log(BASE_LOG_INFO, "replacing", "node=%u for_s=%u groups_left=%u", events->node,
                     news.seconds, count);
    }
}

void shard_map_events_look(struct shard_map_events *events, const struct cluster_map *map,
                           uint64_t now_ms)
{
    if (map->version > events->before.version) {
        if (events->before.version > 0)
            log_changes(events, map);
        cluster_map_copy(&events->before, map);
        events->moving = moving_vnodes(map);
    }
    log_replacements(events, map, now_ms);
    base_conditions_note(&events->rebalance, 0, events->moving > 0, 0, now_ms);
    for (struct base_news news; base_conditions_news(&events->rebalance, now_ms, &news);) {
        if (news.has_ended)
            base_log(BASE_LOG_INFO, "rebalance_ended", "node=%u after_s=%u", events->node,
                     news.seconds);
        else
            base_log(BASE_LOG_INFO, "rebalancing",
                     "node=%u for_s=%u vnodes_left=%u state=%s why=\"%s has ordered these moves\"",
                     events->node, news.seconds, events->moving,
                     map->moves.paused ? "paused" : "moving",
                     balancer_moves_are_automatic(map) ? "automatic balancing" : "an operator");
    }
}
