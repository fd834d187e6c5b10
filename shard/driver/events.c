#include "shard/driver/events.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/conditions.h"
#include "lib/base/log.h"
#include "lib/base/process_events.h"
#include "lib/base/search.h"
#include "lib/monitor/driver/pacing_log.h"
#include "shard/driver/map_events.h"
#include "shard/driver/router_events.h"
#include "shard/leader/clock.h"

enum {
    SILENCE_MS = 3000, /* Each peer sends at least a pulse a second. */
    LEADERLESS_MS = 3000,
    DEGRADED_MS = 3000,
    /* Every node lacks the time for a moment after its start, and clocks are compared by messages that
     * may be late. So only a state that lasts is logged. */
    CLOCK_MS = 900,
    /* A leader that has been silent for so long at the next look was lost, and has not handed over. */
    LEADER_LOST_MS = 250,
    HAND_OVER_MS =
        3000, /* A leadership that ends so soon after a hand-over began has ended by it. */
    TEXT_SIZE = 256,
};

struct seen_replica { /* A replica here, as of the last look. */
    uint32_t group;
    uint32_t leader; /* The last node that was known to lead. */
    bool leads, is_contradicted;
    uint64_t round; /* Tells two leaderships here apart. */
    struct shard_snapshot_counts snapshots;
};

struct seen_replicas {
    struct seen_replica *list; /* Ascending by group. */
    size_t count, capacity;
};

struct shard_events {
    const struct shard_node *node;
    uint32_t id;
    const char *dir;
    struct base_process_events process;
    struct shard_map_events map;
    struct monitor_pacing_log pacing;
    struct base_conditions silent, leaderless, degraded, slow, clock_wrong, no_time, blocked,
        disk_full, state_full, routers;
    struct seen_replicas seen, seen_before;
    bool has_logged_old_level;
    /* So many of each were logged. */
    size_t kept_copies;
    uint64_t splits, damaged, replacement_orders, recommendations;
};

struct shard_events *shard_events_new(const struct shard_node *node, uint32_t id, const char *dir)
{
    struct shard_events *events = base_alloc(base_allocator_system(), sizeof(*events));
    *events = (struct shard_events){.node = node,
                                    .id = id,
                                    .dir = dir,
                                    .leaderless.delay_ms = LEADERLESS_MS,
                                    .degraded.delay_ms = DEGRADED_MS,
                                    .clock_wrong.delay_ms = CLOCK_MS,
                                    .no_time.delay_ms = CLOCK_MS};
    (void)snprintf(events->process.name, sizeof(events->process.name), "node=%u", id);
    shard_map_events_init(&events->map, id);
    return events;
}

void shard_events_free(struct shard_events *events)
{
    if (events == NULL)
        return;
    const struct base_allocator *allocator = base_allocator_system();
    struct base_conditions *all[] = {&events->silent,      &events->leaderless, &events->slow,
                                     &events->clock_wrong, &events->no_time,    &events->blocked,
                                     &events->disk_full,   &events->state_full, &events->degraded};
    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
        base_conditions_fini(all[i]);
    base_array_free(allocator, events->seen.list, &events->seen.capacity,
                    sizeof(struct seen_replica));
    base_array_free(allocator, events->seen_before.list, &events->seen_before.capacity,
                    sizeof(struct seen_replica));
    base_conditions_fini(&events->routers);
    monitor_pacing_log_fini(&events->pacing);
    shard_map_events_fini(&events->map);
    base_free(allocator, events, sizeof(*events));
}

/* ---- Peers ---- */

static bool is_silent(const struct shard_events *events, uint32_t node)
{
    return base_conditions_hold(&events->silent, node);
}

static void log_silence(struct shard_events *events, uint64_t now_ms)
{
    const struct cluster_map *map = shard_node_map(events->node);
    unsigned heard = 0;
    for (uint32_t i = 0; i < map->node_count; i++) {
        uint64_t silence_ms = shard_node_silence_ms(events->node, map->nodes[i].id);
        if (map->nodes[i].lost)
            continue;
        base_conditions_note(&events->silent, map->nodes[i].id, silence_ms >= SILENCE_MS,
                             silence_ms, now_ms);
        heard += map->nodes[i].id != events->id && silence_ms < SILENCE_MS;
    }
    for (struct base_news news; base_conditions_news(&events->silent, now_ms, &news);) {
        if (news.has_ended)
            base_log(BASE_LOG_INFO, "node_heard", "node=%u node_ids=\"%s\" after_s=%u", events->id,
                     news.ids, news.seconds);
        else
            base_log(
                BASE_LOG_WARN, "node_silent",
                "node=%u node_ids=\"%s\" for_s=%u others_heard=%u why=\"%s\" remedy=\"see the "
                "logs of these nodes, and `torc-admin status`\"",
                events->id, news.ids, news.seconds, heard,
                heard > 0
                    ? "the process has exited or hangs, or the network to it is cut"
                    : "this node hears no other: all have exited or hang, or this node is cut off");
    }
}

