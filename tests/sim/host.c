/* A node's loop on simulated time: does with the core what shard/driver/host.c does. */
#include "tests/sim/host.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "lib/monitor/page.h"
#include "ring/cluster/addresses.h"
#include "shard/store/state/filter.h"
#include "tests/sim/checks.h"
#include "tests/sim/forwarded.h"
#include "tests/sim/faults.h"
#include "tests/sim/operator.h"
#include "tests/sim/protocol.h"
#include "tests/sim/recording.h"
#include "tests/sim/sim.h"
#include "tests/sim/witness.h"
#include "lib/wire/bundle.h"
#include "lib/wire/forward.h"

enum {
    HOST_POOL_SIZE = 64 << 20,
    HOST_FACTS_US = 1000000,
    HOST_RESTART_US = 1000,
    HOST_WALL_MS = 1000000000, /* A right clock shows this at simulated time 0. */
    HOST_PPM = 1000000,
    /* Checks whose cost grows with the log run only once in so many turns. */
    HOST_CHECK_TURNS = 50,
    HOST_OVERLOAD_CHECK_TURNS = 500,
    HOST_FREEZE_MS_MIN = 100,
};

void host_init(struct sim *sim, uint32_t index)
{
    const struct sim_options *options = &sim->options;
    struct sim_host *host = &sim->hosts[index];
    host->index = index;
    host->id = index + 1;
    host->turn_us = UINT64_MAX;
    host->usual_rate = 1000;
    host->disk_fault = SIM_FAULT_COUNT;
    if (sim_has(sim, SIM_FAULT_clocks)) {
        sim_happened(sim, SIM_FAULT_clocks);
        host->usual_rate = (uint32_t)sim_draw(sim, options->rate_min, options->rate_max);
        host->wall_error_ms = fault_wall_error_ms(sim, host);
    }
    host->clock_rate = host->usual_rate;
    base_pool_init(&host->pool, sim->allocator, HOST_POOL_SIZE);
    disk_format(sim, host);
}

void host_defer(struct sim *sim, struct sim_host *host, const struct sim_event *event)
{
    host->deferred = base_array_reserve(sim->allocator, host->deferred, &host->deferred_capacity,
                                        host->deferred_count + 1, sizeof(*host->deferred));
    host->deferred[host->deferred_count++] = *event;
}

/* Takes the pause out of the monotonic clock. The wall clock goes on, as if the hypervisor had set it.
 *
 * A lease is safe only if the node can see the gap (docs/use/promises.md). So with leases the gap is longer than what
 * the node takes for drift, and the wall clock has not been set back meanwhile. */
static void end_freeze(struct sim *sim, struct sim_host *host)
{
    uint64_t missed_ms = host_now_ms(sim, host) - host->frozen_ms;
    bool is_visible =
        missed_ms >= HOST_FREEZE_MS_MIN && host->wall_error_ms >= host->watched_error_ms;
    if (sim->options.lease_ms != 0 && !is_visible)
        return;
    host_clock_set(sim, host, host->clock_rate);
    host->clock_ms -= missed_ms;
    host->has_missed_time = true;
    sim->coverage->machines_frozen++;
    sim_trace(sim, "clock stood", host->index, host->life, missed_ms, 0);
}

/* The deferred events happen now, in their order. */
void host_resume(struct sim *sim, struct sim_host *host)
{
    if (host->frozen_ms != 0 && host->node != NULL)
        end_freeze(sim, host);
    host->frozen_ms = 0;
    host->paused = false;
    for (size_t i = 0; i < host->deferred_count; i++) {
        struct sim_event event = host->deferred[i];
        if (event.type == SIM_TURN && event.at_us == host->turn_us)
            host->turn_us = sim->now_us;
        event.at_us = sim->now_us;
        sim_push(sim, event);
    }
    host->deferred_count = 0;
}

static void close_state(struct sim_host *host)
{
    store_kv_close(host->gather);
    store_kv_close(host->cache);
    store_kv_close(host->filter);
    store_kv_close(host->fetcher);
    host->gather = host->cache = host->filter = host->fetcher = NULL;
    host->reads_end_us = 0;
}

static void close_process(struct sim *sim, struct sim_host *host, bool power)
{
    counters_host(sim, host);
    for (uint32_t g = 0; g <= sim->group_last; g++)
        figures_note_serving(sim, host, g, false);
    shard_node_check(host->node);
    disk_crash(sim, host, power);
    shard_node_free(host->node);
    host->node = NULL;
    close_state(host);
    host->turn_us = UINT64_MAX;
    host->woke_us = 0;
    host->has_missed_time = false;
    host->clock_watch.count = 0;
    memset(&host->stop, 0, sizeof(host->stop));
    host_resume(sim, host);
}

