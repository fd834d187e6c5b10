#include "shard/node/node.h"

#include "lib/base/assert.h"
#include "shard/node/node_int.h"

enum { NODE_ARENA_SIZE_MAX = 32 * 1024 * 1024 };

/* ---- Start and end ---- */

/* Whether replicas can run with this timing. A node without replicas refuses it too. */
static bool timing_fits(const struct shard_node_config *config)
{
    const struct consensus_member self = {.replica = 1, .node = 1, .voter = true};
    struct consensus_config consensus;
    shard_group_consensus_config(&(struct shard_group_config){.replica = 1,
                                                              .node = self.node,
                                                              .incarnation = config->incarnation,
                                                              .members = &self,
                                                              .member_count = 1,
                                                              .timing = config->timing},
                                 &consensus);
    /* Each entry counts against message_bytes_max with more than the size of its struct. So no
     * message has more entries than the codec takes. */
    return consensus_config_check(&consensus) == TORC_OK &&
           config->timing.message_bytes_max <=
               SHARD_CODEC_ENTRIES_MAX * sizeof(struct consensus_entry);
}

enum torc_status shard_node_new(const struct shard_node_config *config,
                                const struct shard_recovery *recovery, struct store_kv *kv,
                                struct base_pool *pool, const struct base_allocator *allocator,
                                uint64_t now_ms, uint64_t wall_ms, const char **ret_text,
                                struct shard_node **ret_node)
{
    if (!timing_fits(config)) {
        *ret_text =
            "the timing settings do not fit: heartbeat_interval_ms must be at most a third of "
            "election_timeout_ms";
        return TORC_INVALID;
    }
    struct shard_node *node = base_alloc_zero(allocator, sizeof(*node));
    struct node_core *core = &node->core;
    node_core_init(core, config, kv, pool, allocator, now_ms, wall_ms);
    node->groups = node_groups_new(core);
    node->backups = node_backups_new(core);
    node->health = node_health_new(core);
    node->hot = node_hot_new(allocator, &core->map, config->id, now_ms);
    node->lifecycle = node_lifecycle_new(core, node->groups);
    node->repair = node_repair_new(core, node->groups, node->health, node->lifecycle);
    node->balancer = node_balancer_new(core, node->health);
    node->routers = node_routers_new(core);
    node->status = (struct node_status){.node = core,
                                        .health = node->health,
                                        .hot = node->hot,
                                        .balancer = node->balancer,
                                        .routers = node->routers,
                                        .reports = node_backups_reports(node->backups),
                                        .started_ms = now_ms};
    node->pubsub = node_pubsub_new(core);
    node->arena = wire_arena_new(allocator, NODE_ARENA_SIZE_MAX);
    node->entries = base_alloc(allocator, SHARD_CODEC_ENTRIES_MAX * sizeof(struct consensus_entry));
    node_hand_on_map(node);
    if (node_fence_init(core, config->note) != TORC_OK) {
        *ret_text = "the note of a recovery does not decode";
        shard_node_free(node);
        return TORC_DAMAGED;
    }
    if (node_lifecycle_recover(node->lifecycle, recovery) != TORC_OK) {
        *ret_text = "the first record in a replica's log, or its state, does not decode, or the "
                    "state is older than the log";
        shard_node_free(node);
        return TORC_DAMAGED;
    }
    *ret_node = node;
    return TORC_OK;
}

enum torc_status shard_node_check_note(struct base_bytes bytes,
                                       const struct base_allocator *allocator)
{
    struct node_note note = {0};
    enum torc_status status = node_note_decode(bytes, allocator, &note);
    bool is_lost = note.lost_in != 0;
    node_note_fini(&note, allocator);
    return is_lost ? TORC_CLOSED : status;
}

/* Has the parts free their state of a replica that the core is about to free. */
static void forget_replica(struct shard_node *node, struct node_replica *replica)
{
    node_repair_forget(node->repair, replica);
    node_lifecycle_forget(node->lifecycle, replica);
    node_pace_forget(&node->core, replica);
    node_health_forget(node->health, replica);
    node_groups_forget(node->groups, replica);
}

