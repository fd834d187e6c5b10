#include "ring/balancer/orders.h"

#include "ring/balancer/settings.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/hash.h"

enum {
    HOLD_MS_MIN = 10000, /* Longer than the pause between two steps of `grow` or `shrink`. */
    CANCEL_HOLD_MS = BALANCER_DAY_MS,
};

/* ---- The map ---- */

static uint64_t mix(uint64_t hash, uint64_t first, uint64_t second)
{
    const uint64_t words[] = {first, second};
    return base_hash_seeded(base_bytes_of(words, sizeof(words)), hash);
}

/* Covers all that is ordered but the targets. It does not change while orders are carried out. */
static uint64_t places_hash(const struct cluster_map *map)
{
    uint64_t hash = mix(0, map->balancing.is_chosen, map->balancing.by);
    for (uint32_t at = 0; at < map->node_count; at++)
        hash = mix(hash, map->nodes[at].id, map->nodes[at].state);
    for (const struct cluster_map_group *group = map->groups;
         group < map->groups + map->group_count; group++) {
        hash = mix(hash, cluster_map_weight(group), group->wanted_leader);
        for (uint32_t i = 0; i < group->replica_count; i++) {
            if (group->replicas[i].fate != CLUSTER_LEAVES)
                hash = mix(hash, group->id, group->replicas[i].id);
        }
    }
    return hash;
}

static bool is_automatic(const struct cluster_decision *decision)
{
    return decision != NULL && decision->cause == CLUSTER_CAUSE_AUTOMATIC;
}

static void count_moves(struct balancer_orders *orders, const struct cluster_map *map)
{
    orders->moving_vnodes = orders->moving_replicas = 0;
    orders->vnodes_are_own = true;
    for (size_t v = 0; v < (size_t)1 << map->vnode_bits; v++) {
        if (map->targets[v] == map->owners[v])
            continue;
        orders->moving_vnodes++;
        orders->vnodes_are_own &=
            is_automatic(cluster_balancing_find(&map->balancing, map->decided_by[v]));
    }
    for (uint32_t g = 0; g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        uint32_t leaving = 0;
        for (uint32_t i = 0; i < group->replica_count; i++)
            leaving += group->replicas[i].fate != CLUSTER_STAYS;
        if (cluster_repair_is_under_way(map, group))
            orders->moving_replicas += leaving == 0 ? 1 : leaving;
    }
    orders->replicas_are_own &= orders->moving_replicas > 0;
}

/* A cluster that never chose does not remember weights. Uneven numbers of vnodes are then the only sign that an
 * operator gave some, or emptied a shard. Returns the shard with the fewest in that case, otherwise 0. */
static uint32_t find_unexplained(const struct balancer_orders *orders,
                                 const struct cluster_map *map)
{
    uint32_t counts[CLUSTER_GROUPS_MAX] = {0}, most = 0, fewest = 0;
    if (map->balancing.is_chosen)
        return 0;
    for (size_t v = 0; v < (size_t)1 << map->vnode_bits; v++) {
        const struct cluster_map_group *group = cluster_map_find_group(map, map->targets[v]);
        TORC_ASSERT(group != NULL);
        counts[group - map->groups]++;
    }
    for (uint32_t g = 1; g < map->group_count && map->groups[g].id < orders->first_new_group; g++) {
        most = counts[g] > most ? counts[g] : most;
        fewest = fewest == 0 || counts[g] < counts[fewest] ? g : fewest;
    }
    return fewest != 0 && counts[fewest] + 1 < most ? map->groups[fewest].id : 0;
}

/* ---- Decisions ---- */

/* A time from the future counts as now. So a wrong clock prolongs no wait. */
static uint64_t age_of(const struct cluster_decision *decision, const struct balancer_facts *facts)
{
    return facts->unix_ms > decision->time_ms ? facts->unix_ms - decision->time_ms : 0;
}

struct news {
    bool has_own, has_foreign;
};