void host_fini(struct sim *sim, struct sim_host *host)
{
    if (host->node != NULL)
        close_process(sim, host, false);
    store_kv_close(host->kv);
    store_sim_device_free(host->device);
    disk_files_free(&host->files);
    disk_copy_free(&host->old_disk);
    disk_copy_free(&host->own_disk);
    base_array_free(sim->allocator, host->records, &host->records_capacity, sizeof(*host->records));
    base_array_free(sim->allocator, host->deferred, &host->deferred_capacity,
                    sizeof(*host->deferred));
    base_free(sim->allocator, host->buffer, sim->options.batch_size_max);
    base_pool_fini(&host->pool);
}

/* ---- Clocks: monotonic ones differ and may drift, wall clocks may be wrong as well ---- */

static uint64_t run_ms(const struct sim *sim, const struct sim_host *host)
{
    return host->clock_ms + (sim->now_us - host->clock_at_us) * host->clock_rate / 1000000;
}

uint64_t host_now_ms(const struct sim *sim, const struct sim_host *host)
{
    return 1000000u * host->id + run_ms(sim, host);
}

/* Wall clocks are corrected by something like NTP, so drift does not change them. wall_error_ms
 * says how wrong they are. */
uint64_t host_wall_ms(const struct sim *sim, const struct sim_host *host)
{
    uint64_t since_ms = sim->now_us / 1000 * host->usual_rate / 1000;
    return (uint64_t)((int64_t)(HOST_WALL_MS + since_ms) + host->wall_error_ms);
}

uint64_t host_true_ms(const struct sim *sim)
{
    return (uint64_t)((int64_t)host_wall_ms(sim, &sim->hosts[0]) - sim->hosts[0].wall_error_ms);
}

void host_clock_set(struct sim *sim, struct sim_host *host, uint32_t rate)
{
    host->clock_ms = run_ms(sim, host);
    host->clock_at_us = sim->now_us;
    host->clock_rate = rate;
}

void host_clock_step(struct sim_host *host)
{
    struct sim_clock_steps *steps = &host->clock_steps;
    if (steps->count == 0)
        return;
    steps->count--;
    host->clock_ms += steps->ms;
    host->wall_error_ms += steps->moves_wall ? steps->ms : 0;
}

/* Ends the faults whose time is over. */
static void end_expired_faults(struct sim *sim, struct sim_host *host)
{
    if (host->clock_rate != host->usual_rate && sim->now_us >= host->drift_until_us)
        host_clock_set(sim, host, host->usual_rate);
    if (sim->now_us >= host->low_memory_until_us)
        host->pool.bytes_max = HOST_POOL_SIZE;
}

void host_heal(struct sim *sim, struct sim_host *host)
{
    faults_note_disk(sim, host);
    host_resume(sim, host);
    host->drift_until_us = host->slow_until_us = host->slow_disk_until_us = 0;
    host->log_full_until_us = host->low_memory_until_us = host->state_full_until_us = 0;
    host->clock_steps.count = 0;
    host->stop.signal_ms = 0; /* The exit would be a fault. */
    host->trap = (struct sim_trap){0};
    host->disk_fault = SIM_FAULT_COUNT;
    host->ignores_syncs = false;
    store_sim_device_cancel_faults(host->device);
    store_sim_device_ignore_syncs(host->device, false);
    end_expired_faults(sim, host);
}

/* ---- Life ---- */

void host_crash(struct sim *sim, struct sim_host *host, bool power)
{
    TORC_ASSERT(host->node != NULL);
    sim->coverage->deaths++;
    repairs_note_death(sim, host);
    sim_trace(sim, power ? "power loss" : "crash", host->index, host->life, 0, 0);
    close_process(sim, host, power);
    network_drop_queues(sim, host->index);
    faults_note_disk(sim, host);
    host->trap = (struct sim_trap){0};
    host->disk_fault = SIM_FAULT_COUNT;
    host->pool.bytes_max = HOST_POOL_SIZE;
    uint64_t unflushed = store_sim_kv_unflushed_batches(host->kv);
    uint64_t keep = sim_draw(sim, 0, unflushed);
    sim->coverage->state_batches_lost += unflushed - keep;
    store_sim_kv_crash(host->kv, keep);
    sim_note(sim, keep);
}

static struct shard_node_config node_config(const struct sim *sim, const struct sim_host *host,
                                            uint64_t batch)
{
    struct shard_node_config config = sim->options.node;
    if (!repairs_are_wanted(sim) && !sim->options.narrowing.partial)
        config.replace_after_ms = 0;
    if (sim->options.small_log_size != 0)
        config.log_size_max = sim->options.small_log_size;
    settings_give(sim, &config);
    config.cluster = sim->cluster;
    memcpy(config.storage.bytes, host->superblock.storage_id, WIRE_ID_SIZE);
    config.id = host->id;
    zones_label(sim, host->index, config.host, config.zone);
    config.incarnation = host->superblock.incarnation;
    config.recovered_batch = batch;
    config.lease_max_ms = host->superblock.lease_max_ms;
    config.note = base_bytes_of(host->note.bytes, host->note.size);
    config.lineage = base_builder_bytes(&host->files.lineage);
    config.seen = base_builder_bytes(&host->files.seen);
    config.level = host->superblock.feature_level;
    config.seed = sim->options.seed ^ (uint64_t)host->id << 32 ^ config.incarnation;
    return config;
}

