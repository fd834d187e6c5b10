#include "tests/sim/weeks/checks.h"

#include "ring/usage.h"

/* An imbalance takes up to a day to show fully in the mean of a day. */
#define BEYOND_MAX_MS (36 * HOUR_MS)
/* A new leader of shard 0 may have to watch for a day, and to complete a part of its history. */
#define LEARNING_MS (26 * HOUR_MS)
#define FILLED      0.9 /* A disk is filled if it has more than this part. */

const char *check_text(enum check check)
{
    static const char *const texts[] = {
#define CHECK_TEXT(name, text) text,
        CHECK_LIST(CHECK_TEXT)
#undef CHECK_TEXT
    };
    return texts[check];
}

static void require(struct checks *checks, const struct world *world, enum check check, bool holds)
{
    if (!holds && checks->failed_ms[check] == 0)
        checks->failed_ms[check] = world->now_ms + 1;
}

/* ---- Shares ---- */

static double fullest(const double *amounts, const double *capacities, size_t count)
{
    double total = 0, capacity = 0, most = 0;
    for (size_t i = 0; i < count; i++) {
        if (capacities[i] == 0)
            continue;
        total += amounts[i];
        capacity += capacities[i];
        most = amounts[i] / capacities[i] > most ? amounts[i] / capacities[i] : most;
    }
    return total == 0 ? 1 : most * capacity / total;
}

/* Returns what a follower bears of its leader's load. */
static double follower_part(void)
{
    const struct ring_usage usage = {.traffic = {.reads = (uint64_t)(1000 * (1 - WRITE_PART)),
                                                 .writes = (uint64_t)(1000 * WRITE_PART)}};
    return (double)ring_usage_follower_load(&usage) / (double)ring_usage_leader_load(&usage);
}

/* Each zone has one copy of all data, whatever its disks. So a node's share of the data is that in its zone. */
static double fullest_node(const struct world *world, const double *amounts)
{
    bool by_load = world->scenario->by == CLUSTER_BY_LOAD;
    double most = 0;
    for (uint32_t zone = 0; zone < (by_load ? 1 : ZONES); zone++) {
        double capacities[NODE_IDS] = {0};
        for (uint32_t at = 0; at < world->map.node_count; at++) {
            uint32_t id = world->map.nodes[at].id;
            capacities[id] = by_load ? 1 : id % ZONES == zone ? world->nodes[id].disk_size : 0;
        }
        double share = fullest(amounts, capacities, NODE_IDS);
        most = share > most ? share : most;
    }
    return most;
}

struct shares shares_of(const struct world *world, bool is_present)
{
    const struct cluster_map *map = &world->map;
    bool by_load = world->scenario->by == CLUSTER_BY_LOAD;
    double shards[SHARD_IDS] = {0}, weights[SHARD_IDS] = {0}, followed = follower_part();
    double nodes[NODE_IDS] = {0};
    for (uint32_t v = 0; v < world->tenants.count; v++) {
        const struct vnode *vnode = &world->tenants.vnodes[v];
        shards[map->owners[v]] += by_load ? (is_present ? vnode->present_load : vnode->load)
                                          : (is_present ? vnode->present_bytes : vnode->bytes);
    }
    for (uint32_t g = 1; g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        weights[group->id] = cluster_map_weight(group);
        for (uint32_t i = 0; i < group->replica_count; i++) {
            uint32_t node = group->replicas[i].node;
            bool follows = by_load && node != world->shards[group->id].leader;
            if (group->replicas[i].voter)
                nodes[node] += shards[group->id] * (follows ? followed : 1);
        }
    }
    return (struct shares){.shard = fullest(shards, weights, SHARD_IDS),
                           .node = fullest_node(world, nodes)};
}

/* ---- Forbidden times ---- */

static bool is_window_open(const struct world *world)
{
    const struct cluster_auto_balance *settings = &world->scenario->settings;
    uint64_t minute = world->now_ms % DAY_MS / MINUTE_MS;
    bool has_begun = minute >= settings->window_from_minute;
    bool has_ended = minute >= settings->window_to_minute;
    return settings->window_from_minute < settings->window_to_minute ? has_begun && !has_ended
                                                                     : has_begun || !has_ended;
}

