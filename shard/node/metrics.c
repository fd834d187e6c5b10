/*
 * The metrics of a node's core (lib/monitor/metrics.def), and whether the node is ready. They are worked out
 * when somebody asks, in one pass over the groups of the map, and no turn depends on them.
 */
#include <stdio.h>

#include "lib/base/hlc.h"
#include "lib/monitor/pacing.h"
#include "lib/monitor/page.h"
#include "ring/cluster/settings.h"
#include "shard/leader/moves.h"
#include "shard/leader/transactions.h"
#include "shard/machine/state/first_count.h"
#include "shard/machine/state/journal.h"
#include "shard/node/node_int.h"
#include "shard/txn/view.h"

enum replica_state { LEADER, FOLLOWER, BUILDING, LOST, STATE_COUNT };

struct tally {
    uint64_t replicas[STATE_COUNT];
    uint64_t led, leaderless, degraded, misplaced, differing;
    uint64_t elections, moved_bytes, committed, aborted, transaction_oldest_ms;
    uint64_t journal_bytes, led_journal_bytes_max, catch_up_ms_max;
    struct shard_backlog backlog;
    bool is_damaged;
    uint32_t silent[CLUSTER_MAP_NODES_MAX]; /* Ids of nodes. */
    size_t silent_count;
};

/* Returns the replica that the map has on this node, if it takes part in consensus with its state. */
static const struct node_replica *running_replica(const struct node_core *node,
                                                  const struct cluster_map_group *group)
{
    const struct cluster_map_replica *here = cluster_map_replica_on(group, node->config.id);
    const struct node_replica *replica = here == NULL ? NULL : node_find_replica(node, group->id);
    return replica != NULL && replica->replica == here->id &&
                   replica->state == NODE_REPLICA_RUNNING && !replica->trouble_stays &&
                   !node_rebuild(replica)->is_needed
               ? replica
               : NULL;
}

/* ---- Readiness ---- */

/* Under load, the leader has gone on while a replica learned what it had missed. So the replica's state must be recent
 * too. A shard rests only once its members have all entries, and its rare heartbeats then let that state look old. */
static bool has_caught_up(const struct node_core *node, const struct cluster_map_group *group)
{
    const struct node_replica *replica = running_replica(node, group);
    struct consensus_info info;
    if (replica == NULL)
        return false;
    shard_group_info(replica->consensus, &info);
    return info.fresh_at_ms != 0 &&
           (info.resting || node->now_ms < info.fresh_at_ms + MONITOR_BEHIND_MS);
}

const char *shard_node_why_not_ready(struct shard_node *node)
{
    const struct node_core *core = &node->core;
    const struct cluster_map_node *self = cluster_map_find_node(&core->map, core->config.id);
    if (core->config.id == 0)
        return "the node has no number: it waits for `torc-admin init`, `grow` or `replace`";
    if (core->map.version == 0)
        return "the node has no cluster map: `torc-admin init` or `grow` gives it one";
    if (self == NULL || !cluster_node_has_address(self))
        return "the node was removed from the cluster";
    if (node_awaits_upgrade(core))
        return wire_trouble_text(WIRE_TROUBLE_AWAITS_UPGRADE);
    if (node->watch.was_ready)
        return NULL;
    if (core->greeting)
        return "the node waits for its peers to answer its start-up handshake";
    for (uint32_t i = 0; i < core->map.group_count; i++) {
        const struct cluster_map_group *group = &core->map.groups[i];
        if (cluster_map_replica_on(group, core->config.id) != NULL && !has_caught_up(core, group))
            return "a replica has not caught up with its leader since the node started";
    }
    node->watch.was_ready = true;
    return NULL;
}

/* ---- Peers ---- */

static void tally_peers(const struct node_core *node, struct tally *tally)
{
    if (!node_serves(node))
        return; /* Without pulses, silence means nothing. */
    for (size_t i = 0; i < node->peer_count; i++) {
        if (node->now_ms - node->peers[i].reached_ms >= NODE_SILENT_MS)
            tally->silent[tally->silent_count++] = node->peers[i].id;
    }
}

static bool hears_majority(const struct tally *tally, const struct cluster_map_group *group)
{
    uint32_t voters = 0, silent = 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->order > 0 && !group->replicas[i].voter)
            continue;
        voters++;
        for (size_t j = 0; j < tally->silent_count; j++)
            silent += tally->silent[j] == group->replicas[i].node;
    }
    return voters - silent > voters / 2;
}

