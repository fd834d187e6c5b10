#include "router/courier/health.h"

#include "router/courier/courier_int.h"

enum {
    SECOND_US = 1000 * 1000,
    CHECK_PAUSE_US = 750 * 1000,
    TIMEOUT_MS_MIN = 100, /* A sound cluster misses a shorter deadline now and then. */
    /* One pause of a shard fails many commands at about the same time. Failures last if they span this time. */
    LASTING_US = 4 * SECOND_US,
    GAP_US_MAX = 10 * SECOND_US, /* Between two failures of a series, beyond one timeout. */
    QUIET_US_MIN = 5 * SECOND_US,
    SLACK_US = 3 * SECOND_US,
    OUTAGE_S_MIN = 2,
    RELAPSE_US = 6 * SECOND_US, /* Longer than a stuck connection lives. */
    OUTAGES_EXCUSED_MAX = 2,    /* Outages that keep coming back are a lasting failure. */
};

static uint64_t timeout_us(const struct router_courier *courier)
{
    return (uint64_t)courier->config.request_timeout_ms * 1000;
}

/* ---- Failed commands ---- */

static bool has_series(const struct router_courier *courier,
                       const struct router_group_health *health)
{
    return health->last_us != 0 &&
           courier->now_us - health->last_us <= timeout_us(courier) + GAP_US_MAX;
}

static void series_reset(struct router_group_health *health)
{
    health->first_us = health->gap_us = 0;
    health->reads = health->writes = health->overloaded = 0;
}

static void count(uint32_t *counter)
{
    *counter += *counter < UINT32_MAX;
}

/* A leader that is stuck has full queues too, and calls itself overloaded. But less load would not help it. */
static bool completes_work(const struct router_courier *courier, const struct router_group *group,
                           bool writes)
{
    for (enum router_lane_kind kind = 0; kind < ROUTER_LANE_COUNT; kind++) {
        uint64_t answered_us = group->lanes[kind].answered_us;
        if (kind != ROUTER_LANE_EXEMPT && (kind != ROUTER_LANE_READS) == writes &&
            answered_us != 0 && courier->now_us - answered_us < timeout_us(courier))
            return true;
    }
    return false;
}

/* A refusal is the client's mistake, or has a problem of its own, as a full disk has. An outcome without a group
 * is that of an endless script, of a conflict, or of a command behind another one, which counts itself. */
void router_health_note(struct router_courier *courier, const struct router_outcome *outcome,
                        bool writes)
{
    struct router_group *group = router_courier_group(courier, outcome->group);
    if ((outcome->type != ROUTER_NOTHING_DONE && outcome->type != ROUTER_UNKNOWN) ||
        group == NULL || courier->config.request_timeout_ms < TIMEOUT_MS_MIN)
        return;
    struct router_group_health *health = &group->health;
    if (!has_series(courier, health)) {
        series_reset(health);
        health->outages = 0;
    }
    uint64_t gap_us = courier->now_us - health->last_us;
    health->last_us = courier->now_us;
    if (courier->now_us < courier->health.excused_until_us &&
        health->outages <= OUTAGES_EXCUSED_MAX)
        return;
    if (health->first_us == 0)
        health->first_us = courier->now_us;
    else if (gap_us > health->gap_us)
        health->gap_us = gap_us;
    count(writes ? &health->writes : &health->reads);
    if (router_outcome_is_overload(outcome) && completes_work(courier, group, writes))
        count(&health->overloaded);
}

void router_health_note_late(struct router_courier *courier, uint32_t id, bool writes)
{
    const struct router_group *group = router_courier_group(courier, id);
    struct router_outcome outcome = {.type = ROUTER_UNKNOWN, .group = id};
    if (group != NULL && group->has_full_lane)
        outcome.reason = ROUTER_OVERLOADED;
    router_health_note(courier, &outcome, writes);
}

/* A success proves nothing, since only large values or cold keys may fail. So a series lasts until its next failure
 * is overdue. Two failures are enough if the second command may be the retry of the first. */
static bool series_lasts(const struct router_courier *courier,
                         const struct router_group_health *health)
{
    if (health->first_us == 0 || !has_series(courier, health))
        return false;
    uint64_t span_us = health->last_us - health->first_us;
    uint64_t quiet_us = courier->now_us - health->last_us;
    return span_us >= LASTING_US &&
           ((uint64_t)health->reads + health->writes > 2 ||
            span_us <= timeout_us(courier) + SLACK_US) &&
           (quiet_us < QUIET_US_MIN || quiet_us < health->gap_us + SLACK_US);
}

/* The outage of one shard fails transactions and locked keys of the others too. So its end resets all series. */
static void outage_end(struct router_courier *courier)
{
    if (courier->now_us >= courier->health.excused_until_us) {
        for (size_t i = 0; i < courier->group_count; i++) {
            struct router_group_health *health = &courier->groups[i]->health;
            count(&health->outages);
            if (health->outages <= OUTAGES_EXCUSED_MAX)
                series_reset(health);
        }
        courier->health.excused_until_us = courier->now_us + timeout_us(courier);
    }
}