/* The report of a vnode's last owner holds for a while. */
static bool lacks_reports(const struct world *world)
{
    for (uint32_t v = 0; v < world->tenants.count; v++) {
        if (world->now_ms - world->shards[world->map.owners[v]].reported_ms > 2 * REPORT_AGE_MS)
            return true;
    }
    return false;
}

static bool is_unfit(const struct world *world)
{
    const struct cluster_map *map = &world->map;
    bool unfit = world->now_ms < world->upgrade_until_ms || world->now_ms < world->held_until_ms ||
                 world->now_ms < world->paused_until_ms || world->now_ms < world->loading_until_ms;
    for (uint32_t at = 0; at < map->node_count; at++)
        unfit |= !world_is_up(world, map->nodes[at].id);
    return unfit || lacks_reports(world);
}

/* The balancer waits twice the time for which an imbalance must last. It sees an order one step late. */
static bool has_operator_priority(const struct world *world)
{
    return world->has_foreign_moves || world->is_between_steps ||
           (world->foreign_ms != 0 && world->now_ms - world->foreign_ms < HOUR_MS - STEP_MS) ||
           (world->cancelled_ms != 0 && world->now_ms - world->cancelled_ms < DAY_MS);
}

bool world_forbids_orders(const struct world *world)
{
    return is_unfit(world) || has_operator_priority(world);
}

/* ---- Orders ---- */

/* Adds the bytes that each node gets to `arriving`, and returns those that the senders copy. */
static double check_targets(struct checks *checks, const struct world *world,
                            const Torc__Wire__SetTargets *order, double *arriving)
{
    const struct cluster_map *map = &world->map;
    double sum = 0;
    require(checks, world, CHECK_OPERATOR, order->choice == NULL || !map->balancing.is_chosen);
    for (size_t i = 0; i < order->n_vnodes; i++) {
        const struct cluster_map_group *target = cluster_map_find_group(map, order->targets[i]);
        const struct cluster_map_group *owner =
            cluster_map_find_group(map, map->owners[order->vnodes[i]]);
        double bytes = world->tenants.vnodes[order->vnodes[i]].present_bytes;
        if (map->targets[order->vnodes[i]] == target->id)
            continue;
        require(checks, world, CHECK_OPERATOR, cluster_map_weight(target) > 0);
        /* A node that has both shards deletes the old copy of each vnode soon after its move. */
        for (uint32_t r = 0; r < target->replica_count; r++) {
            uint32_t node = target->replicas[r].node;
            arriving[node] += cluster_map_replica_on(owner, node) == NULL ? bytes : 0;
        }
        sum += bytes;
    }
    return sum;
}

static double check_replicas(struct checks *checks, const struct world *world,
                             const Torc__Wire__ReplaceReplicas *order, double *arriving)
{
    const struct cluster_map *map = &world->map;
    uint64_t rate = world->scenario->settings.bytes_max;
    double sum = 0;
    for (uint32_t g = 1; g < map->group_count; g++) {
        for (size_t i = 0; i < order->n_replicas; i++) {
            for (uint32_t r = 0; r < map->groups[g].replica_count; r++) {
                if (map->groups[g].replicas[r].id != order->replicas[i])
                    continue;
                arriving[order->nodes[i]] += world->shards[map->groups[g].id].bytes;
                sum += world->shards[map->groups[g].id].bytes;
            }
        }
    }
    require(checks, world, CHECK_THROTTLE, world->now_ms + STEP_MS >= checks->replicas_until_ms);
    /* Nothing slows an order once it is made. It is planned for an hour, by mean sizes that may lag. */
    require(checks, world, CHECK_THROTTLE,
            rate == 0 || order->n_replicas == 1 || 1000 * sum / (double)rate <= 2 * HOUR_MS);
    if (rate != 0)
        checks->replicas_until_ms = world->now_ms + (uint64_t)(1000 * sum / (double)rate);
    return sum;
}

static bool are_zones_kept(const struct cluster_map *map)
{
    for (uint32_t g = 0; g < map->group_count; g++) {
        unsigned zones = 0;
        for (uint32_t i = 0; i < map->groups[g].replica_count; i++) {
            if (map->groups[g].replicas[i].fate != CLUSTER_LEAVES)
                zones |= 1U << map->groups[g].replicas[i].node % ZONES;
        }
        if (zones != (1U << ZONES) - 1)
            return false;
    }
    return true;
}

