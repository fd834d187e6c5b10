#include "admin/change/rebalance/plan.h"

#include <stdlib.h>
#include <string.h>

#include "admin/change/rebalance/plan_amounts.h"
#include "admin/client/map.h"
#include "lib/base/assert.h"
#include "lib/base/number.h"
#include "ring/cluster/map.h"
#include "ring/plan/vnodes/checker.h"

/* ---- What is given ---- */

static bool number_read(const char **text, uint32_t *ret_number)
{
    uint64_t number;
    size_t size = strspn(*text, "0123456789");
    if (!base_number_read_unsigned(base_bytes_of(*text, size), &number) || number >= 1000000)
        return false;
    *text += size;
    *ret_number = (uint32_t)number;
    return true;
}

bool admin_weights_add(struct admin_weights *weights, const char *text)
{
    struct ring_group_weight item;
    if (weights->count == ADMIN_WEIGHTS_MAX || !number_read(&text, &item.group) || *text++ != '=' ||
        !number_read(&text, &item.weight) || *text != '\0')
        return false;
    weights->items[weights->count++] = item;
    return true;
}

/* ---- Planning ---- */

static void *array_new(size_t count, size_t item_size)
{
    void *array = calloc(count, item_size);
    TORC_ASSERT(array != NULL);
    return array;
}

static void nodes_take(const struct cluster_map *map, const struct cluster_map_group *group,
                       struct admin_plan_shard *shard)
{
    for (uint32_t n = 0; n < map->node_count && shard->node_count < RING_SHARD_DISKS_MAX; n++) {
        if (cluster_map_replica_on(group, map->nodes[n].id) != NULL)
            shard->nodes[shard->node_count++] = n;
    }
}

enum cluster_measure admin_plan_measure(const struct cluster_map *map,
                                        const struct admin_plan_wish *wish)
{
    return wish != NULL && wish->has_by ? wish->by : map->balancing.by;
}

/* Copies owners and targets from the map, and the weights that it keeps. */
static void plan_begin(const struct cluster_map *map, struct admin_plan *plan)
{
    *plan = (struct admin_plan){.map_version = map->version,
                                .vnode_count = admin_map_vnode_count(map),
                                .by = admin_plan_measure(map, NULL),
                                .shard_count = map->group_count - 1,
                                .node_count = map->node_count};
    plan->data = array_new(admin_map_vnode_count(map), sizeof(*plan->data));
    plan->places = array_new(admin_map_vnode_count(map), sizeof(*plan->places));
    plan->targets = array_new(admin_map_vnode_count(map), sizeof(*plan->targets));
    plan->shards = array_new(plan->shard_count, sizeof(*plan->shards));
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        plan->places[v].owner = map->owners[v];
        plan->places[v].target = map->targets[v];
    }
    for (size_t i = 0; i < plan->shard_count; i++) {
        plan->shards[i] = (struct admin_plan_shard){
            .id = map->groups[i + 1].id, .weight = cluster_map_weight(&map->groups[i + 1])};
        nodes_take(map, &map->groups[i + 1], &plan->shards[i]);
    }

    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        struct admin_plan_shard *owner = admin_plan_shard(plan, plan->places[v].owner);
        struct admin_plan_shard *target = admin_plan_shard(plan, plan->places[v].target);
        if (owner != NULL)
            owner->owns++;
        if (target != NULL)
            target->wanted++;
    }
}

/* Finds shards that somebody is emptying: they own vnodes, and all of these were ordered away.
 * Their weight becomes 0, so that the plan sends nothing back. */
static void emptied_find(struct admin_plan *plan)
{
    for (size_t i = 0; i < plan->shard_count; i++) {
        struct admin_plan_shard *shard = &plan->shards[i];
        shard->emptied = shard->owns > 0 && shard->wanted == 0;
        if (shard->emptied)
            shard->weight = 0;
    }
}

static const char *weights_take(struct admin_plan *plan, const struct admin_weights *weights,
                                char *text)
{
    for (size_t i = 0; i < weights->count; i++) {
        struct admin_plan_shard *shard = admin_plan_shard(plan, weights->items[i].group);
        if (shard != NULL) {
            shard->weight = weights->items[i].weight;
            shard->emptied = false;
            continue;
        }
        int size = snprintf(text, ADMIN_PLAN_TEXT_SIZE, "there is no shard %u; the cluster has",
                            weights->items[i].group);
        for (size_t s = 0; s < plan->shard_count && size < ADMIN_PLAN_TEXT_SIZE; s++)
            size += snprintf(text + size, ADMIN_PLAN_TEXT_SIZE - (size_t)size, "%s %u",
                             s == 0 ? "" : ",", plan->shards[s].id);
        return text;
    }
    return NULL;
}