/* ---- Probes ---- */

/* Checks are counted, and not seconds, so that a pause of this process does not look like silence. */
static uint32_t unanswered_s(const struct router_group *group)
{
    const struct router_group_health *health = &group->health;
    return health->answered_us != group->answered_us || health->probes == 0 ? 0
                                                                            : health->probes - 1;
}

/* A node answers a HELLO from memory, and gives the replica no turn. So an idle shard stays at rest. Without a leader
 * the courier asks all replicas anyway. */
static void probe(struct router_group *group)
{
    for (uint32_t i = 0; group->leader != ROUTER_NO_LEADER && i < group->replica_count; i++)
        group->replicas[i].hello_wanted |= i == group->leader || group->health.probes > 0;
    count(&group->health.probes);
}

/* Idle shards take turns. But a first probe without an answer makes all of them suspect: otherwise a router of many
 * shards would need a minute to learn that it is cut off. */
static void probe_idle_groups(struct router_courier *courier)
{
    size_t left = ROUTER_HEALTH_PROBES_MAX, first = courier->health.next_probed;
    for (size_t i = 0; i < courier->group_count; i++) {
        const struct router_group *group = courier->groups[i];
        if (group->health.probes == 1 && group->health.answered_us == group->answered_us)
            left = courier->group_count;
    }
    for (size_t i = 0; i < courier->group_count; i++) {
        size_t index = (first + i) % courier->group_count;
        struct router_group *group = courier->groups[index];
        if (group->health.answered_us != group->answered_us)
            continue;
        if (group->health.probes > 0 || group->leader == ROUTER_NO_LEADER ||
            group->sent.count > 0) {
            probe(group);
        } else if (left > 0) {
            probe(group);
            left--;
            courier->health.next_probed = index + 1;
        }
    }
}

static bool is_recent(const struct router_courier *courier, uint64_t at_us)
{
    return at_us != 0 && courier->now_us - at_us < RELAPSE_US;
}

void router_health_check(struct router_courier *courier)
{
    if (courier->now_us - courier->health.checked_us >= CHECK_PAUSE_US) {
        courier->health.checked_us = courier->now_us;
        probe_idle_groups(courier);
    }
    for (size_t i = 0; i < courier->group_count; i++) {
        struct router_group *group = courier->groups[i];
        if (unanswered_s(group) >= OUTAGE_S_MIN) {
            group->health.outage_us = courier->now_us;
            if (is_recent(courier, group->health.resumed_us))
                courier->health.relapse_us = courier->now_us;
        }
        if (group->health.answered_us == group->answered_us)
            continue;
        if (group->health.probes > OUTAGE_S_MIN) {
            group->health.resumed_us = courier->now_us;
            outage_end(courier);
        }
        group->health.answered_us = group->answered_us;
        group->health.probes = 0;
    }
}

/* ---- Looking ---- */

bool router_health_is_unreachable(const struct router_courier *courier, size_t index)
{
    return unanswered_s(courier->groups[index]) >= ROUTER_HEALTH_UNANSWERED_MIN;
}

bool router_health_failures(const struct router_courier *courier, size_t index,
                            Torc__Wire__ShardFailures *ret_failures)
{
    const struct router_group *group = courier->groups[index];
    const struct router_group_health *health = &group->health;
    bool lasts = series_lasts(courier, health);
    if (!lasts && !router_health_is_unreachable(courier, index))
        return false;
    torc__wire__shard_failures__init(ret_failures);
    ret_failures->group = group->id;
    ret_failures->unanswered_s = unanswered_s(group) >= OUTAGE_S_MIN ? unanswered_s(group) : 0;
    if (lasts) {
        ret_failures->failing_s = (uint32_t)((courier->now_us - health->first_us) / SECOND_US);
        ret_failures->reads = health->reads;
        ret_failures->writes = health->writes;
        ret_failures->overloaded = health->overloaded;
    }
    return true;
}

/* On a link that loses large packets, each new connection brings a few answers, and sticks at the next large request.
 * Those answers must not make the router ready. Overload and locks differ, since they leave no probe unanswered. */
bool router_health_serves_nothing(const struct router_courier *courier)
{
    bool all_are_unreachable = courier->group_count > 0, clients_fail = false;
    bool keeps_sticking = is_recent(courier, courier->health.relapse_us);
    for (size_t i = 0; i < courier->group_count; i++) {
        const struct router_group_health *health = &courier->groups[i]->health;
        all_are_unreachable &= router_health_is_unreachable(courier, i);
        keeps_sticking &= is_recent(courier, health->outage_us);
        clients_fail |= has_series(courier, health);
    }
    return all_are_unreachable || (keeps_sticking && clients_fail);
}

bool router_health_is_proxied(const struct router_courier *courier, uint32_t node)
{
    return wire_paths_is_broken(&courier->paths, node);
}