void shard_node_free(struct shard_node *node)
{
    if (node == NULL)
        return;
    const struct base_allocator *allocator = node->core.allocator;
    for (size_t i = 0; i < node->core.replica_count; i++)
        forget_replica(node, node->core.replicas[i]);
    base_free(allocator, node->entries, SHARD_CODEC_ENTRIES_MAX * sizeof(struct consensus_entry));
    wire_arena_free(node->arena);
    wire_arena_free(node->forwarding.arena);
    node_pubsub_free(node->pubsub);
    node_status_fini(&node->status);
    node_routers_free(node->routers);
    node_balancer_free(node->balancer);
    node_quotas_fini(&node->quotas, &node->core);
    node_repair_free(node->repair);
    node_lifecycle_free(node->lifecycle);
    node_hot_free(node->hot);
    node_health_free(node->health);
    node_backups_free(node->backups);
    node_groups_free(node->groups);
    node_core_fini(&node->core);
    base_free(allocator, node, sizeof(*node));
}

/* ---- The map ---- */

void node_hand_on_map(struct shard_node *node)
{
    if (!node_take_map_event(&node->core))
        return;
    node_groups_map_changed(node->groups);
    node_health_map_changed(node->health);
    node_lifecycle_map_changed(node->lifecycle);
    node_repair_map_changed(node->repair);
    node_routers_map_changed(node->routers);
}

void shard_node_map_put(struct store_batch *batch, const struct cluster_map *map)
{
    node_map_put(batch, map);
}

/* ---- News from the driver ---- */

uint64_t shard_node_log_wait_ms(const struct shard_node *node, uint64_t now_ms)
{
    const struct node_log_wait *wait = &node->status.log_wait;
    return wait->ended_ms + (wait->batches > 0 ? now_ms - wait->since_ms : 0);
}

void shard_node_stored(struct shard_node *node, struct shard_log_batch *log, uint64_t batch,
                       uint64_t now_ms)
{
    struct node_core *core = &node->core;
    node_set_time(core, now_ms);
    node_log_stored(core, batch);
    node_pulse_stored(node->health, log);
    node_trim_stored(node->repair, log);
    if (--node->status.log_wait.batches == 0)
        node->status.log_wait.ended_ms += core->now_ms - node->status.log_wait.since_ms;
    for (size_t i = 0; i < log->part_count; i++) {
        struct node_replica *replica = node_find_replica(core, log->parts[i].group);
        if (replica == NULL || replica->replica != log->parts[i].replica) {
            node_removal_stored(node->lifecycle, &log->parts[i]);
            continue;
        }
        if (replica->state == NODE_REPLICA_BORN) {
            node_birth_stored(node->lifecycle, replica);
            continue;
        }
        node_tell_replica(core, replica,
                          (struct consensus_event){.type = CONSENSUS_PERSISTED,
                                                   .u.persisted_seq = log->parts[i].persist_seq});
    }
    node_give_batch(core, log);
}

void shard_node_level_stored(struct shard_node *node, uint32_t level, uint64_t now_ms)
{
    TORC_ASSERT(now_ms >= node->core.now_ms);
    node_set_time(&node->core, now_ms);
    node_level_stored(&node->core, level);
    node_hand_on_map(node);
}

void shard_node_take_access(struct shard_node *node, const struct access_record *record)
{
    node_take_access(&node->core, record);
}

void shard_node_access_stored(struct shard_node *node, uint64_t version)
{
    node_access_stored(&node->core, version);
}

void shard_node_reconfigure(struct shard_node *node, const struct shard_node_config *from)
{
    struct shard_node_config *to = &node->core.config;
    SHARD_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_COPY, BASE_SETTING_SKIP, BASE_SETTING_SKIP)
    memcpy(to->host_ports, from->host_ports, sizeof(to->host_ports));
    to->host_port_count = from->host_port_count;
    to->config_report = from->config_report;
    node->core.counters.rebuild_rate_max = to->rebuild_rate_max;
}