static struct news read_decisions(struct balancer_orders *orders,
                                  const struct balancer_facts *facts)
{
    const struct cluster_balancing *balancing = &facts->map->balancing;
    struct news news = {.has_own = false};
    for (uint32_t i = 0; i < balancing->decision_count; i++) {
        const struct cluster_decision *decision = &balancing->decisions[i];
        if (decision->number <= orders->last_decision)
            continue;
        orders->last_decision = decision->number;
        /* The first map shows old decisions too, of which only the last one can still have an effect. */
        bool is_new = orders->version != 0;
        uint64_t age_ms = is_new ? 0 : base_earlier(age_of(decision, facts), CANCEL_HOLD_MS);
        orders->replicas_are_own =
            is_automatic(decision) && decision->moves == CLUSTER_MOVES_REPLICAS;
        orders->cancelled_until_ms =
            decision->cause == CLUSTER_CAUSE_CANCEL ? facts->now_ms + CANCEL_HOLD_MS - age_ms : 0;
        news.has_own = is_automatic(decision);
        news.has_foreign =
            (news.has_foreign && is_new) || (!news.has_own && age_ms < CANCEL_HOLD_MS);
    }
    return news;
}

static bool read_map(struct balancer_orders *orders, const struct balancer_facts *facts)
{
    const struct cluster_map *map = facts->map;
    const struct news news = read_decisions(orders, facts);
    uint64_t targets =
        base_hash(base_bytes_of(map->targets, sizeof(*map->targets) << map->vnode_bits));
    uint64_t places = places_hash(map);
    bool is_first = orders->version == 0;
    bool has_targets = !is_first && targets != orders->targets_hash;
    bool has_places = !is_first && places != orders->places_hash;
    if (news.has_foreign || ((has_targets || has_places) && !news.has_own)) {
        orders->foreign_ms = facts->now_ms;
        orders->replicas_are_own = false;
    }
    if (is_first || has_targets)
        orders->first_new_group = map->next_group;
    count_moves(orders, map);
    orders->unexplained = find_unexplained(orders, map);
    orders->version = map->version;
    orders->targets_hash = targets;
    orders->places_hash = places;
    return has_targets || has_places;
}

static bool has_foreign_moves(const struct balancer_orders *orders)
{
    return !orders->vnodes_are_own || (orders->moving_replicas > 0 && !orders->replicas_are_own);
}

bool balancer_orders_look(struct balancer_orders *orders, const struct balancer_facts *facts)
{
    TORC_ASSERT(facts->map->version != 0);
    if (orders->version == 0) {
        orders->started_ms = facts->now_ms;
        orders->foreign_ms = BASE_NEVER;
    } else if (has_foreign_moves(orders)) {
        orders->foreign_ms = facts->now_ms; /* They may have gone on until now. */
    }
    return facts->map->version != orders->version && read_map(orders, facts);
}

/* ---- Waits ---- */

bool balancer_orders_are_under_way(const struct balancer_orders *orders,
                                   struct balancer_verdict *verdict)
{
    if (orders->moving_vnodes == 0 && orders->moving_replicas == 0)
        return false;
    bool is_foreign = has_foreign_moves(orders);
    bool are_vnodes = is_foreign ? !orders->vnodes_are_own : orders->moving_vnodes > 0;
    verdict->state = is_foreign ? BALANCER_OTHER_MOVES : BALANCER_MOVING;
    verdict->count = are_vnodes ? orders->moving_vnodes : orders->moving_replicas;
    verdict->decision.moves = are_vnodes ? CLUSTER_MOVES_VNODES : CLUSTER_MOVES_REPLICAS;
    return true;
}

static bool waits(struct balancer_verdict *verdict, enum balancer_state state, uint64_t now_ms,
                  uint64_t until_ms)
{
    if (now_ms >= until_ms)
        return false;
    verdict->state = state;
    verdict->left_ms = until_ms - now_ms;
    return true;
}

bool balancer_orders_hold(const struct balancer_orders *orders, const struct balancer_facts *facts,
                          struct balancer_verdict *verdict)
{
    uint64_t after_ms = balancer_settings(&facts->map->balancing).after_ms;
    uint64_t hold_ms = 2 * base_earlier(after_ms, BALANCER_DAY_MS);
    if (orders->unexplained != 0) {
        verdict->state = BALANCER_UNCHOSEN;
        verdict->subject = orders->unexplained;
        return true;
    }
    if (waits(verdict, BALANCER_CANCELLED, facts->now_ms, orders->cancelled_until_ms))
        return true;
    /* A new leader cannot tell whether a command is between two of its steps. */
    uint64_t until_ms = orders->foreign_ms == BASE_NEVER
                            ? orders->started_ms + HOLD_MS_MIN
                            : orders->foreign_ms + (hold_ms > HOLD_MS_MIN ? hold_ms : HOLD_MS_MIN);
    return waits(verdict, BALANCER_YIELDING, facts->now_ms, until_ms);
}