/* Returns true if the core has reached an unreadable row since `before`. */
static bool has_met_damage(const struct sim_host *host, const struct store_sim_kv_counters *before)
{
    return store_sim_kv_counters(host->kv).corrupt > before->corrupt;
}

/* Ends a start for good, because the state is damaged. */
static void refuse_state(struct sim *sim, struct sim_host *host)
{
    host->lost = true;
    sim_trace(sim, "refuses", host->index, host->life, 0, 0);
    disk_crash(sim, host, false);
    close_state(host);
}

/* Ends a node for good that has reached an unreadable row, as shard/driver/refusal.h does. The real
 * process ends inside the read, so no message may leave that the core has made since. */
static void retire(struct sim *sim, struct sim_host *host)
{
    sim_happened(sim, SIM_FAULT_state_rot);
    if (host->node == NULL) {
        sim->coverage->damaged_states++;
        refuse_state(sim, host);
        return;
    }
    host->lost = true;
    sim_trace(sim, "refuses", host->index, host->life, 0, 0);
    sim->coverage->ended_by_damaged_rows++;
    host_crash(sim, host, false);
}

/* Counts the faults of the state and the pool that the core has met. */
static void count_store_faults(struct sim *sim, struct sim_host *host,
                               const struct store_sim_kv_counters *before)
{
    struct store_sim_kv_counters after = store_sim_kv_counters(host->kv);
    if (after.full > before->full)
        sim_happened(sim, SIM_FAULT_full);
    if (host->pool.refused > host->pool_refused && host->pool.bytes_max < HOST_POOL_SIZE)
        sim_happened(sim, SIM_FAULT_memory);
    host->pool_refused = host->pool.refused;
}

/* Some runs hand each batch to the store at once, others gather more than the run writes. */
static size_t gather_size(const struct sim *sim)
{
    static const size_t sizes[] = {0, 1 << 10, 16 << 10, 256 << 10};
    if (sim->options.narrowing.overload)
        return VOLUME_FILE_SIZE / 16;
    return sizes[sim->options.seed % (sizeof(sizes) / sizeof(sizes[0]))];
}

/* Some runs cache a few rows, others all. */
static size_t cache_size(const struct sim *sim)
{
    return STORE_CACHE_SIZE_MIN << (sim->options.seed / 4 % 3 * 5);
}

/* In half of the runs rows may be missing, at another rate on each node. */
static uint32_t miss_ppm(const struct sim *sim, const struct sim_host *host)
{
    static const uint32_t rates[] = {0, HOST_PPM / 50, HOST_PPM / 4, HOST_PPM};
    uint64_t seed = sim->options.seed / 12;
    if (sim->options.narrowing.overload)
        return 0; /* Slow reads of files would be a second limit. */
    if (sim->options.narrowing.partial)
        return sim->options.partial.kind == PARTIAL_SLOW_READS ? HOST_PPM / 2 : 0;
    return seed % 2 == 0 ? 0 : rates[(seed / 2 + host->id) % (sizeof(rates) / sizeof(rates[0]))];
}

/* Some runs have room for only a few fetched rows. */
static size_t fetch_size(const struct sim *sim)
{
    return sim->options.seed % 7 == 0 ? 2048 : STORE_FETCH_SIZE_MAX;
}

/* The replicas of a group have different filters of new keys: one that covers nothing, one that is full after
 * a hundred keys, one that lacks room for some groups, and one that never fills. Their states must agree. */
static struct store_kv *filter_new(struct sim *sim, const struct sim_host *host)
{
    static const struct store_filter_config configs[] = {
        {.bloom_size = 64, .prefixes_max = 0},
        {.bloom_size = 64, .prefixes_max = 1000},
        {.bloom_size = 1024, .prefixes_max = 8},
        {.bloom_size = 65536, .prefixes_max = 1000}};
    struct store_filter_config config =
        configs[(sim->options.seed / 5 + host->id) % (sizeof(configs) / sizeof(configs[0]))];
    if (sim->options.partial.kind == PARTIAL_SLOW_READS)
        config = configs[0]; /* Reads of absent keys must reach the files. */
    config.seed = sim->options.seed + host->id;
    return check_absent_new(sim, host, store_filter_new(sim->allocator, host->fetcher, &config));
}

static bool keeps_row(void *context, struct base_bytes state_key)
{
    return shard_node_keeps_row(context, state_key);
}