/* ---- Groups that this node leads ---- */

static bool is_misplaced(const struct cluster_map *map, const struct cluster_map_group *group)
{
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct cluster_map_node *host = cluster_map_find_node(map, group->replicas[i].node);
        if (group->replicas[i].fate == CLUSTER_LEAVES || host->state != CLUSTER_NODE_ACTIVE)
            return true;
    }
    return false;
}

static void note_age(struct tally *tally, uint64_t age_ms)
{
    if (age_ms > tally->transaction_oldest_ms)
        tally->transaction_oldest_ms = age_ms;
}

/* A participant's locks count too, because its coordinator may have no leader to report them. */
static void tally_transactions(const struct node_core *node, const struct shard_service *service,
                               struct tally *tally)
{
    const struct shard_transactions *txns = shard_service_transactions(service);
    const struct txn_coordinator *coordinator = shard_transactions_coordinator(txns);
    const struct txn_voter *voter = shard_transactions_voter(txns);
    tally->committed += shard_transactions_ends(txns).committed;
    tally->aborted += shard_transactions_ends(txns).aborted;
    if (coordinator == NULL)
        return;
    if (txn_coordinator_count(coordinator) > 0) {
        uint64_t since_ms = txn_coordinator_view(coordinator, 0 /* the oldest */).since_ms;
        note_age(tally, since_ms == 0 ? 0 : node->now_ms - since_ms);
    }
    uint64_t stamp = shard_service_peek_stamp(service, &node->clocks, node->now_ms);
    for (size_t i = 0; i < txn_voter_count(voter); i++) {
        struct txn_part_view part;
        if (txn_voter_view(voter, i, &part) && part.holds && stamp > part.hold->since)
            note_age(tally, base_hlc_to_ms(stamp - part.hold->since));
    }
}

/* ---- All groups and replicas ---- */

static void tally_group(const struct shard_node *whole, const struct cluster_map_group *group,
                        struct tally *tally)
{
    const struct node_core *node = &whole->core;
    struct shard_replica_facts facts;
    if (running_replica(node, group) == NULL ||
        !shard_node_replica_facts(whole, group->id, &facts)) {
        if (cluster_map_replica_on(group, node->config.id) != NULL)
            tally->replicas[node_replica_is_lost(node, group) ? LOST : BUILDING]++;
        tally->leaderless += !hears_majority(tally, group);
        return;
    }
    bool leads = facts.info.role == CONSENSUS_LEADER;
    tally->replicas[leads ? LEADER : FOLLOWER]++;
    tally->leaderless += leads ? !facts.info.serving : facts.info.leader == 0;
    if (!leads || !facts.info.serving)
        return;
    tally->led++;
    tally->degraded += facts.is_degraded;
    tally->misplaced += is_misplaced(&node->map, group);
}

/* A replica that lags has not applied the latest trims, so only a leader's journal says how near a gap is. */
static void tally_journal(const struct node_replica *replica, struct tally *tally)
{
    struct consensus_info info;
    uint64_t size =
        shard_journal_size(shard_machine_journal(shard_service_machine(replica->service)));
    shard_group_info(replica->consensus, &info);
    tally->journal_bytes += size;
    if (info.role == CONSENSUS_LEADER && size > tally->led_journal_bytes_max)
        tally->led_journal_bytes_max = size;
}

static void tally_lags(const struct node_replica *replica, struct tally *tally)
{
    const struct consensus_members *members = shard_group_members(replica->consensus);
    for (uint32_t i = 0; i < members->count; i++) {
        struct node_lag lag = node_lag_on(replica, members->list[i].node);
        if (members->list[i].voter && lag.is_heard && lag.catch_up_ms > tally->catch_up_ms_max)
            tally->catch_up_ms_max = lag.catch_up_ms;
    }
}

static void tally_replica(const struct node_core *node, const struct node_replica *replica,
                          struct tally *tally)
{
    tally->is_damaged |= replica->is_damaged;
    if (replica->consensus != NULL) {
        struct consensus_info info;
        shard_group_info(replica->consensus, &info);
        tally->elections += shard_group_counters(replica->consensus)->elections_started;
        tally->differing += info.contradicted_by != 0;
        tally_lags(replica, tally);
    }
    if (replica->state != NODE_REPLICA_RUNNING || replica->service == NULL)
        return;
    const struct shard_moves *moves = shard_service_moves(replica->service);
    struct move_status move;
    tally->moved_bytes += shard_moves_counters(moves)->moved_bytes;
    for (struct move_cursor cursor = {0}; shard_moves_status(moves, &cursor, &move);)
        tally->differing += move.differs;
    tally->differing += shard_first_count_differs(shard_service_machine(replica->service));
    tally_transactions(node, replica->service, tally);
    tally_journal(replica, tally);
    shard_service_add_backlog(replica->service, &node->clocks, node->now_ms, &tally->backlog);
}