/* ---- Shards without a leader, or without some voters ---- */

static bool lacks_majority(const struct shard_events *events, uint32_t id,
                           const struct consensus_members *members, char ret_text[TEXT_SIZE])
{
    char silent[CONSENSUS_MEMBERS_MAX * sizeof(", 4294967295")] = "";
    uint32_t heard = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        const struct consensus_member *replica = &members->list[i];
        size_t size = strlen(silent);
        if (replica->voter && is_silent(events, replica->node))
            (void)snprintf(silent + size, sizeof(silent) - size, "%s%u", size > 0 ? ", " : "",
                           replica->node);
        else
            heard |= UINT32_C(1) << i;
    }
    if (consensus_members_have_quorum(members, heard))
        return false;
    struct consensus_tally tally = consensus_members_tally(members, heard);
    (void)snprintf(
        ret_text, TEXT_SIZE,
        "no majority: this node reaches %u of the %u voters of shard %u; unreachable nodes: %s",
        tally.present, tally.voters, id, silent);
    return true;
}

/* The log says who votes. The map learns of a change only from a leader, so it may lack the last one. */
static const char *leaderless_why(const struct shard_events *events, uint32_t id,
                                  char ret_text[TEXT_SIZE])
{
    const struct consensus_members *members = shard_node_members(events->node, id);
    TORC_ASSERT(members != NULL); /* This look has found the replica without a leader. */
    return lacks_majority(events, id, members, ret_text)
               ? ret_text
               : "this node hears a majority of the voters, but no election has succeeded";
}

static void log_leaderless(struct shard_events *events, uint64_t now_ms)
{
    char why[TEXT_SIZE];
    for (struct base_news news; base_conditions_news(&events->leaderless, now_ms, &news);) {
        if (news.has_ended)
            base_log(BASE_LOG_INFO, "group_has_leader",
                     "node=%u group_ids=\"%s\" count=%u after_s=%u", events->id, news.ids,
                     news.count, news.seconds);
        else
            base_log(
                BASE_LOG_ERROR, "group_leaderless",
                "node=%u group_ids=\"%s\" count=%u for_s=%u why=\"%s\" remedy=\"bring back the "
                "missing nodes; `torc-admin status` shows whether the others have a leader\"",
                events->id, news.ids, news.count, news.seconds,
                leaderless_why(events, news.first_id, why));
    }
}

static void log_degraded(struct shard_events *events, uint64_t now_ms)
{
    for (struct base_news news; base_conditions_news(&events->degraded, now_ms, &news);) {
        if (news.has_ended)
            base_log(BASE_LOG_INFO, "group_whole", "node=%u group_ids=\"%s\" count=%u after_s=%u",
                     events->id, news.ids, news.count, news.seconds);
        else
            base_log(
                BASE_LOG_WARN, "group_degraded",
                "node=%u group_ids=\"%s\" count=%u for_s=%u why=\"these shards serve, but a voter "
                "is unreachable, lost or being built, so a further failure may stop them\"",
                events->id, news.ids, news.count, news.seconds);
    }
}

/* ---- The replicas here ---- */

static const char *leads_why(const struct shard_events *events, uint32_t leader_before,
                             char ret_text[TEXT_SIZE])
{
    if (leader_before == 0)
        return "it was elected, and has known no other leader since its start";
    if (leader_before == events->id)
        return "it was elected again";
    (void)snprintf(ret_text, TEXT_SIZE, "node %u led before, and %s", leader_before,
                   shard_node_silence_ms(events->node, leader_before) >= LEADER_LOST_MS
                       ? "is unreachable"
                       : "has handed over or was not heard in time");
    return ret_text;
}