void shard_node_log_facts(struct shard_node *node, uint64_t bytes, uint64_t batches, uint64_t syncs)
{
    node->status.log_bytes = bytes;
    node->status.log_batches = batches;
    node->status.log_syncs = syncs;
    node_trim_log_size(node->repair, bytes);
}

void shard_node_show_pacing(struct shard_node *node, const struct monitor_pacing *pacing)
{
    node->status.pacing = *pacing;
}

void shard_node_scrub_facts(struct shard_node *node, struct shard_scrub_facts facts)
{
    node->status.scrub = facts;
}

BASE_COUNTER(shard_node_counters, rows_fetched, "rows_fetched", TOTAL, "rows",
             "Rows that were not in memory, and that a reader thread has read.");
BASE_COUNTER(
    shard_node_counters, rows_waited_for, "rows_waited_for", TOTAL, "rows",
    "Rows that were not in memory, and that the loop has read itself while all else waited.");

void shard_node_fetch_facts(struct shard_node *node, struct store_fetcher_stats stats)
{
    node->core.counters.rows_fetched = stats.fetched;
    node->core.counters.rows_waited_for = stats.waited_for;
    node_waits_note_reads(node->health, &stats);
}

void shard_node_disk_room(struct shard_node *node, uint64_t free_bytes, uint64_t needed_bytes)
{
    node_disk_room(node->health, free_bytes, needed_bytes);
}

void shard_node_disk_facts(struct shard_node *node, uint64_t size_bytes, uint64_t id,
                           uint64_t step_bytes)
{
    node_set_disk(node->health, size_bytes, id, step_bytes);
}

void shard_node_route_closed(struct shard_node *node, uint64_t route)
{
    node_route_closed(&node->core, route);
}

void shard_node_key_refused(struct shard_node *node, const uint8_t key[ACCESS_KEY_SIZE],
                            const char *peer)
{
    node_routers_key_refused(node->routers, key, peer);
}

void shard_node_loaded(struct shard_node *node, uint32_t group,
                       const struct consensus_entry *entries, uint32_t entry_count, uint64_t now_ms)
{
    node_set_time(&node->core, now_ms);
    struct node_replica *replica = node_find_replica(&node->core, group);
    if (replica == NULL || replica->consensus == NULL)
        return; /* The replica ended after it asked. */
    node_tell_replica(
        &node->core, replica,
        (struct consensus_event){.type = CONSENSUS_LOADED, .u.loaded = {entries, entry_count}});
}

BASE_COUNTER(shard_node_counters, level0_files, "level0_files", GAUGE, "files",
             "Files in RocksDB's level 0, which wait for a compaction.");

void shard_node_store_facts(struct shard_node *node, const struct store_intake_facts *facts,
                            uint64_t now_ms)
{
    node_set_time(&node->core, now_ms);
    node->core.counters.level0_files = facts->level0_files;
    node_take_store_facts(&node->core, facts);
}

void shard_node_processors(struct shard_node *node, struct move_processors processors)
{
    node_set_processors(&node->core, processors);
}

const char *shard_node_no_time(const struct shard_node *node)
{
    return shard_clocks_is_cut_off(&node->core.clocks, node->core.now_ms) ? ""
                                                                          : node->core.no_time.text;
}

void shard_node_clock_stood(struct shard_node *node, uint64_t missed_ms, uint64_t now_ms)
{
    shard_clocks_stood(&node->core.clocks, now_ms);
    node_set_time(&node->core, now_ms);
    node_pubsub_clock_stood(node->pubsub, missed_ms);
    for (size_t i = 0; i < node->core.replica_count; i++) {
        struct node_replica *replica = node->core.replicas[i];
        if (replica->consensus != NULL)
            node_tell_replica(&node->core, replica,
                              (struct consensus_event){.type = CONSENSUS_CLOCK_STOOD});
    }
}