/* Notes whether the order is to carry the measure and the weights, and whether the map has other ones. */
static void choice_take(const struct cluster_map *map, const struct admin_plan_wish *wish,
                        struct admin_plan *plan)
{
    const struct cluster_balancing *now = &map->balancing;
    plan->by = admin_plan_measure(map, wish);
    plan->chooses = wish->has_by || now->is_chosen;
    plan->changes_choice = plan->chooses && (!now->is_chosen || now->by != plan->by);
    for (size_t i = 0; plan->chooses && i < plan->shard_count; i++)
        plan->changes_choice |= plan->shards[i].weight != cluster_map_weight(&map->groups[i + 1]);
}

static void usage_take(struct admin_plan *plan, const struct admin_ring_usage *usage)
{
    if (usage == NULL || usage->vnode_count != plan->vnode_count || !usage->knows_bytes)
        return;
    plan->knows_bytes = true;
    plan->knows_load = usage->knows_load;
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        const struct ring_usage *used = &usage->vnodes[v].usage;
        plan->data[v] =
            (struct admin_plan_data){.keys = used->keys,
                                     .bytes = used->bytes,
                                     .load = usage->knows_load ? ring_usage_load(used) : 0};
    }
}

static void data_add(struct admin_plan_data *sum, struct admin_plan_data data)
{
    sum->keys += data.keys;
    sum->bytes += data.bytes;
    sum->load += data.load;
}

static uint64_t amount_of(const struct admin_plan *plan, uint64_t vnodes,
                          struct admin_plan_data data)
{
    return plan->by == CLUSTER_BY_SIZE   ? data.bytes
           : plan->by == CLUSTER_BY_LOAD ? data.load
                                         : vnodes;
}

static void moves_count(struct admin_plan *plan)
{
    for (size_t i = 0; i < plan->shard_count; i++) {
        plan->shards[i].knows_size = plan->knows_bytes;
        plan->weights += plan->shards[i].weight;
    }
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        struct admin_plan_shard *from = admin_plan_shard(plan, plan->places[v].owner);
        struct admin_plan_shard *to = admin_plan_shard(plan, plan->targets[v]);
        plan->changes += plan->targets[v] != plan->places[v].target;
        plan->moves += plan->targets[v] != plan->places[v].owner;
        plan->total += amount_of(plan, 1 /* vnode */, plan->data[v]);
        if (from != NULL)
            data_add(&from->now, plan->data[v]);
        if (from == to || from == NULL || to == NULL)
            continue;
        from->gives++;
        to->gets++;
        data_add(&from->given, plan->data[v]);
        data_add(&to->got, plan->data[v]);
    }
}

/* Plans the targets, and lets the checker confirm them. Returns NULL, or the reason in `text`. */
static const char *vnodes_spread(struct admin_plan *plan, char *text)
{
    const struct base_allocator *system = base_allocator_system();
    struct ring_group_weight *groups = array_new(plan->shard_count, sizeof(*groups));
    uint32_t *existing = array_new(plan->shard_count, sizeof(*existing));
    struct ring_plan_request wish = {.existing = existing,
                                     .existing_count = plan->shard_count,
                                     .groups = groups,
                                     .places = plan->places,
                                     .vnode_count = plan->vnode_count};
    struct ring_flaw flaw = {.kind = RING_FLAW_REQUEST};
    for (size_t i = 0; i < plan->shard_count; i++) {
        existing[i] = plan->shards[i].id;
        if (plan->shards[i].weight > 0)
            groups[wish.group_count++] =
                (struct ring_group_weight){plan->shards[i].id, plan->shards[i].weight};
    }
    bool good = ring_plan_rebalance(system, groups, wish.group_count, plan->places,
                                    plan->vnode_count, plan->targets) == TORC_OK &&
                ring_plan_right(system, &wish, plan->targets, &flaw);
    if (!good)
        ring_format_flaw(&flaw, text, ADMIN_PLAN_TEXT_SIZE);
    free(groups);
    free(existing);
    return good ? NULL : text;
}

static const char *targets_make(const struct cluster_map *map, struct admin_plan_facts facts,
                                struct admin_plan *plan, char *text)
{
    bool has_weight = false;
    for (size_t i = 0; i < plan->shard_count; i++)
        has_weight |= plan->shards[i].weight > 0;
    if (!has_weight)
        return "every shard has the weight 0; at least one must keep the data";
    if (plan->by == CLUSTER_BY_VNODES)
        return vnodes_spread(plan, text);
    if (!plan->knows_bytes || (plan->by == CLUSTER_BY_LOAD && !plan->knows_load))
        return "the leaders have not told the size and the load of all vnodes";
    const char *flaw = admin_plan_amounts(map, facts, plan, text);
    return flaw == NULL && plan->balance.stranded > 0 ? admin_plan_no_room : flaw;
}