/* A start remembers what the file has of the peers in its stored map. */
static void recall_seen(struct sim_host *host)
{
    const struct cluster_map *map = shard_node_map(host->node);
    bool is_same_cluster = map->birth.hash != 0 && map->birth.hash == host->files.birth;
    for (uint32_t i = 0; i < SIM_NODES_MAX; i++) {
        bool recalls = is_same_cluster && cluster_map_find_node(map, i + 1) != NULL;
        host->seen[i] = recalls ? host->files.told[i] : (struct sim_seen){0};
        host->told_starts[i] = 0;
    }
}

void host_start(struct sim *sim, struct sim_host *host)
{
    TORC_ASSERT(host->node == NULL);
    if (sim->old_logs.release == SIM_OLD_RELEASE_STOPS)
        return;
    host->life++;
    uint64_t batch;
    end_expired_faults(sim, host);
    if (!disk_open(sim, host, &batch) || fault_runs_copy_alone(sim, host, batch))
        return;
    struct shard_node_config config = node_config(sim, host, batch);
    host->started_ms = host_now_ms(sim, host);
    host->replace_after_ms = config.replace_after_ms;
    host->is_disk_low = false;
    struct store_sim_kv_counters before = store_sim_kv_counters(host->kv);
    const char *text = "";
    host->fetcher = store_fetcher_new(sim->allocator, host->kv, fetch_size(sim), sim->options.seed);
    host->filter = filter_new(sim, host);
    host->cache = store_cache_new(sim->allocator, host->filter, cache_size(sim), sim->options.seed);
    host->gather = store_gather_new(sim->allocator, host->cache, gather_size(sim));
    store_gather_watch(host->gather, check_absent_dropped, host->filter);
    enum torc_status status = shard_node_new(&config, host->recovery, host->gather, &host->pool,
                                             check_work_allocator(sim), host_now_ms(sim, host),
                                             host_wall_ms(sim, host), &text, &host->node);
    bool lacks_rows = status == TORC_DAMAGED && check_may_refuse_state(sim, host);
    shard_recovery_free(host->recovery);
    host->recovery = NULL;
    memset(host->applied, 0, sizeof(host->applied));
    count_store_faults(sim, host, &before);
    if (has_met_damage(host, &before)) {
        retire(sim, host);
        return;
    }
    if (lacks_rows) {
        sim->coverage->lost_drops_noticed++;
        refuse_state(sim, host);
        return;
    }
    if (status != TORC_OK)
        sim_fail(sim, "recovery", "node %u does not start: %s", host->id, text);
    store_cache_keep_written(host->cache, keeps_row, host->node);
    access_load(sim, host);
    host->settings_version = sim->settings.version;
    if (sim->options.seed % 11 == 0) /* On a busy machine, writes linger and moves rest. */
        shard_node_processors(host->node,
                              (struct move_processors){.count = 2, .busy_percent = 100});
    recall_seen(host);
    if (host->identity != SIM_LEFT_OUT)
        host->map_version = 0;
    sim_trace(sim, "start", host->index, host->life, batch, config.incarnation);
    sim_note(sim, batch);
    host_turn_at(sim, host, sim->now_us);
    sim_push(sim, (struct sim_event){.at_us = sim->now_us + HOST_FACTS_US,
                                     .type = SIM_FACTS,
                                     .place = host->index,
                                     .life = host->life});
}

/* Only assertions and sanitizers judge the text. */
static void write_metrics(struct sim *sim, struct sim_host *host)
{
    struct base_builder text = base_builder_empty(sim->allocator);
    struct monitor_page page;
    monitor_page_init(&page, sim->allocator);
    shard_node_metrics(host->node, &page);
    monitor_page_finish(&page, &text);
    base_builder_fini(&text);
}

void host_look(struct sim *sim, struct sim_host *host)
{
    disk_ask_facts(sim, host);
    struct shard_node_config config = node_config(sim, host, 0 /* batch */);
    shard_node_reconfigure(host->node, &config);
    host->replace_after_ms = config.replace_after_ms;
    sim->coverage->settings_applied += host->settings_version != sim->settings.version;
    host->settings_version = sim->settings.version;
    access_look(sim, host);
    (void)shard_node_why_not_ready(host->node); /* The node remembers once that it has caught up. */
    if (sim_driver_chance(sim, 50))
        write_metrics(sim, host);
}

/* ---- Connections ---- */

bool host_knows_peer(const struct sim_host *host, uint32_t peer)
{
    const struct cluster_map_node *node = cluster_map_find_node(shard_node_map(host->node), peer);
    return node != NULL && peer != host->id &&
           !cluster_address_is_placeholder(shard_node_address_of(host->node, node));
}

/* Ends leases if the monotonic clock has missed time by a wall clock. */
static void watch_clocks(struct sim *sim, struct sim_host *host, uint32_t node, uint64_t wall_ms)
{
    uint64_t now_ms = host_now_ms(sim, host);
    uint64_t missed_ms = shard_clock_watch(&host->clock_watch, node, wall_ms, now_ms);
    if (missed_ms == 0)
        return;
    sim->coverage->clock_stops_noticed++;
    shard_node_clock_stood(host->node, missed_ms, now_ms);
}

