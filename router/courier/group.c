/*
 * router/courier/group -- finds a group by its id or by a key, tells whether it has a leader, and estimates its clock.
 */
#include "router/courier/courier_int.h"

#include "lib/base/hlc.h"
#include "lib/base/search.h"

struct router_group *router_group_new(struct router_courier *courier, uint32_t id)
{
    struct router_group *group = base_alloc_zero(courier->allocator, sizeof(*group));
    group->id = id;
    group->leader = ROUTER_NO_LEADER;
    group->resend_us = (uint64_t)courier->config.resend_ms * 1000;
    router_lanes_init(group);
    return group;
}

struct router_group *router_courier_group(const struct router_courier *courier, uint32_t id)
{
    size_t at = BASE_LOWER_BOUND(i, courier->group_count, courier->groups[i]->id < id);
    return at < courier->group_count && courier->groups[at]->id == id ? courier->groups[at] : NULL;
}

struct router_lane *router_lane_of(const struct router_courier *courier, uint32_t group,
                                   enum router_lane_kind kind)
{
    struct router_group *found = router_courier_group(courier, group);
    return found != NULL ? &found->lanes[kind] : NULL;
}

uint32_t router_courier_key_group(const struct router_courier *courier, struct base_bytes key)
{
    const struct ring *ring = courier->map->ring;
    return ring_lookup(ring, ring_token(key, ring->vnode_bits));
}

uint32_t router_courier_op_group(const struct router_courier *courier, const struct wire_op *op)
{
    if ((op->type == WIRE_OP_SUBSCRIBE || wire_op_info(op->type)->kind == WIRE_KIND_ROUND) &&
        router_courier_group(courier, (uint32_t)op->a) != NULL)
        return (uint32_t)op->a;
    return op->key.size > 0 ? router_courier_key_group(courier, op->key)
                            : ring_lookup(courier->map->ring, op->a);
}

uint32_t router_group_replica(const struct router_group *group, uint32_t node)
{
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].node == node)
            return i;
    }
    return ROUTER_NO_LEADER;
}

/* ---- The clock ---- */

int64_t router_group_clock_lead_ms(const struct router_courier *courier,
                                   const struct router_group *group)
{
    uint64_t now_ms = base_hlc_to_ms(group->stamp) + (courier->now_us - group->stamp_at_us) / 1000;
    /* The clock of a new leader may be behind an earlier answer. */
    if (now_ms < base_hlc_to_ms(group->clock))
        now_ms = base_hlc_to_ms(group->clock);
    return (int64_t)now_ms - (int64_t)(courier->now_us / 1000);
}

uint64_t router_courier_group_clock(const struct router_courier *courier, uint32_t group)
{
    int64_t lead_ms = router_group_clock_lead_ms(courier, router_courier_group(courier, group));
    return base_hlc_from_ms((uint64_t)((int64_t)(courier->now_us / 1000) + lead_ms));
}

/* The last stamp counts and not the highest, since the clocks of two leaders may differ. */
void router_group_note_clock(struct router_courier *courier, struct router_group *group,
                             uint64_t clock, uint64_t stamp)
{
    if (clock > group->clock)
        group->clock = clock;
    if (stamp != 0) {
        group->stamp = stamp;
        group->stamp_at_us = courier->now_us;
    }
}

uint64_t router_courier_clock_ahead_ms(const struct router_courier *courier, struct base_bytes key)
{
    return router_courier_group(courier, router_courier_key_group(courier, key))->clock_ahead_ms;
}

bool router_courier_misses_leader(const struct router_courier *courier, uint32_t id)
{
    const struct router_group *group = router_courier_group(courier, id);
    uint64_t silence_us = (uint64_t)courier->config.silence_ms * 1000;
    return group != NULL &&
           (group->leader == ROUTER_NO_LEADER ||
            (group->asked_us != 0 && courier->now_us - group->asked_us >= silence_us));
}
