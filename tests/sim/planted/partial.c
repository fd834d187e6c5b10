/* The planted bugs of partial failures. lib/base/mutant.h says what each does. */
#include "lib/base/mutant.h"
#include "lib/wire/paths.h"
#include "router/courier/courier_int.h"
#include "router/courier/health.h"
#include "shard/node/health/slowness.h"
#include "tests/sim/planted/wrap.h"

WRAP(wire_paths_take_echo);
bool wrapped_wire_paths_take_echo(struct wire_paths *paths, const struct wire_envelope *answer,
                                  struct wire_echo echo, uint64_t now_ms)
{
    return !TORC_MUTANT(PARTIAL_NO_PROXY) && real_wire_paths_take_echo(paths, answer, echo, now_ms);
}

WRAP(shard_slowness_compare);
bool wrapped_shard_slowness_compare(struct shard_slowness *slowness, struct shard_waits own,
                                    struct shard_waits peer, uint64_t now_ms)
{
    if (TORC_MUTANT(PARTIAL_EQUAL_PEER_LEADS))
        return true;
    if (TORC_MUTANT(PARTIAL_STALLS_IGNORED))
        own.longest_ms = 0;
    return real_shard_slowness_compare(slowness, own, peer, now_ms);
}

WRAP(router_health_failures);
bool wrapped_router_health_failures(const struct router_courier *courier, size_t index,
                                    Torc__Wire__ShardFailures *ret_failures)
{
    struct router_group_health *health = &courier->groups[index]->health;
    if (TORC_MUTANT(PARTIAL_FAILURES_STAY) && health->first_us != 0)
        health->last_us = courier->now_us;
    return !TORC_MUTANT(PARTIAL_FAILURES_UNREPORTED) &&
           real_router_health_failures(courier, index, ret_failures);
}

WRAP(router_health_serves_nothing);
bool wrapped_router_health_serves_nothing(const struct router_courier *courier)
{
    for (size_t i = 0; TORC_MUTANT(PARTIAL_ONE_SHARD_UNREADY) && i < courier->group_count; i++) {
        if (router_health_is_unreachable(courier, i))
            return true;
    }
    return !TORC_MUTANT(PARTIAL_ALWAYS_READY) && real_router_health_serves_nothing(courier);
}