/* ---- Turns ---- */

void host_turn_at(struct sim *sim, struct sim_host *host, uint64_t at_us)
{
    if (host->turn_us <= at_us)
        return;
    host->turn_us = at_us;
    sim_push(sim, (struct sim_event){
                      .at_us = at_us, .type = SIM_TURN, .place = host->index, .life = host->life});
}

void host_turn_soon(struct sim *sim, struct sim_host *host)
{
    uint64_t slow_us = 0;
    if (host->woke_us == 0)
        host->woke_us = sim->now_us;
    if (sim->now_us < host->slow_until_us) {
        sim_happened(sim, SIM_FAULT_slow_nodes);
        slow_us = host->slow_us;
    }
    host_turn_at(sim, host, sim->now_us + slow_us + sim_draw(sim, 0, sim->options.turn_us_max));
}

/* Ends the reads of the state's files that are due. Some take longer than later ones. */
static void end_reads(struct sim *sim, struct sim_host *host)
{
    if (host->reads_end_us == 0 || host->reads_end_us > sim->now_us)
        return;
    host->reads_end_us = 0;
    store_sim_kv_reads_end(host->kv, sim->healed ? HOST_PPM : HOST_PPM / 4 * 3);
}

/* Plans a turn for the time at which reads of the state's files end. */
static void plan_reads(struct sim *sim, struct sim_host *host)
{
    if (host->reads_end_us == 0 && store_sim_kv_is_reading(host->kv)) {
        bool is_slow = !sim->healed && sim_chance(sim, 20);
        host->reads_end_us = sim->now_us + sim_draw(sim, 50, is_slow ? 100000 : 1000) +
                             partial_fault_read_us(sim, host);
    }
    if (host->reads_end_us != 0)
        host_turn_at(sim, host, host->reads_end_us);
}

static void check_sent(struct sim *sim, const struct sim_host *host, const struct sim_head *head,
                       const struct wire_envelope *envelope)
{
    if (host->identity == SIM_LEFT_OUT) {
        check_left_out_sent(sim, host, envelope);
        return;
    }
    check_vote(sim, host, envelope);
    check_level_sent(sim, host, envelope);
    witness_sent(sim, host, envelope);
    if (wire_type_has_replies(envelope->type))
        check_reply_sent(sim, host, head, envelope);
    if (envelope->type == WIRE_TYPE_BACKUP_REPLY && !recording_has_route(head->to_route))
        check_hold_answered(sim, host, envelope);
}

static void send_busy_beacon(struct sim *sim, struct sim_host *host, uint32_t to, uint32_t busy_ms)
{
    const struct cluster_map *map = shard_node_map(host->node);
    Torc__Wire__Beacon beacon = TORC__WIRE__BEACON__INIT;
    uint8_t body[16], message[WIRE_ENVELOPE_SIZE + sizeof(body)];
    beacon.delay_ms = busy_ms;
    const struct wire_envelope envelope = {
        .type = WIRE_TYPE_BEACON,
        .cluster = map->cluster,
        .storage = cluster_map_find_node(map, host->id)->storage,
        .node = host->id,
        .incarnation = host->superblock.incarnation,
        .wall_ms = host_wall_ms(sim, host),
        .body = base_bytes_of(body, torc__wire__beacon__pack(&beacon, body))};
    wire_envelope_write(&envelope, message);
    network_send(sim,
                 (struct sim_head){.from = host->index,
                                   .to = to - 1,
                                   .route = sim_route(host->index, host->life)},
                 base_bytes_of(message, wire_envelope_size(&envelope)));
}

void host_take_long_turn(struct sim *sim, struct sim_host *host, uint32_t turn_ms)
{
    uint32_t interval_ms = sim->options.node.timing.election_timeout_ms / 4, busy_ms = 0;
    host->paused = true;
    while (busy_ms < turn_ms) {
        sim_run_until(sim, sim->now_us + interval_ms * UINT64_C(1000));
        busy_ms += interval_ms;
        for (uint32_t to = 1; to <= sim->options.nodes; to++) {
            if (shard_node_shares_group(host->node, to))
                send_busy_beacon(sim, host, to, busy_ms);
        }
    }
    shard_node_was_busy(host->node, busy_ms, host_now_ms(sim, host));
    host_resume(sim, host);
}