/* A shard or node that is only just within the tolerance crosses it on some day by noise, with any horizon. That
 * order is needed, and after it none is so close. */
static void check_stop(struct checks *checks, const struct world *world)
{
    if (world->now_ms < world->scenario->settled_day * DAY_MS)
        return;
    const struct shares shares = shares_of(world, false /* is_present */);
    double most = shares.shard > shares.node ? shares.shard : shares.node;
    bool is_close = world->scenario->noise_percent > 0 && most > 1.1 && most < 1.2;
    require(checks, world, CHECK_STOP, is_close && checks->late_count == 0);
    checks->late_count++;
}

double checks_order(struct checks *checks, struct world *world, const Torc__Wire__Place *change)
{
    const struct cluster_balancing *balancing = &world->map.balancing;
    double arriving[NODE_IDS] = {0}, bytes = 0;
    require(checks, world, CHECK_TIME,
            !is_unfit(world) && is_window_open(world) && !world_has_moves(world));
    require(checks, world, CHECK_OPERATOR, !has_operator_priority(world));
    check_stop(checks, world);
    if (change->change_case == TORC__WIRE__PLACE__CHANGE_SET_TARGETS)
        bytes = check_targets(checks, world, change->set_targets, arriving);
    if (change->change_case == TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS)
        bytes = check_replicas(checks, world, change->replace_replicas, arriving);
    for (uint32_t id = 1; id < NODE_IDS; id++) {
        const struct node *node = &world->nodes[id];
        require(checks, world, CHECK_DISK,
                arriving[id] == 0 ||
                    node->disk_used + OVERHEAD * arriving[id] <= FILLED * node->disk_size);
    }
    if (!cluster_map_is_loading(&world->map))
        world_change(world, change);
    require(checks, world, CHECK_ZONES, are_zones_kept(&world->map));
    require(checks, world, CHECK_OPERATOR,
            balancing->decision_count == 0 ||
                balancing->decisions[balancing->decision_count - 1].by == world->scenario->by);
    checks->order_count++;
    checks->ordered_ms = world->now_ms;
    checks->moved_bytes += bytes;
    return bytes;
}

/* ---- The whole run ---- */

void checks_hour(struct checks *checks, const struct world *world)
{
    const struct scenario *scenario = world->scenario;
    const struct shares shares = shares_of(world, false /* is_present */);
    bool is_beyond = (scenario->shard_share_max != 0 && shares.shard > scenario->shard_share_max) ||
                     (scenario->node_share_max != 0 && shares.node > scenario->node_share_max);
    /* A leader that has missed some hours of its first day has to see them on the next one. */
    if (world->now_ms - checks->leader_since_ms < LEARNING_MS && lacks_reports(world))
        checks->leader_since_ms = world->now_ms;
    bool is_excused = world_forbids_orders(world) || world_has_moves(world) ||
                      world->now_ms < checks->replicas_until_ms ||
                      world->now_ms - checks->leader_since_ms < LEARNING_MS;
    /* An imbalance that the hot spot has just made is a new one. */
    if (!is_beyond || world->now_ms == world->tenants.shifted_ms)
        checks->beyond_ms = 0;
    else if (!is_excused)
        checks->beyond_ms += HOUR_MS;
    if (checks->beyond_ms > checks->beyond_max_ms)
        checks->beyond_max_ms = checks->beyond_ms;
    uint64_t allowed_ms =
        scenario->beyond_hours_max == 0 ? BEYOND_MAX_MS : scenario->beyond_hours_max * HOUR_MS;
    require(checks, world, CHECK_BOUNDS, checks->beyond_ms <= allowed_ms);
}

void checks_end(struct checks *checks, const struct world *world)
{
    double total = 0;
    for (uint32_t v = 0; v < world->tenants.count; v++)
        total += world->tenants.vnodes[v].bytes;
    checks->moved = checks->moved_bytes / total;
    /* A node that returns has lost its replicas to the repair, and has to get as many back. */
    require(checks, world, CHECK_BYTES,
            checks->moved <= world->scenario->moved_max + world->repaired_bytes / total);
}