static uint64_t vnodes_moving(const struct cluster_map *map)
{
    uint64_t count = 0;
    for (uint32_t i = 0; map->version > 0 && i < UINT32_C(1) << map->vnode_bits; i++)
        count += map->targets[i] != map->owners[i];
    return count;
}

/* ---- The page ---- */

/* A sum over replicas falls when one of them ends, and Prometheus would take that for a restart. So the
 * total adds up only the rises. It misses what other replicas have counted between those two scrapes. */
static uint64_t total_of(struct node_rising_sum *rising, uint64_t sum)
{
    if (sum > rising->last)
        rising->total += sum - rising->last;
    rising->last = sum;
    return rising->total;
}

static void write_backlog(struct shard_node *node, const struct shard_backlog *backlog,
                          struct monitor_page *page)
{
    monitor_page_add_by(page, MONITOR_state_rows, "keys", backlog->keys);
    monitor_page_add_by(page, MONITOR_state_rows, "pages", backlog->pages);
    monitor_page_add_by(page, MONITOR_state_rows, "expiries", backlog->expiries);
    monitor_page_add_by(page, MONITOR_state_rows, "records", backlog->records);
    monitor_page_add_by(page, MONITOR_state_rows, "attempts", backlog->attempts);
    monitor_page_add_by(page, MONITOR_state_rows, "stages", backlog->stages);
    monitor_page_add_time(page, MONITOR_expiry_lag_seconds, (int64_t)(backlog->expiry_ms * 1000));
    monitor_page_add_time(page, MONITOR_garbage_lag_seconds, (int64_t)(backlog->garbage_ms * 1000));
    monitor_page_add(page, MONITOR_index_sweeps, backlog->sweeps);
    monitor_page_add(page, MONITOR_writes_slowed_total,
                     total_of(&node->watch.slowed_writes, backlog->slowed_writes));
}

static void write_groups(struct shard_node *node, struct monitor_page *page)
{
    static const char *const states[STATE_COUNT] = {"leader", "follower", "building", "lost"};
    const struct node_core *core = &node->core;
    struct tally tally = {0};
    tally_peers(core, &tally);
    for (uint32_t i = 0; i < core->map.group_count; i++)
        tally_group(node, &core->map.groups[i], &tally);
    for (size_t i = 0; i < core->replica_count; i++)
        tally_replica(core, core->replicas[i], &tally);
    for (size_t i = 0; i < STATE_COUNT; i++)
        monitor_page_add_by(page, MONITOR_replicas, states[i], tally.replicas[i]);
    monitor_page_add(page, MONITOR_groups_led, tally.led);
    monitor_page_add(page, MONITOR_groups_leaderless, tally.leaderless);
    monitor_page_add(page, MONITOR_groups_degraded, tally.degraded);
    monitor_page_add_time(page, MONITOR_replica_lag_seconds,
                          (int64_t)(tally.catch_up_ms_max * 1000));
    monitor_page_add(page, MONITOR_groups_misplaced, tally.misplaced);
    monitor_page_add(page, MONITOR_peers_silent, tally.silent_count);
    monitor_page_add(page, MONITOR_state_damaged, tally.is_damaged);
    monitor_page_add(page, MONITOR_copies_differing, tally.differing);
    monitor_page_add(page, MONITOR_elections_total,
                     total_of(&node->watch.elections, tally.elections));
    monitor_page_add_by(page, MONITOR_copied_bytes_total, "move",
                        total_of(&node->watch.moved_bytes, tally.moved_bytes));
    monitor_page_add_by(page, MONITOR_transactions_total, "committed",
                        total_of(&node->watch.committed, tally.committed));
    monitor_page_add_by(page, MONITOR_transactions_total, "aborted",
                        total_of(&node->watch.aborted, tally.aborted));
    monitor_page_add_time(page, MONITOR_transaction_oldest_seconds,
                          (int64_t)(tally.transaction_oldest_ms * 1000));
    write_backlog(node, &tally.backlog, page);
    const uint64_t limit = core->map.settings.history.journal_size_max;
    monitor_page_add(page, MONITOR_journal_bytes, tally.journal_bytes);
    monitor_page_add(page, MONITOR_journal_fill_percent,
                     limit == 0 ? 0 : tally.led_journal_bytes_max * 100 / limit);
}