static const char *leads_no_more_why(const struct shard_replica_facts *facts,
                                     char ret_text[TEXT_SIZE])
{
    bool other_leads = facts->info.leader_node != 0 && facts->info.role != CONSENSUS_LEADER;
    bool has_handed_over = facts->hand_over_why != NULL && facts->hand_over_age_ms < HAND_OVER_MS;
    if (!other_leads)
        return has_handed_over ? facts->hand_over_why
                               : "this node has not heard a majority in time";
    (void)snprintf(ret_text, TEXT_SIZE, "%s; node %u leads now",
                   has_handed_over ? facts->hand_over_why
                                   : "the others did not hear this node in time",
                   facts->info.leader_node);
    return ret_text;
}

static void log_leading(const struct shard_events *events, struct seen_replica *seen,
                        const struct shard_replica_facts *facts)
{
    char why[TEXT_SIZE];
    const struct consensus_info *info = &facts->info;
    bool leads = info->role == CONSENSUS_LEADER;
    bool is_same = leads && seen->leads && info->generation.round == seen->round;
    if (seen->leads && !is_same)
        base_log(BASE_LOG_INFO, "leads_no_more", "node=%u group=%u why=\"%s\"", events->id,
                 seen->group, leads_no_more_why(facts, why));
    if (leads && !is_same)
        base_log(BASE_LOG_INFO, "leads", "node=%u group=%u why=\"%s\"", events->id, seen->group,
                 leads_why(events, seen->leader, why));
    seen->leads = leads;
    seen->round = info->generation.round;
    if (info->leader_node != 0)
        seen->leader = info->leader_node;
}

static void log_snapshots(const struct shard_events *events, struct seen_replica *seen,
                          const struct shard_snapshot_counts *now)
{
    const struct shard_snapshot_counts before = seen->snapshots;
    seen->snapshots = *now;
    if (now->begun > before.begun)
        base_log(BASE_LOG_INFO, "snapshot_begins", "node=%u group=%u from_node=%u", events->id,
                 seen->group, now->from_node);
    if (now->failed > before.failed)
        base_log(
            BASE_LOG_WARN, "snapshot_failed",
            "node=%u group=%u from_node=%u why=\"the sender stopped answering or gave the snapshot "
            "up, the disk has no room for it, or the rows did not match their checksum: the "
            "replica asks its leader again\"",
            events->id, seen->group, now->from_node);
    if (now->installed > before.installed)
        base_log(BASE_LOG_INFO, "snapshot_installed", "node=%u group=%u bytes=%llu after_s=%llu",
                 events->id, seen->group, (unsigned long long)now->bytes,
                 (unsigned long long)(now->took_ms / 1000));
}

/* Adds the replica to those of this look, with what the last look saw of it. */
static struct seen_replica *seen_add(struct shard_events *events, uint32_t group)
{
    struct seen_replicas *seen = &events->seen;
    const struct seen_replicas *before = &events->seen_before;
    size_t at = BASE_LOWER_BOUND(i, before->count, before->list[i].group < group);
    seen->list = base_array_reserve(base_allocator_system(), seen->list, &seen->capacity,
                                    seen->count + 1, sizeof(*seen->list));
    seen->list[seen->count] = at < before->count && before->list[at].group == group
                                  ? before->list[at]
                                  : (struct seen_replica){.group = group};
    return &seen->list[seen->count++];
}

static void log_contradiction(const struct shard_events *events, struct seen_replica *seen,
                              uint32_t peer)
{
    if (peer != 0 && !seen->is_contradicted)
        base_log(
            BASE_LOG_ERROR, "log_contradicted",
            "node=%u group=%u peer=%u why=\"the two replicas have decided different entries, "
            "so a disk has lost synced data; both keep their data\" remedy=\"see Replicas that "
            "contradict each other in docs/run/repair.md\"",
            events->id, seen->group, peer);
    seen->is_contradicted = peer != 0;
}