void shard_node_stop(struct shard_node *node, uint64_t now_ms)
{
    node_set_time(&node->core, now_ms);
    node->status.is_stopping = true;
    for (size_t i = 0; i < node->core.replica_count; i++) {
        struct node_replica *replica = node->core.replicas[i];
        if (replica->state == NODE_REPLICA_RUNNING)
            node_hand_over_to(&node->core, replica, 0 /* any voter */, NODE_STOP_WHY);
    }
    node_stop_begin(node->health);
    node_pubsub_stop(node->pubsub);
}

/* ---- The turn ---- */

/* Runs the replicas that are due. Returns whether one has found that it is damaged. */
static bool turn_replicas(struct shard_node *node)
{
    struct node_core *core = &node->core;
    uint64_t damaged = core->counters.damaged;
    /* A replica of the placement group may bring the first map, and with it nodes to greet. */
    for (size_t i = 0, first = node->replica_first; i < core->replica_count && !core->greeting;
         i++) {
        size_t at = (first + i) % core->replica_count;
        struct node_replica *replica = core->replicas[at];
        if (node_replica_wake_at(core, replica) > core->now_ms)
            continue;
        bool was_full = shard_turn_is_full(&core->turn);
        struct consensus_info info;
        node_run_replica(core, replica, &info);
        node_hand_on_map(node);
        node_repair_replica_ran(node->repair, replica, &info);
        /* The replica that fills a turn comes last in the next one, so that no other one starves. */
        if (!was_full && shard_turn_is_full(&core->turn))
            node->replica_first = at + 1;
    }
    return core->counters.damaged != damaged;
}

/* Runs the parts that change the map or the stored rows. Returns when one is due again. */
static uint64_t turn_changes(struct shard_node *node)
{
    uint64_t at_ms = node_balancer_turn(node->balancer);
    node_publish_turn(node->lifecycle);
    node_closing_turn(node->lifecycle);
    node_removals_turn(node->lifecycle);
    at_ms = base_earlier(at_ms, node_quotas_turn(&node->quotas, &node->core));
    at_ms = base_earlier(at_ms, node_recounts_turn(&node->recounts, &node->core));
    return base_earlier(at_ms, node_lifecycle_wake_at(node->lifecycle));
}

/* Runs all parts. Returns when one is due again. */
static uint64_t turn_parts(struct shard_node *node)
{
    struct node_core *core = &node->core;
    if (node_serves(core))
        node_births_turn(node->lifecycle);
    if (core->map.version > 0) {
        node_addresses_turn(core);
        node_map_turn(core, node_members_change(node->repair));
        node_access_turn(core);
        node_leases_turn(core);
    }
    node_removed_answers_turn(node->groups);
    node_routers_turn(node->routers);
    if (core->origins.count > 0)
        node_forwarding_turn(node);
    node_status_turn(&node->status);
    node_pace_turn(&node->pace, core); /* Before the pulse, which tells the share. */
    uint64_t at_ms = node_backups_turn(node->backups);
    at_ms = base_earlier(at_ms, node_health_turn(node->health));
    at_ms = base_earlier(at_ms, node_repair_turn(node->repair));
    if (turn_replicas(node))
        at_ms = core->now_ms; /* The damaged replica must give up leading. */
    if (node_serves(core))
        at_ms = base_earlier(at_ms, turn_changes(node));
    at_ms = base_earlier(at_ms, node_pubsub_turn(node->pubsub));
    if (core->requesters.push_at_ms <= core->now_ms)
        node_requesters_push_map(core);
    node_flush_turn(core);
    at_ms = base_earlier(at_ms, node_trim_turn(node->repair));
    /* Later steps give these two more work, so their deadlines are known only now. */
    at_ms = base_earlier(at_ms, node_groups_wake_at(node->groups));
    return base_earlier(at_ms, node_core_wake_at(core));
}