/* Sends the messages of a turn. Returns false if the node died meanwhile. */
static bool send_all(struct sim *sim, struct sim_host *host, const struct shard_node_ready *ready)
{
    for (size_t i = 0; i < ready->send_count; i++) {
        const struct shard_send *send = &ready->sends[i];
        struct sim_head head = {.from = host->index, .route = sim_route(host->index, host->life)};
        if (send->node != 0) {
            head.to = send->node - 1;
        } else {
            head.to = (uint32_t)(send->route >> 32) - 1;
            head.to_route = send->route;
            head.on_dealer = true;
        }
        struct wire_envelope envelope;
        if (wire_envelope_read(send->message, &envelope) != TORC_OK)
            sim_fail(sim, "codec", "node %u made a message that does not decode", host->id);
        struct sim_head whole_path = head;
        envelope = forwarded_original(sim, &envelope, &whole_path);
        check_sent(sim, host, &whole_path, &envelope);
        if (send->node == 0 && network_route_has_ended(sim, &head))
            shard_node_route_closed(host->node, send->route);
        else if (send->node == 0 || host_knows_peer(host, send->node))
            network_send(sim, head, send->message);
        if (send->node != 0)
            base_free(check_work_allocator(sim), shard_node_take_message(host->node, i),
                      send->message.size);
        if (faults_trip(sim, host, SIM_POINT_SENDING))
            return false;
    }
    return true;
}

static void tell_backlog(struct sim *sim, struct sim_host *host)
{
    bool has_volume = host->volume.config.disk_rate != 0;
    volume_advance(&host->volume, sim->now_us);
    if ((!has_volume && !sim_has(sim, SIM_FAULT_backlog)) ||
        sim->now_us < host->backlog_told_us + STORE_INTAKE_INTERVAL_MS * UINT64_C(1000))
        return;
    host->backlog_told_us = sim->now_us;
    struct store_intake_facts facts =
        has_volume ? volume_facts(&host->volume) : fault_backlog(sim, host);
    shard_node_store_facts(host->node, &facts, host_now_ms(sim, host));
}

/* Sets the faults that the state's store has in this turn. */
static void set_faults(struct sim *sim, struct sim_host *host)
{
    /* Other runs keep the faults of stores through their quiet times. These measure rates then. */
    bool is_spared = sim->options.narrowing.overload && sim->now_us < sim->quiet_until_us;
    bool faulty = sim->born && !sim->healed && !is_spared;
    struct store_sim_kv_faults faults = {.miss_ppm = miss_ppm(sim, host)};
    host->state_busy = faulty && sim_has(sim, SIM_FAULT_busy) &&
                       sim_chance(sim, host->state_busy ? 700 : sim->options.busy);
    if (host->state_busy)
        sim_happened(sim, SIM_FAULT_busy);
    faults.write_busy_ppm = host->state_busy || volume_is_crowded(&host->volume) ? HOST_PPM : 0;
    faults.write_full = faulty && sim->now_us < host->state_full_until_us;
    faults.flush_waits = faulty && sim_has(sim, SIM_FAULT_flush);
    store_sim_kv_faults_set(host->kv, faults);
    if (!faults.flush_waits || sim_chance(sim, 20))
        store_sim_kv_flush_end(host->kv);
    else if (store_sim_kv_unflushed_batches(host->kv) > 0)
        sim_happened(sim, SIM_FAULT_flush);
}

static void note_info(struct sim *sim, struct sim_host *host)
{
    for (uint32_t g = 0; g <= sim->group_last; g++) {
        struct consensus_info info;
        bool runs = shard_node_replica_info(host->node, g, &info);
        figures_note_serving(sim, host, g, runs && info.serving);
        if (!runs)
            continue;
        if (info.serving && sim->leaders[g] != host->id) {
            sim->coverage->leader_changes += sim->leaders[g] != 0;
            sim->leader_changed |= sim->leaders[g] != 0;
            check_moves_leader(sim, g);
            sim->leaders[g] = host->id;
            sim_trace(sim, "leads", host->index, g, info.generation.round, info.applied);
        }
        check_lease(sim, host, g, &info);
        if (!ledger_follows(sim, g))
            continue;
        if (sim_protocol_of(sim, g)->turned != NULL)
            sim_protocol_of(sim, g)->turned(sim, host, g, &info);
        /* Below log_size_max, logs keep every entry that a first member lacks, unless they need the room
         * (check_trimmed) or the entry is corrupt. Only a replica that had the entry and lost it may ask for another one. */
        bool damaged = (host->damaged_groups >> g & 1) != 0;
        if (info.behind_compaction && !damaged && sim->options.small_log_size == 0 &&
            sim->groups[g].order == 0 && info.decided >= sim->ledger->groups[g].dropped_for_room &&
            info.decided >= sim->ledger->groups[g].unreadable)
            sim_fail(sim, "trimming", "group %u: node %u needs entries that no log holds", g,
                     host->id);
    }
}

/* The former owner of a vnode must never find that the copy differs from its own rows. */
static void check_copies(struct sim *sim, const struct sim_host *host)
{
    struct shard_kept_copy copy;
    if (shard_node_kept_copy(host->node, 0, &copy))
        sim_fail(sim, "copies", "vnode %u arrived in group %u with other rows than left group %u",
                 copy.vnode, copy.to, copy.from);
}