const char admin_plan_no_room[] =
    "the disks of the other shards have no room for the data of the shards with the weight 0; "
    "`torc-admin node list` shows the free space";

const char *admin_plan_make(const struct cluster_map *map, const struct admin_plan_wish *wish,
                            struct admin_plan_facts facts, struct admin_plan *ret_plan, char *text)
{
    struct admin_plan plan;
    plan_begin(map, &plan);
    emptied_find(&plan);
    usage_take(&plan, facts.usage);
    const char *flaw = weights_take(&plan, &wish->weights, text);
    choice_take(map, wish, &plan);
    if (flaw == NULL)
        flaw = targets_make(map, facts, &plan, text);
    if (flaw != NULL) {
        admin_plan_free(&plan);
        return flaw;
    }
    moves_count(&plan);
    *ret_plan = plan;
    return NULL;
}

void admin_plan_stay(const struct cluster_map *map, struct admin_plan *ret_plan)
{
    plan_begin(map, ret_plan);
    for (uint32_t v = 0; v < ret_plan->vnode_count; v++)
        ret_plan->targets[v] = ret_plan->places[v].owner;
    moves_count(ret_plan);
}

void admin_plan_between(const struct cluster_map *map, const struct cluster_map *later,
                        enum cluster_measure by, const struct admin_ring_usage *usage,
                        struct admin_plan *ret_plan)
{
    plan_begin(map, ret_plan);
    usage_take(ret_plan, usage);
    ret_plan->by = by;
    for (size_t i = 0; i < ret_plan->shard_count; i++) {
        const struct cluster_map_group *group =
            cluster_map_find_group(later, ret_plan->shards[i].id);
        ret_plan->shards[i].weight = group == NULL ? 0 : cluster_map_weight(group);
    }
    memcpy(ret_plan->targets, later->targets, ret_plan->vnode_count * sizeof(*later->targets));
    moves_count(ret_plan);
}

void admin_plan_free(struct admin_plan *plan)
{
    free(plan->places);
    free(plan->targets);
    free(plan->data);
    free(plan->shards);
    memset(plan, 0, sizeof(*plan));
}

/* ---- What it does ---- */

struct admin_plan_data admin_plan_then(const struct admin_plan_shard *shard)
{
    return (struct admin_plan_data){.keys = shard->now.keys - shard->given.keys + shard->got.keys,
                                    .bytes =
                                        shard->now.bytes - shard->given.bytes + shard->got.bytes,
                                    .load = shard->now.load - shard->given.load + shard->got.load};
}

uint32_t admin_plan_per_mille(const struct admin_plan *plan, const struct admin_plan_shard *shard,
                              bool is_after)
{
    uint32_t vnodes = is_after ? shard->owns - shard->gives + shard->gets : shard->owns;
    uint64_t amount = amount_of(plan, vnodes, is_after ? admin_plan_then(shard) : shard->now);
    if (shard->weight == 0)
        return vnodes == 0 ? 0 : UINT32_MAX;
    if (amount == 0)
        return 0;
    double part =
        1000.0 * (double)amount / (double)plan->total * (double)plan->weights / shard->weight;
    return part < UINT32_MAX - 2 ? (uint32_t)(part + 0.5) : UINT32_MAX - 1;
}

struct cluster_decision admin_plan_decision(const struct admin_plan *plan, enum cluster_cause cause)
{
    struct cluster_decision decision = {
        .cause = cause, .moves = CLUSTER_MOVES_VNODES, .by = plan->by, .count = plan->changes};
    if (cause == CLUSTER_CAUSE_CANCEL)
        return decision;
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        if (plan->targets[v] != plan->places[v].target && plan->targets[v] != plan->places[v].owner)
            decision.bytes += plan->data[v].bytes;
    }
    for (size_t i = 0; i < plan->shard_count; i++) {
        uint32_t before = admin_plan_per_mille(plan, &plan->shards[i], false /* is_after */);
        uint32_t after = admin_plan_per_mille(plan, &plan->shards[i], true /* is_after */);
        if (before > decision.before_per_mille) {
            decision.subject = plan->shards[i].id;
            decision.before_per_mille = before;
        }
        if (after > decision.after_per_mille)
            decision.after_per_mille = after;
    }
    return decision;
}