static void log_replicas(struct shard_events *events, uint64_t now_ms)
{
    const struct cluster_map *map = shard_node_map(events->node);
    struct seen_replicas spare = events->seen_before;
    events->seen_before = events->seen;
    events->seen = (struct seen_replicas){.list = spare.list, .capacity = spare.capacity};
    for (uint32_t i = 0; i < map->group_count; i++) {
        const struct cluster_map_group *group = &map->groups[i];
        const struct cluster_map_replica *here = cluster_map_replica_on(group, events->id);
        struct shard_replica_facts facts;
        if (here == NULL || !shard_node_replica_facts(events->node, group->id, &facts))
            continue;
        struct seen_replica *seen = seen_add(events, group->id);
        log_leading(events, seen, &facts);
        log_snapshots(events, seen, &facts.snapshots);
        log_contradiction(events, seen, facts.info.contradicted_by);
        if (facts.info.serving)
            base_conditions_note(&events->degraded, group->id, facts.is_degraded, 0, now_ms);
        /* A replica that joins or leaves may know no leader although there is one. */
        if (here->voter && here->fate == CLUSTER_STAYS && !group->closing)
            base_conditions_note(&events->leaderless, group->id,
                                 facts.info.leader_node == 0 ||
                                     is_silent(events, facts.info.leader_node),
                                 0, now_ms);
    }
    log_leaderless(events, now_ms);
    log_degraded(events, now_ms);
}

/* ---- Replacements ---- */

static void log_replacements(struct shard_events *events, uint64_t now_ms)
{
    const struct shard_replacement_facts *facts = shard_node_replacement_facts(events->node);
    if (facts->orders > events->replacement_orders)
        base_log(BASE_LOG_WARN, "replacement_ordered", "node=%u of_node=%u replicas=%u why=\"%s\"",
                 events->id, facts->ordered_node, facts->ordered_count, facts->ordered_why);
    events->replacement_orders = facts->orders;
    if (facts->is_planner) /* Otherwise another node goes on with the story. */
        base_conditions_note(&events->blocked, 0, facts->blocked_count > 0, 0, now_ms);
    for (struct base_news news; base_conditions_news(&events->blocked, now_ms, &news);) {
        if (news.has_ended)
            base_log(BASE_LOG_INFO, "replacement_unblocked", "node=%u after_s=%u", events->id,
                     news.seconds);
        else
            base_log(BASE_LOG_WARN, "replacement_blocked",
                     "node=%u of_node=%u replicas=%u for_s=%u why=\"%s\" remedy=\"%s\"", events->id,
                     facts->blocked_node, facts->blocked_count, news.seconds,
                     facts->lacks_majority
                         ? "a shard of that node has no majority, so its members cannot change"
                         : "no other node that answers and has room lacks a replica of these "
                           "shards, and keeps the rule for hosts and zones",
                     facts->lacks_majority ? "bring back the missing nodes"
                                           : "bring the node back, or run `torc-admin node add`");
    }
}

/* ---- Automatic balancing ---- */

static void log_recommendation(struct shard_events *events)
{
    const struct shard_balancer_facts *facts = shard_node_balancer_facts(events->node);
    if (facts->recommendations > events->recommendations)
        shard_map_events_recommended(&events->map, &facts->recommendation);
    events->recommendations = facts->recommendations;
}

/* ---- This node's own troubles ---- */

static void log_slowness(struct shard_events *events, uint64_t now_ms)
{
    struct shard_speed speed = shard_node_speed(events->node);
    base_conditions_note(&events->slow, 0, speed.is_slow, 0, now_ms);
    for (struct base_news news; base_conditions_news(&events->slow, now_ms, &news);) {
        if (news.has_ended)
            base_log(BASE_LOG_INFO, "node_keeps_up", "node=%u after_s=%u", events->id,
                     news.seconds);
        else
            base_log(
                BASE_LOG_WARN, "node_slow",
                "node=%u for_s=%u sync_ms=%u round_trip_ms=%u cause=%s wait_ms=%u why=\"work waits "
                "much longer for this node than for another, so it hands its shards over\"",
                events->id, news.seconds, speed.disk_ms, speed.link_ms,
                speed.is_slow ? speed.cause : "none", speed.wait_ms);
    }
}

static void log_clock(struct shard_events *events, uint64_t now_ms)
{
    int64_t error_ms = shard_node_clock_error_ms(events->node);
    base_conditions_note(&events->clock_wrong, 0, llabs(error_ms) > SHARD_CLOCK_ERROR_MS, 0,
                         now_ms);
    for (struct base_news news; base_conditions_news(&events->clock_wrong, now_ms, &news);) {
        if (news.has_ended)
            base_log(BASE_LOG_INFO, "clock_right", "node=%u after_s=%u", events->id, news.seconds);
        else
            base_log(
                BASE_LOG_WARN, "clock_wrong",
                "node=%u for_s=%u ahead_ms=%lld why=\"this machine's clock differs from those of "
                "the other nodes, and so do the times in this log\" remedy=\"have NTP set it\"",
                events->id, news.seconds, (long long)error_ms);
    }
}