/* A turn takes no simulated time. The wait since the first event stands for the time of its work. */
static void tell_busy(struct sim *sim, struct sim_host *host, uint64_t now_ms)
{
    enum { LONG_MS = 20 };
    uint64_t busy_ms = host->woke_us == 0 ? 0 : (sim->now_us - host->woke_us) / 1000;
    host->woke_us = 0;
    sim->coverage->long_node_turns += busy_ms >= LONG_MS;
    if (busy_ms > 0)
        shard_node_was_busy(host->node, busy_ms, now_ms);
}

/* The driver reads the note before it starts a node. It must see from the note alone that the node was left out. */
static void check_note(struct sim *sim, const struct sim_host *host)
{
    struct base_bytes note = base_bytes_of(host->note.bytes, host->note.size);
    if (strcmp(host->fatal, SHARD_LOST_TEXT) == 0 &&
        shard_node_check_note(note, sim->allocator) != TORC_CLOSED)
        sim_fail(sim, "recover", "node %u retires, and its note does not say so", host->id);
}

/* Returns false if the node has ended during the turn. */
static bool take_turn(struct sim *sim, struct sim_host *host, uint64_t now_ms,
                      struct shard_node_ready *ret_ready)
{
    struct store_sim_kv_counters before = store_sim_kv_counters(host->kv);
    stops_watch(sim, host);
    watch_clocks(sim, host, SHARD_CLOCK_WATCH_OWN, host_wall_ms(sim, host));
    host->watched_error_ms = host->wall_error_ms;
    host->has_missed_time = false;
    check_work_begin(host);
    shard_node_work(host->node, now_ms, host_wall_ms(sim, host));
    tell_busy(sim, host, now_ms);
    shard_node_finish_turn(host->node, ret_ready);
    check_work(sim, host, ret_ready);
    const struct store_sim_kv_counters after = store_sim_kv_counters(host->kv);
    if (host->volume.config.disk_rate != 0)
        volume_write(&host->volume, after.written - before.written, after.dropped - before.dropped,
                     sim->now_us);
    count_store_faults(sim, host, &before);
    if (has_met_damage(host, &before)) {
        disk_drop(sim, ret_ready->log);
        retire(sim, host);
        return false;
    }
    if (ret_ready->note.size > 0 && !recover_store_note(sim, host, ret_ready->note)) {
        disk_drop(sim, ret_ready->log);
        return false;
    }
    check_copies(sim, host);
    moves_note_group(sim, host);
    return true;
}

/* Some planted bugs make one replica differ from the others. Turns these off on all other nodes. */
static void place_mutant(const struct sim_host *host)
{
#ifdef TORC_MUTANTS
    static const uint32_t only_node[TORC_MUTANT_COUNT] = {
        [TORC_MUTANT_LOCAL_CLOCK] = 2,
        [TORC_MUTANT_EXPIRED_SEEN_HERE] = 2,
        [TORC_MUTANT_INDEX_ROW_MISSING] = 3,
    };
    static enum torc_mutant planted; /* A process has one bug at most. */
    if (torc_mutant != TORC_MUTANT_NONE)
        planted = torc_mutant;
    if (only_node[planted] != 0)
        torc_mutant = host->id == only_node[planted] ? planted : TORC_MUTANT_NONE;
#else
    (void)host;
#endif
}

/* Starts the node again if it asks for a higher incarnation. */
static bool skips_incarnations(struct sim *sim, struct sim_host *host, uint32_t taken)
{
    if (taken == 0)
        return false;
    check_incarnation_taken(sim, host);
    host->taken_incarnation = taken;
    host_crash(sim, host, false);
    disk_start_later(sim, host, HOST_RESTART_US);
    return true;
}