void node_sweep_replicas(struct shard_node *node)
{
    for (size_t i = 0; i < node->core.replica_count; i++) {
        if (node->core.replicas[i]->state == NODE_REPLICA_ENDED)
            forget_replica(node, node->core.replicas[i]);
    }
    node_free_ended_replicas(&node->core);
}

static void finish_ready(struct shard_node *node, uint64_t wake_at_ms,
                         struct shard_node_ready *ret_ready)
{
    struct node_core *core = &node->core;
    *ret_ready = (struct shard_node_ready){.note = node_finish_note(core),
                                           .log = node_finish_batch(core),
                                           .loads = core->turn.loads,
                                           .load_count = core->turn.load_count,
                                           .trims = core->log.trims,
                                           .trim_count = core->log.trim_count,
                                           .level = node_level_ask(core),
                                           .number = node_given_number(node->lifecycle),
                                           .wake_at_ms = wake_at_ms,
                                           .work = core->turn.work,
                                           .work_last = core->turn.work_last};
    if (ret_ready->log != NULL)
        node_pulse_submitted(node->health, ret_ready->log);
    if (ret_ready->log != NULL && node->status.log_wait.batches++ == 0)
        node->status.log_wait.since_ms = core->now_ms;
    if (core->sends.size >= NODE_BULK_SIZE)
        node_waits_note_bulk(node->health);
    ret_ready->send_count = node_finish_sends(core);
    ret_ready->sends = core->sends.list;
    ret_ready->audit_count = node_finish_audits(core);
    ret_ready->audits = core->audits.done;
    ret_ready->taken_incarnation = core->taken_incarnation;
    node_end_turn(core);
}

void shard_node_encode_seen(const struct shard_node *node, struct base_builder *out)
{
    node_seen_encode(&node->core, out);
}

/* If the node has to end, makes the ready that says so, and returns true. */
static bool ends(struct node_core *core, struct shard_node_ready *ret_ready)
{
    if (core->fatal == NULL)
        return false;
    *ret_ready = (struct shard_node_ready){.note = node_finish_note(core),
                                           .fatal = core->fatal,
                                           .fatal_expected = core->fatal_expected,
                                           .fatal_found = core->fatal_found,
                                           .wake_at_ms = core->now_ms};
    return true;
}

void shard_node_work(struct shard_node *node, uint64_t now_ms, uint64_t wall_ms)
{
    struct node_core *core = &node->core;
    node_begin_turn(core, now_ms, wall_ms);
    node->given_up = core->fatal == NULL ? node_renewal_turn(node->lifecycle) : NULL;
    if (core->fatal != NULL || node->given_up != NULL)
        return;
    node_greeting_turn(core);
    node_excuse_long_turn(core);
    uint64_t at_ms = core->greeting ? BASE_NEVER : turn_parts(node);
    node->wake_at_ms = base_earlier(at_ms, node_greeting_wake_at(core));
}

void shard_node_was_busy(struct shard_node *node, uint64_t busy_ms, uint64_t now_ms)
{
    node_note_busy(&node->core, busy_ms, now_ms);
}

void shard_node_finish_turn(struct shard_node *node, struct shard_node_ready *ret_ready)
{
    struct node_core *core = &node->core;
    if (node->given_up != NULL) {
        *ret_ready =
            (struct shard_node_ready){.renewal = node->given_up, .wake_at_ms = core->now_ms};
        return;
    }
    if (ends(core, ret_ready)) /* A replica of the placement group may have brought a fatal map. */
        return;
    node_send_collected(core);
    uint64_t wake_at_ms = base_earlier(node->wake_at_ms, node_probe_paths(core));
    wake_at_ms = base_earlier(wake_at_ms, node_send_beacons(core));
    node_sweep_replicas(node);
    finish_ready(node, wake_at_ms, ret_ready);
}

void *shard_node_take_message(struct shard_node *node, size_t index)
{
    return node_take_message(&node->core, index);
}
