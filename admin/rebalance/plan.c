#include "admin/rebalance/plan.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "ring/checker.h"

/* ---- What is given ---- */

static bool number_read(const char **text, uint32_t *ret_number)
{
    uint64_t number = 0;
    const char *at = *text;
    for (; *at >= '0' && *at <= '9' && number < 1000000; at++)
        number = number * 10 + (uint64_t)(*at - '0');
    if (at == *text || number >= 1000000)
        return false;
    *text = at;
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

static int shard_compare(const void *id, const void *shard)
{
    uint32_t a = *(const uint32_t *)id, b = ((const struct admin_plan_shard *)shard)->id;
    return a < b ? -1 : a > b;
}

/* Returns NULL if the map has no such shard. */
static struct admin_plan_shard *shard_find(const struct admin_plan *plan, uint32_t id)
{
    return bsearch(&id, plan->shards, plan->shard_count, sizeof(*plan->shards), shard_compare);
}

/* Copies owners and targets from the map, and gives every shard the weight 1. */
static void plan_begin(const Torc__Wire__Map *map, struct admin_plan *plan)
{
    const Torc__Wire__Ring *ring = map->ring;
    *plan = (struct admin_plan){.map_version = map->version,
                                .vnode_count = (uint32_t)ring->n_owners,
                                .shard_count = map->n_groups - 1};
    plan->places = array_new(ring->n_owners, sizeof(*plan->places));
    plan->targets = array_new(ring->n_owners, sizeof(*plan->targets));
    plan->shards = array_new(plan->shard_count, sizeof(*plan->shards));
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        plan->places[v].owner = ring->owners[v];
        plan->places[v].target = ring->n_targets == 0 ? ring->owners[v] : ring->targets[v];
    }
    for (size_t i = 0; i < plan->shard_count; i++)
        plan->shards[i] = (struct admin_plan_shard){.id = map->groups[i + 1]->id, .weight = 1};
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        struct admin_plan_shard *owner = shard_find(plan, plan->places[v].owner);
        struct admin_plan_shard *target = shard_find(plan, plan->places[v].target);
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
        struct admin_plan_shard *shard = shard_find(plan, weights->items[i].group);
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

static void moves_count(struct admin_plan *plan)
{
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        struct admin_plan_shard *from = shard_find(plan, plan->places[v].owner);
        struct admin_plan_shard *to = shard_find(plan, plan->targets[v]);
        plan->changes += plan->targets[v] != plan->places[v].target;
        plan->moves += plan->targets[v] != plan->places[v].owner;
        if (from == to || from == NULL || to == NULL)
            continue;
        from->gives++;
        to->gets++;
    }
}

/* Plans the targets, and lets the checker confirm them. Returns NULL, or the reason in `text`. */
static const char *targets_make(struct admin_plan *plan, char *text)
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
    if (wish.group_count == 0)
        snprintf(text, ADMIN_PLAN_TEXT_SIZE,
                 "every shard has the weight 0; at least one must keep the data");
    else if (!good)
        ring_format_flaw(&flaw, text, ADMIN_PLAN_TEXT_SIZE);
    free(groups);
    free(existing);
    return good ? NULL : text;
}

const char *admin_plan_make(const Torc__Wire__Map *map, const struct admin_weights *weights,
                            struct admin_plan *ret_plan, char *text)
{
    struct admin_plan plan;
    plan_begin(map, &plan);
    emptied_find(&plan);
    const char *flaw = weights_take(&plan, weights, text);
    if (flaw == NULL)
        flaw = targets_make(&plan, text);
    if (flaw != NULL) {
        admin_plan_free(&plan);
        return flaw;
    }
    moves_count(&plan);
    *ret_plan = plan;
    return NULL;
}

void admin_plan_stay(const Torc__Wire__Map *map, struct admin_plan *ret_plan)
{
    plan_begin(map, ret_plan);
    for (uint32_t v = 0; v < ret_plan->vnode_count; v++)
        ret_plan->targets[v] = ret_plan->places[v].owner;
    moves_count(ret_plan);
}

void admin_plan_free(struct admin_plan *plan)
{
    free(plan->places);
    free(plan->targets);
    free(plan->shards);
    memset(plan, 0, sizeof(*plan));
}

/* ---- What it takes ---- */

enum {
    /* Moving a vnode takes so many times as long as reading it: every replica of the destination also
     * logs and stores the rows. That is a ratio of work, so it depends little on the machine. */
    MOVE_READS = 3,
    /* On a busy node each read mostly waits behind clients, and the copies of a move wait side by side. */
    MOVE_BUSY_READS = 1,
    /* A vnode waits for about four entries, one after the other, and a leader moves eight at once. */
    VNODES_IN_ENTRY_TIME = 2,
};

static uint64_t part_of(const struct admin_plan_shard *shard, uint64_t whole)
{
    return shard->gives == 0 ? 0 : (uint64_t)((double)shard->gives / shard->owns * (double)whole);
}

/* Shards work at the same time, so the one that takes longest decides. */
static uint64_t duration_ms(const struct admin_plan *plan, uint64_t bytes_max)
{
    const struct admin_plan_speed *speed = &plan->speed;
    uint64_t work_ms = 0, budget_ms = 0;
    bool is_shared = false;
    for (size_t i = 0; i < plan->shard_count; i++)
        is_shared |= plan->shards[i].gives > 0 && move_load_is_busy(plan->shards[i].load);
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct admin_plan_shard *shard = &plan->shards[i];
        double read_ms = (shard->gives + shard->gets) * (double)speed->read_ms / speed->read_vnodes;
        uint64_t ms = (uint64_t)(read_ms * (is_shared ? MOVE_BUSY_READS : MOVE_READS)) +
                      (uint64_t)shard->gives * speed->entry_ms / VNODES_IN_ENTRY_TIME;
        work_ms = ms > work_ms ? ms : work_ms;
        uint64_t rate = move_pace_rate(bytes_max, shard->load);
        uint64_t cost = move_pace_cost(shard->gives, part_of(shard, shard->size.keys),
                                       part_of(shard, shard->size.bytes));
        if (rate != 0 && cost * 1000 / rate > budget_ms)
            budget_ms = cost * 1000 / rate;
    }
    if (bytes_max == MOVE_PACE_AUTO && is_shared)
        work_ms = work_ms * MOVE_PACE_PERIOD_MS / MOVE_PACE_WORK_MS;
    return work_ms > budget_ms ? work_ms : budget_ms;
}

struct admin_plan_forecast admin_plan_forecast(const struct admin_plan *plan, uint64_t bytes_max)
{
    struct admin_plan_forecast forecast = {.size_known = true, .time_known = plan->moves == 0};
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct admin_plan_shard *shard = &plan->shards[i];
        if (shard->gives > 0 && !shard->size.known)
            return (struct admin_plan_forecast){.size_known = false};
        forecast.keys += part_of(shard, shard->size.keys);
        forecast.bytes += part_of(shard, shard->size.bytes);
    }
    if (plan->speed.read_vnodes <= 0)
        return forecast;
    forecast.time_known = true;
    forecast.ms = duration_ms(plan, bytes_max);
    for (size_t i = 0; i < ADMIN_THROTTLE_COUNT; i++)
        forecast.throttle_ms[i] = duration_ms(plan, admin_throttles[i].bytes_max);
    return forecast;
}