static void log_no_time(struct shard_events *events, uint64_t now_ms)
{
    const char *why = shard_node_no_time(events->node);
    base_conditions_note(&events->no_time, 0, why[0] != '\0', 0, now_ms);
    for (struct base_news news; base_conditions_news(&events->no_time, now_ms, &news);) {
        if (news.has_ended)
            base_log(BASE_LOG_INFO, "time_known", "node=%u after_s=%u", events->id, news.seconds);
        else
            base_log(BASE_LOG_WARN, "time_unknown",
                     "node=%u why=\"no expiry can be set: %s\" for_s=%u", events->id, why,
                     news.seconds);
    }
}

void shard_events_disk(struct shard_events *events, struct shard_disk_space space, uint64_t now_ms)
{
    base_conditions_note(&events->disk_full, 0, shard_node_disk_is_full(events->node), 0, now_ms);
    for (struct base_news news; base_conditions_news(&events->disk_full, now_ms, &news);) {
        if (news.has_ended)
            base_log(BASE_LOG_INFO, "disk_has_room",
                     "node=%u free_bytes=%llu needed_bytes=%llu after_s=%u", events->id,
                     (unsigned long long)space.free_bytes, (unsigned long long)space.needed_bytes,
                     news.seconds);
        else
            base_log(BASE_LOG_WARN, "disk_nearly_full",
                     "node=%u dir=\"%s\" free_bytes=%llu coming_bytes=%llu needed_bytes=%llu "
                     "for_s=%u why=\"less than state.free_size_min is free beside what is about to "
                     "be written: reads and deletes continue, writes that add data only where a "
                     "majority of a shard's nodes has room\"",
                     events->id, events->dir, (unsigned long long)space.free_bytes,
                     (unsigned long long)space.coming_bytes, (unsigned long long)space.needed_bytes,
                     news.seconds);
    }
}

static void log_state_full(struct shard_events *events, uint64_t now_ms)
{
    base_conditions_note(&events->state_full, 0, shard_node_is_full(events->node), 0, now_ms);
    for (struct base_news news; base_conditions_news(&events->state_full, now_ms, &news);) {
        if (news.has_ended)
            base_log(BASE_LOG_INFO, "state_has_room", "node=%u after_s=%u", events->id,
                     news.seconds);
        else
            base_log(BASE_LOG_ERROR, "state_full",
                     "node=%u dir=\"%s\" for_s=%u why=\"the reserve of the disk is used up: "
                     "nothing is applied until there is room\" remedy=\"free space on this disk: "
                     "the node then continues by itself\"",
                     events->id, events->dir, news.seconds);
    }
}

/* ---- Pacing ---- */

static struct monitor_pace pace_of(const struct shard_pacing *held)
{
    const struct shard_limit *limit = &held->limit;
    switch (limit->cause) {
    case SHARD_LIMIT_COMPACTIONS:
        return (struct monitor_pace){.limit = MONITOR_LIMIT_COMPACTIONS};
    case SHARD_LIMIT_FLUSHES:
        return (struct monitor_pace){.limit = MONITOR_LIMIT_DISK};
    case SHARD_LIMIT_FOLLOWER:
        return (struct monitor_pace){MONITOR_LIMIT_FOLLOWER, limit->node, held->group,
                                     limit->bytes_per_second};
    case SHARD_LIMIT_REBUILD:
        return (struct monitor_pace){MONITOR_LIMIT_REBUILD, 0 /* follower */, held->group,
                                     limit->bytes_per_second};
    case SHARD_LIMIT_NONE:
    case SHARD_LIMIT_LOG:
        break;
    }
    return (struct monitor_pace){.limit = MONITOR_LIMIT_NONE};
}