void host_turn(struct sim *sim, struct sim_host *host)
{
    place_mutant(host);
    host->turn_us = UINT64_MAX;
    end_expired_faults(sim, host);
    host_clock_step(host);
    tell_backlog(sim, host);
    set_faults(sim, host);
    end_reads(sim, host);
    if (sim->options.narrowing.partial)
        shard_node_fetch_facts(host->node, store_fetcher_stats(host->fetcher));
    struct shard_node_ready ready;
    uint64_t now_ms = host_now_ms(sim, host);
    if (!take_turn(sim, host, now_ms, &ready))
        return;
    if (ready.fatal != NULL) {
        sim_trace(sim, "fatal", host->index, host->life, 0, 0);
        host->fatal = ready.fatal;
        check_refused(sim, host);
        check_note(sim, host);
        host_crash(sim, host, false);
        return;
    }
    bool has_stepped = repairs_note_steps(sim, host);
    check_idle(sim, host, &ready, now_ms);
    disk_submit(sim, host, &ready);
    if (faults_trip(sim, host, SIM_POINT_APPLIED))
        return;
    check_state(sim, host);
    if (!send_all(sim, host, &ready) || skips_incarnations(sim, host, ready.taken_incarnation))
        return;
    uint64_t wait_ms = ready.wake_at_ms > now_ms ? ready.wake_at_ms - now_ms : 0;
    if (wait_ms > 1000000)
        wait_ms = 1000000;
    uint64_t wait_us = wait_ms * 1000000 / host->clock_rate + (wait_ms > 0 ? 1 : 0);
    /* A turn takes some time, even if the next is wanted at once. */
    host_turn_at(sim, host, sim->now_us + (wait_us > 0 ? wait_us : 100));
    plan_reads(sim, host);
    if (host->identity == SIM_LEFT_OUT) {
        check_left_out_turned(sim, host);
        return;
    }
    note_info(sim, host);
    check_node_map(sim, host);
    access_check(sim, host);
    faults_meet_stages(sim, host);
    bool has_large_windows = sim->options.narrowing.overload || sim->options.narrowing.partial;
    if (host->turns++ % (has_large_windows ? HOST_OVERLOAD_CHECK_TURNS : HOST_CHECK_TURNS) == 0)
        shard_node_check(host->node);
    if (has_stepped)
        repairs_crash_at_step(sim, host);
    stops_exit_when_due(sim, host);
}

static void note_seen(struct sim_host *host, uint32_t from, const struct wire_envelope *envelope)
{
    struct sim_seen *seen = &host->seen[from];
    if (envelope->durable_batch > seen->batch)
        seen->batch = envelope->durable_batch;
    if (envelope->durable_batch > seen->written_batch &&
        envelope->incarnation == host->told_starts[from])
        seen->written_batch = envelope->durable_batch;
    bool tells_start = envelope->type == WIRE_TYPE_HELLO || envelope->type == WIRE_TYPE_WELCOME;
    if (tells_start && envelope->incarnation > host->told_starts[from])
        host->told_starts[from] = envelope->incarnation;
}

/* A node refuses to relay published messages until its cluster is upgraded. */
static bool is_no_relay_yet(struct sim *sim, const struct sim_host *host,
                            const struct wire_envelope *envelope)
{
    struct wire_forwarded forwarded;
    if (envelope->type == WIRE_TYPE_FORWARD &&
        wire_forward_read(sim->arena, envelope, &forwarded) == TORC_OK)
        envelope = &forwarded.inner;
    return envelope->type == WIRE_TYPE_RELAY && shard_node_awaits_upgrade(host->node);
}

bool host_receive(struct sim *sim, struct sim_host *host, const struct sim_head *head,
                  const struct wire_envelope *envelope)
{
    if (faults_stall(sim, host, envelope->type) ||
        (head->on_dealer && !host_knows_peer(host, envelope->node)))
        return false;
    struct store_sim_kv_counters before = store_sim_kv_counters(host->kv);
    enum torc_status status =
        shard_node_receive(host->node, NULL, head->on_dealer ? 0 : head->route, head->on_dealer,
                           envelope, host_now_ms(sim, host));
    sim_trace(sim, "receive", host->index, head->from, envelope->type, (uint64_t)status);
    if (has_met_damage(host, &before)) {
        retire(sim, host);
        return false;
    }
    if (status == TORC_OK && envelope->node != 0)
        watch_clocks(sim, host, envelope->node, envelope->wall_ms);
    if (status == TORC_OK && envelope->type == WIRE_TYPE_CONSENSUS)
        host->stop.heard_ms[head->from] = host_now_ms(sim, host);
    if (status == TORC_STALE || status == TORC_FOREIGN ||
        (status == TORC_DENIED && is_no_relay_yet(sim, host, envelope)))
        sim->coverage->messages_refused++;
    else if (status != TORC_OK)
        sim_fail(sim, "codec", "node %u refuses a message of type %s: %s", host->id,
                 wire_type_name(envelope->type), torc_status_text(status));
    if (status == TORC_OK && head->from < SIM_NODES_MAX && envelope->type != WIRE_TYPE_INIT &&
        cluster_map_find_node(shard_node_map(host->node), envelope->node) != NULL)
        note_seen(host, head->from, envelope);
    if (envelope->type == WIRE_TYPE_SNAPSHOT)
        check_snapshot_received(sim, host, envelope);
    if (envelope->type == WIRE_TYPE_BACKUP && status == TORC_OK &&
        !recording_has_route(head->route))
        check_hold_asked(sim, host, envelope);
    host_turn_soon(sim, host);
    return status == TORC_OK;
}

struct sim_host *host_leader(struct sim *sim, uint32_t group)
{
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        struct consensus_info info;
        struct sim_host *host = &sim->hosts[i];
        if (host->node != NULL && host->identity != SIM_LEFT_OUT &&
            shard_node_replica_info(host->node, group, &info) && info.serving)
            return host;
    }
    return NULL;
}