static void write_counters(const struct node_core *node, struct monitor_page *page)
{
    const struct shard_node_counters *counters = &node->counters;
    const enum monitor_metric dropped = MONITOR_messages_dropped_total;
    monitor_page_add_by(page, dropped, "malformed", counters->refused_malformed);
    monitor_page_add_by(page, dropped, "foreign", counters->refused_foreign);
    monitor_page_add_by(page, dropped, "repeated", counters->refused_repeated);
    monitor_page_add_by(page, dropped, "no_replica", counters->refused_replica);
    monitor_page_add_by(page, dropped, "no_room", counters->dropped_full);
    monitor_page_add_by(page, MONITOR_copied_bytes_total, "snapshot", counters->snapshot_bytes);
    monitor_page_add_histogram(page, MONITOR_commit_seconds, NULL, &node->turn.commit_times);
}

static void write_balancer(const struct shard_node *node, struct monitor_page *page)
{
    const struct balancer_verdict *verdict = node_balancer_verdict(node->balancer);
    const struct shard_balancer_facts *facts = node_balancer_facts(node->balancer);
    bool is_off = node->core.map.balancing.automatic.mode == CLUSTER_AUTO_OFF;
    const char *state = is_off            ? balancer_state_name(BALANCER_OFF)
                        : verdict == NULL ? "unknown"
                                          : balancer_state_name(verdict->state);
    monitor_page_add_by(page, MONITOR_balance_state, state, 1);
    monitor_page_add(page, MONITOR_balance_most_percent,
                     verdict == NULL ? 0 : verdict->decision.before_per_mille / 10);
    monitor_page_add(page, MONITOR_balance_orders_total, facts->orders);
    monitor_page_add(page, MONITOR_balance_recommendations_total, facts->recommendations);
}

static void write_databases(const struct node_core *core, struct monitor_page *page)
{
    struct node_databases databases = node_databases_new(core);
    for (size_t database = 0; database < BASE_DATABASES_MAX; database++) {
        char label[sizeof("255")];
        uint64_t sum = 0;
        for (size_t i = 0; i < databases.count; i++)
            sum += databases.list[i]->bytes[database];
        snprintf(label, sizeof(label), "%u", (uint8_t)database);
        if (sum != 0 || database == 0)
            monitor_page_add_by(page, MONITOR_database_bytes, label, sum);
        if (core->map.quotas.bytes[database] != 0)
            monitor_page_add_by(page, MONITOR_database_quota_bytes, label,
                                core->map.quotas.bytes[database]);
    }
    node_databases_free(core, &databases);
}

static uint64_t proxied_count(const struct node_core *core)
{
    uint64_t count = 0;
    for (size_t i = 0; i < core->peer_count; i++)
        count += wire_paths_is_broken(&core->paths, core->peers[i].id);
    return count;
}

static void write_routers(struct shard_node *node, struct monitor_page *page)
{
    uint64_t counts[WIRE_ROUTER_STATE_COUNT] = {0};
    struct shard_router_facts router;
    node_routers_refresh(node->routers);
    for (size_t i = 0; shard_node_router(node, i, &router); i++)
        counts[router.state] += router.silent_ms < WIRE_ROUTER_MISSED_MS;
    for (enum wire_router_state state = 0; state < WIRE_ROUTER_STATE_COUNT; state++)
        monitor_page_add_by(page, MONITOR_routers, wire_router_state_name(state), counts[state]);
    monitor_page_add(page, MONITOR_routers_expected, node_routers_are_expected(node->routers));
}

/* A report stays after its history or standby has ended, and then counts no more. */
static const Torc__Wire__ToolReport *report_of(const struct shard_node *node,
                                               Torc__Wire__ToolReport__Kind kind, bool is_on)
{
    static const Torc__Wire__ToolReport none = TORC__WIRE__TOOL_REPORT__INIT;
    const struct node_report *report = node_reports_find(node_backups_reports(node->backups), kind,
                                                         node->core.map.settings.history.id);
    return is_on && report != NULL ? &report->message : &none;
}