const struct monitor_pacing *shard_events_pacing(struct shard_events *events,
                                                 const struct monitor_histogram *sync_times,
                                                 uint64_t logged_bytes, uint64_t compaction_bytes,
                                                 uint64_t now_ms)
{
    const struct shard_pacing held = shard_node_pacing(events->node);
    struct monitor_pacing_facts facts = {.now_ms = now_ms,
                                         .held_ms = held.held_ms,
                                         .held_by = pace_of(&held),
                                         .loop = monitor_thread_times(),
                                         .sync_ms = sync_times->sum_us / 1000,
                                         .logged_bytes = logged_bytes,
                                         .log_wait_ms =
                                             shard_node_log_wait_ms(events->node, now_ms)};
    for (size_t i = 0; i < MONITOR_BUCKETS; i++)
        facts.sync_count += sync_times->counts[i];
    events->pacing.compaction_bytes = compaction_bytes;
    events->pacing.compaction_bytes_max = (uint64_t)STORE_INTAKE_FREE_GIB << 30;
    monitor_pacing_log_look(&events->pacing, events->process.name, &facts);
    return &events->pacing.pacing;
}

/* ---- Damage ---- */

/* Logs all differing copies when there are more than before. */
static void log_kept_copies(struct shard_events *events)
{
    struct shard_kept_copy copy;
    size_t count = 0;
    while (shard_node_kept_copy(events->node, count, &copy))
        count++;
    for (size_t i = 0; count > events->kept_copies && i < count; i++) {
        if (!shard_node_kept_copy(events->node, i, &copy))
            break;
        base_log(BASE_LOG_ERROR, "copy_differs",
                 "node=%u vnode=%u from=%u to=%u why=\"the moved vnode differs from the original: "
                 "the original is kept, and all moves are paused\" remedy=\"see A moved vnode that "
                 "differs in docs/run/repair.md\"",
                 events->id, copy.vnode, copy.from, copy.to);
    }
    events->kept_copies = count;
}

static void log_damaged(struct shard_events *events)
{
    const struct shard_node_counters *counters = shard_node_counters(events->node);
    if (counters->damaged > events->damaged)
        base_log(BASE_LOG_ERROR, "rows_damaged",
                 "node=%u group=%u why=\"the rows do not match their checksums, so the replica is "
                 "lost\" remedy=\"see docs/run/repair.md\"",
                 events->id, counters->damaged_group);
    events->damaged = counters->damaged;
}

static void log_splits(struct shard_events *events)
{
    const struct shard_node_counters *counters = shard_node_counters(events->node);
    if (counters->splits > events->splits)
        base_log(BASE_LOG_ERROR, "transaction_split",
                 "node=%u count=%llu aborted_in=%u committed_in=%u why=\"three-phase commit has "
                 "let a transaction take effect in only some of its shards\" remedy=\"check the "
                 "data; a cluster with two-phase commit never does this\"",
                 events->id, (unsigned long long)counters->splits, counters->split_aborted_in,
                 counters->split_committed_in);
    events->splits = counters->splits;
}

/* ---- Looking ---- */

void shard_events_refused(struct shard_events *events, enum torc_status status, uint32_t node)
{
    base_process_events_refused(&events->process, status, node);
}

static void log_old_level(struct shard_events *events, uint64_t now_ms)
{
    const struct cluster_map *map = shard_node_map(events->node);
    if (!events->has_logged_old_level)
        base_log(BASE_LOG_ERROR, "upgrade_needed", "node=%u feature_level=%u why=\"%s\"",
                 events->id, map->feature_level, wire_trouble_text(WIRE_TROUBLE_AWAITS_UPGRADE));
    events->has_logged_old_level = true;
    shard_map_events_look(&events->map, map, now_ms);
}

void shard_events_look(struct shard_events *events, uint64_t now_ms)
{
    if (!base_process_events_look(&events->process, now_ms))
        return;
    if (shard_node_awaits_upgrade(events->node)) {
        log_old_level(events, now_ms);
        return; /* Other lines would only tell of the effects, such as shards without leaders. */
    }
    /* Causes come before their effects. */
    log_silence(events, now_ms);
    log_slowness(events, now_ms);
    log_clock(events, now_ms);
    log_no_time(events, now_ms);
    log_state_full(events, now_ms);
    log_damaged(events);
    log_kept_copies(events);
    log_splits(events);
    log_replacements(events, now_ms);
    shard_map_events_look(&events->map, shard_node_map(events->node), now_ms);
    log_recommendation(events);
    log_replicas(events, now_ms);
    shard_router_events_look(&events->routers, events->node, events->id, now_ms);
}