/* Tools choose these numbers, so the product may overflow. Unsigned numbers may. */
static void write_ms(struct monitor_page *page, enum monitor_metric metric, uint64_t ms)
{
    monitor_page_add_time(page, metric, (int64_t)(ms * 1000));
}

static void write_history(const struct shard_node *node, struct monitor_page *page)
{
    const struct cluster_map_settings *settings = &node->core.map.settings;
    const bool is_on = settings->history.id != 0, is_paused = settings->mark == WIRE_MARK_PAUSED;
    const bool is_standby = is_paused || settings->mark == WIRE_MARK_STANDBY;
    const Torc__Wire__ToolReport *recorder =
        report_of(node, TORC__WIRE__TOOL_REPORT__KIND__RECORDER, is_on);
    const Torc__Wire__ToolReport *loader =
        report_of(node, TORC__WIRE__TOOL_REPORT__KIND__STANDBY, is_standby);
    monitor_page_add(page, MONITOR_history_on, is_on);
    write_ms(page, MONITOR_history_point_timestamp_seconds, recorder->point_ms);
    write_ms(page, MONITOR_history_oldest_timestamp_seconds, recorder->oldest_ms);
    write_ms(page, MONITOR_history_interval_seconds, recorder->interval_ms);
    monitor_page_add(page, MONITOR_standby_on, is_standby);
    monitor_page_add(page, MONITOR_standby_paused, is_paused);
    monitor_page_add(page, MONITOR_standby_not_promotable,
                     loader->promotion > TORC__WIRE__TOOL_REPORT__PROMOTION__POSSIBLE);
    monitor_page_add(page, MONITOR_standby_promoted,
                     recorder->is_superseded || cluster_map_is_superseded(&node->core.map));
    write_ms(page, MONITOR_standby_point_timestamp_seconds, loader->point_ms);
    write_ms(page, MONITOR_standby_interval_seconds, loader->interval_ms);
}

static void write_import(const struct shard_node *node, struct monitor_page *page)
{
    const bool is_on = node->core.map.settings.mark == WIRE_MARK_FOLLOWS;
    const Torc__Wire__ToolReport *follower =
        report_of(node, TORC__WIRE__TOOL_REPORT__KIND__IMPORT, is_on);
    monitor_page_add(page, MONITOR_import_on, is_on);
    monitor_page_add(
        page, MONITOR_import_applying,
        base_bytes_equal(base_bytes_text(follower->phase), base_bytes_text(WIRE_PHASE_APPLYING)));
    monitor_page_add(page, MONITOR_import_lag_bytes, follower->lag_bytes);
    monitor_page_add(page, MONITOR_import_catching_up, follower->catches_up != 0);
    write_ms(page, MONITOR_import_timestamp_seconds, follower->point_ms);
}

void shard_node_metrics(struct shard_node *node, struct monitor_page *page)
{
    const struct node_core *core = &node->core;
    const struct node_room *room = node_room(node->health);
    int64_t offset_ms = shard_clocks_error_ms(&core->clocks, core->config.id);
    write_groups(node, page);
    write_counters(core, page);
    write_balancer(node, page);
    write_databases(&node->core, page);
    write_routers(node, page);
    write_history(node, page);
    write_import(node, page);
    monitor_pacing_metrics(&node->status.pacing, page);
    monitor_page_add(page, MONITOR_state_level0_files, core->counters.level0_files);
    monitor_page_add(page, MONITOR_map_version, core->map.version);
    monitor_page_add(page, MONITOR_groups, core->map.group_count);
    monitor_page_add(page, MONITOR_vnodes_moving, vnodes_moving(&core->map));
    monitor_page_add(page, MONITOR_nodes_proxied, proxied_count(core));
    monitor_page_add(page, MONITOR_slow, node_speed(node->health).is_slow);
    /* Peers choose their clocks, so the product may overflow. Unsigned numbers may. */
    monitor_page_add_time(page, MONITOR_clock_offset_seconds,
                          (int64_t)((uint64_t)offset_ms * 1000));
    monitor_page_add(page, MONITOR_log_bytes, node->status.log_bytes);
    monitor_page_add(page, MONITOR_disk_free_bytes, room->free_bytes);
    monitor_page_add(page, MONITOR_disk_needed_bytes, room->needed_bytes);
    monitor_page_add_by(page, MONITOR_memory_bytes, "records",
                        SHARD_RECORDS_MEMORY_FACTOR * core->records_budget.bytes);
}
