#include "shard/driver/host.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <uv.h>

#include "lib/base/advice.h"
#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/notify.h"
#include "lib/base/process_events.h"
#include "ring/cluster/addresses.h"
#include "lib/monitor/driver/endpoint.h"
#include "lib/net/net.h"
#include "lib/net/tcp.h"
#include "shard/node/health/clock_watch.h"
#include "shard/driver/access_file.h"
#include "shard/driver/answer.h"
#include "shard/driver/busy_beacons.h"
#include "shard/driver/audit.h"
#include "shard/driver/caller.h"
#include "shard/driver/disk.h"
#include "shard/driver/events.h"
#include "shard/driver/identity.h"
#include "shard/driver/older_copy.h"
#include "shard/driver/processors.h"
#include "shard/driver/read_probe.h"
#include "shard/driver/recovery_file.h"
#include "shard/driver/refusal.h"
#include "shard/driver/renewal.h"
#include "shard/driver/storage.h"
#include "shard/driver/stored.h"
#include "shard/node/node.h"
#include "shard/store/state/cache.h"
#include "shard/store/driver/note.h"
#include "shard/store/driver/rocks.h"
#include "lib/wire/dedup.h"

enum {
    HOST_LOOK_SIZE = 4 << 20, /* So many bytes of log or snapshots cause a look at the disk. */
    /* See flush_last_deletes. */
    HOST_FLUSH_SIZE = 16 << 10, /* With less log since the last flush, a flush is not worth it. */
    HOST_QUIET_SIZE = 4 << 10,  /* Heartbeats and clocks log up to this much in an interval. */
    HOST_REST_TIMEOUTS = 10,    /* Election timeouts between two heartbeats of a resting group. */
    HOST_DRAIN_MS = 2000,
    HOST_CLOCK_LOG_MS = 1000, /* Shorter stops of the clock are not logged. */
    HOST_CLOCK_LOG_INTERVAL_MS = 10000,
    HOST_QUEUE_MAX = 65536,
    /* Multi-Paxos sends each entry also to a follower that is paused or far behind. Such a peer may
     * hold up this fraction of memory_other. */
    HOST_QUEUE_SHARE = 4,
    HOST_EXIT_RENEWED = -1,    /* Not an exit status: the process starts the node again. */
    HOST_EXIT_REFUSED = 1,     /* The directory or address is in use, or peers refuse the node. */
    HOST_EXIT_FULL = 73,       /* EX_CANTCREAT of sysexits.h: the disk has no room. */
    HOST_EXIT_DAMAGED = 74,    /* EX_IOERR: the log does not read back. */
    HOST_EXIT_NO_ADDRESS = 75, /* EX_TEMPFAIL: the machine lacks an address to listen on. */
};

struct host {
    struct shard_driver_config *config;
    struct host_storage storage;
    struct shard_disk *disk;
    struct shard_node *node;
    struct net *net;
    struct monitor_endpoint *endpoint;
    struct shard_stored *stored;
    struct monitor_histogram turn_times;
    uv_loop_t loop;
    uv_poll_t disk_poll, readers_poll;
    uv_timer_t wake, facts, drain;
    uv_prepare_t prepare;
    uv_check_t check;
    uint64_t woke_ms; /* When the loop last stopped waiting, by libuv's clock. */
    uv_signal_t terminate, interrupt;
    /* The connections are those of these versions of the map and of the announced addresses. */
    uint64_t map_version, addresses_version;
    bool removed; /* The map does not have this node, and that was logged. */
    struct net_peer *peers[CLUSTER_MAP_NODES_MAX];
    uint32_t peer_nodes[CLUSTER_MAP_NODES_MAX];
    size_t peer_count;
    struct shard_busy_beacons busy_beacons;
    struct net_peer *busy_peers[CLUSTER_MAP_NODES_MAX]; /* These connections get those beacons. */
    size_t busy_peer_count;
    uint64_t busy_since_ms; /* The first message or work since the last turn. 0: none. */
    bool turn_wanted, draining, stopping;
    size_t unmeasured_bytes; /* Logged since the free space of the disk was measured. */
    /* All bytes that were logged: so far, at the last on_facts, at the last flush_last_deletes. */
    uint64_t logged_bytes, logged_before_bytes, flushed_bytes;
    uint64_t measured_snapshot_bytes; /* The counter snapshot_bytes at that time. */
    bool disk_full;                   /* Less was free than needed at the last measurement. */
    uint64_t store_facts_ms;          /* When the node last got them. */
    struct shard_events *events;
    struct shard_access_file *access_file;
    uint32_t map_nodes, map_groups; /* In the map that was logged last. */
    struct shard_processors processors;
    struct shard_read_probe read_probe;
    struct shard_clock_watch clocks;
    struct host_gap {
        uint32_t node; /* Its clock shows the gap. */
        uint64_t noticed_ms, missed_ms;
    } gap;
    uint64_t clock_log_at_ms;   /* The next line about a clock may be logged then. */
    uint32_t given_number;      /* The node starts again with this number. 0: it keeps its own. */
    uint32_t taken_incarnation; /* Not 0: the node starts again with a higher one. */
    int exit_code;
};

/* This clock goes on while the machine sleeps, so leases end meanwhile. */
static uint64_t now_ms(void)
{
    return base_clock_ms(CLOCK_BOOTTIME);
}

/* ---- Settings ---- */

static struct shard_timing timing_of(const struct shard_driver_config *from)
{
    struct shard_timing timing = {.rest_interval_ms =
                                      HOST_REST_TIMEOUTS * from->election_timeout_ms,
                                  .clock_drift_per_mille = 50,
                                  .window_entries_max = 1024,
                                  .window_bytes_max = 16 << 20,
                                  .cache_bytes_max = 2 << 20,
                                  .message_bytes_max = 1 << 20,
                                  .reads_max = 4096};
    struct shard_timing *to = &timing;
    SHARD_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_COPY)
    return timing;
}

static void give_settings(const struct shard_driver_config *from, struct shard_node_config *to)
{
    SHARD_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_COPY, BASE_SETTING_COPY, BASE_SETTING_SKIP)
    to->timing = timing_of(from);
}

static void follow_settings(struct host *host)
{
    struct shard_node_config config = {
        .config_report = shard_stored_follow(host->stored, &host->loop, shard_node_map(host->node),
                                             host->endpoint)};
    give_settings(host->config, &config);
    shard_identity_place(host->config, &config);
    shard_node_reconfigure(host->node, &config);
}

/* ---- Peers ---- */

static struct net_peer *find_peer(const struct host *host, uint32_t node)
{
    for (size_t i = 0; i < host->peer_count; i++) {
        if (host->peer_nodes[i] == node)
            return host->peers[i];
    }
    return NULL;
}

static bool is_among(struct net_peer *const *peers, size_t count, const struct net_peer *peer)
{
    size_t i = 0;
    while (i < count && peers[i] != peer)
        i++;
    return i < count;
}

/* Returns NULL if the node has no address to which anything can connect. */
static struct net_peer *connect_to(struct host *host, const struct cluster_map_node *node)
{
    const char *address = shard_node_address_of(host->node, node);
    if (cluster_address_is_placeholder(address))
        return NULL;
    struct net_peer *peer = net_connect(host->net, address);
    if (peer == NULL)
        base_log(BASE_LOG_ERROR, "peer_address",
                 "node=%u address=\"%s\" why=\"nothing can connect to this address of a node\" "
                 "remedy=\"run `torc-admin node address ID ADDRESS`; or, while no client has "
                 "written anything, `torc-admin init` again with the right address\"",
                 node->id, address);
    else
        net_peer_expect(peer, &shard_node_map(host->node)->cluster, node->id);
    return peer;
}

/* Connects to the present addresses of the map's nodes, and disconnects from all others. */
static void connect_peers(struct host *host, const struct cluster_map *map)
{
    struct net_peer *before[CLUSTER_MAP_NODES_MAX];
    size_t before_count = host->peer_count;
    memcpy(before, host->peers, before_count * sizeof(before[0]));
    host->peer_count = host->busy_peer_count = 0;
    for (uint32_t i = 0; i < map->node_count; i++) {
        const struct cluster_map_node *node = &map->nodes[i];
        struct net_peer *peer = node->id == host->config->node ? NULL : connect_to(host, node);
        if (peer == NULL)
            continue;
        /* The first beacon must not wait for a handshake on a link that is full by then. */
        struct net_peer *bypass =
            shard_node_shares_group(host->node, node->id) ? net_open_bypass(host->net, peer) : NULL;
        if (bypass != NULL && map->feature_level >= CLUSTER_LEVEL_SAFE)
            host->busy_peers[host->busy_peer_count++] = bypass;
        host->peer_nodes[host->peer_count] = node->id;
        /* net_connect returns the same peer for the same address. */
        host->peers[host->peer_count++] = peer;
    }
    for (size_t i = 0; i < before_count; i++) {
        if (!is_among(host->peers, host->peer_count, before[i]) && !is_among(before, i, before[i]))
            net_disconnect(host->net, before[i]);
    }
}

static void log_removal(struct host *host, const struct cluster_map *map)
{
    const struct cluster_map_node *self = cluster_map_find_node(map, (uint32_t)host->config->node);
    bool removed = self == NULL || !cluster_node_has_address(self);
    if (removed && !host->removed)
        base_log(BASE_LOG_ERROR, "removed",
                 "node=%llu why=\"this node was removed from the cluster, or another node has "
                 "replaced it: it never takes part again\" remedy=\"stop it, and delete its data "
                 "directory; to use this machine again, format a new directory, and run "
                 "`torc-admin node add ADDRESS`\"",
                 (unsigned long long)host->config->node);
    host->removed = removed;
}

/* Follows a newer map and newly announced addresses. Tells the store whether the map sends it rows in
 * bulk. */
static void follow_map(struct host *host)
{
    const struct cluster_map *map = shard_node_map(host->node);
    uint64_t addresses_version = shard_node_addresses_version(host->node);
    if (map->version == host->map_version && addresses_version == host->addresses_version)
        return;
    host->map_version = map->version;
    host->addresses_version = addresses_version;
    store_rocks_expect_bulk(host->storage.rocks, shard_node_takes_bulk(host->node));
    connect_peers(host, map);
    log_removal(host, map);
    follow_settings(host);
    /* Every vnode that moves makes a new map, which is not worth a line. */
    bool grown = map->node_count != host->map_nodes || map->group_count != host->map_groups;
    host->map_nodes = map->node_count;
    host->map_groups = map->group_count;
    base_log(grown ? BASE_LOG_INFO : BASE_LOG_DEBUG, "map",
             "node=%llu version=%llu nodes=%u groups=%u", (unsigned long long)host->config->node,
             (unsigned long long)map->version, map->node_count, map->group_count);
}

/* ---- Long turns ---- */

/* The core numbers the other beacons, and is in use. So these have the number 0. */
static void send_busy_beacons(void *context, uint32_t busy_ms)
{
    const struct host *host = context;
    Torc__Wire__Beacon beacon = TORC__WIRE__BEACON__INIT;
    struct shard_answer answer = {.net = host->net, .superblock = host->storage.superblock};
    beacon.delay_ms = busy_ms;
    for (size_t i = 0; i < host->busy_peer_count; i++) {
        answer.peer = host->busy_peers[i];
        shard_answer_send(&answer, WIRE_TYPE_BEACON, &beacon.base);
    }
}

static void lend_net(struct host *host, uint64_t now)
{
    if (host->busy_since_ms == 0)
        host->busy_since_ms = now;
    shard_busy_beacons_lend(&host->busy_beacons, host->busy_since_ms,
                            host->config->election_timeout_ms);
}

/* ---- The turn ---- */

static void stop(struct host *host, int exit_code)
{
    if (host->stopping)
        return;
    host->stopping = true;
    host->exit_code = exit_code;
    uv_stop(&host->loop);
}

static void on_wake(uv_timer_t *timer)
{
    struct host *host = timer->data;
    host->turn_wanted = true;
}

/* Sends message number `index` of the turn. */
static enum torc_status send_to_peer(struct host *host, const struct shard_send *send, size_t index)
{
    struct net_peer *peer = find_peer(host, send->node);
    if (peer != NULL && send->is_beacon)
        peer = net_open_bypass(host->net, peer);
    if (peer == NULL)
        return TORC_NOT_FOUND;
    /* net calls free on this memory, so the node must allocate with malloc. */
    void *large = shard_node_take_message(host->node, index);
    return large != NULL ? net_send_given(host->net, peer, large, send->message.size)
                         : net_send(host->net, peer, send->message);
}

static void send_messages(struct host *host, const struct shard_node_ready *ready)
{
    for (size_t i = 0; i < ready->send_count; i++) {
        const struct shard_send *send = &ready->sends[i];
        enum torc_status status = send->node == 0
                                      ? net_answer(host->net, send->route, send->message)
                                      : send_to_peer(host, send, i);
        /* net drops and counts a message that cannot be sent. Its sender retries. */
        if (status == TORC_NOT_FOUND && send->node == 0)
            shard_node_route_closed(host->node, send->route);
    }
}

/* Logs why the process has to end; if the log is too short, with the batches expected and found. */
static void log_refusal(const struct host *host, const struct shard_node_ready *ready)
{
    char batches[80] = "";
    if (ready->fatal_expected != 0)
        snprintf(batches, sizeof(batches), " expected_batch=%llu found_batch=%llu",
                 (unsigned long long)ready->fatal_expected, (unsigned long long)ready->fatal_found);
    base_log(BASE_LOG_ERROR, "refused", "node=%llu dir=\"%s\"%s why=\"%s\"",
             (unsigned long long)host->config->node, host->config->dir, batches, ready->fatal);
}

/* Ends leases if our monotonic clock has missed time by the clock of a node. Must come before the
 * turn that answers reads under those leases. */
static void watch_clocks(struct host *host, uint32_t node, uint64_t wall_ms, uint64_t now)
{
    uint32_t clock = node == host->config->node ? SHARD_CLOCK_WATCH_OWN : node;
    uint64_t missed_ms = shard_clock_watch(&host->clocks, clock, wall_ms, now);
    if (missed_ms == 0)
        return;
    shard_node_clock_stood(host->node, missed_ms, now);
    /* Pulses that waited during the pause show one gap in many small steps. */
    if (now - host->gap.noticed_ms > HOST_CLOCK_LOG_MS)
        host->gap = (struct host_gap){.node = node, .noticed_ms = now};
    if (host->gap.node == node)
        missed_ms = host->gap.missed_ms += missed_ms;
    /* A short gap may also be a message that travelled faster than all before it. */
    if (missed_ms < HOST_CLOCK_LOG_MS || now < host->clock_log_at_ms)
        return;
    host->clock_log_at_ms = now + HOST_CLOCK_LOG_INTERVAL_MS;
    base_log(BASE_LOG_WARN, "clock_stood",
             "node=%llu missed_ms=%llu by_clock_of=%u why=\"the machine was paused with its "
             "clocks, or the other clock was set forward: leases expire and begin anew\" "
             "remedy=\"none after a single pause; if this is logged again, do not pause this "
             "machine, and have NTP keep the clocks of all nodes in step\"",
             (unsigned long long)host->config->node, (unsigned long long)missed_ms, node);
}

/* Tells the node how much space the disk has. Free space that will soon be used does not count: for the data in RocksDB's memory,
 * the next compaction, and the next segment of the log. */
static void measure_disk(struct host *host)
{
    uint64_t free_bytes, disk_bytes;
    if (!host_storage_free_size(host->config, &free_bytes, &disk_bytes))
        return;
    uint64_t coming_bytes =
        store_rocks_upcoming_size(host->storage.rocks) + host->storage.superblock->segment_size;
    free_bytes -= coming_bytes < free_bytes ? coming_bytes : free_bytes;
    host->unmeasured_bytes = 0;
    host->measured_snapshot_bytes = shard_node_counters(host->node)->snapshot_bytes;
    uint64_t needed_bytes = shard_driver_free_size_min(host->config, disk_bytes);
    /* One entry may open a segment, and cause a flush whose file enlarges the next compaction. */
    uint64_t step_bytes = host->storage.superblock->segment_size +
                          store_rocks_usage(host->storage.rocks).unflushed_bytes;
    shard_node_disk_facts(host->node, disk_bytes, host->storage.disk_id, step_bytes);
    shard_node_disk_room(host->node, free_bytes, needed_bytes);
    bool full = shard_node_disk_is_full(host->node);
    if (full != host->disk_full)
        store_rocks_expect_bulk(host->storage.rocks, shard_node_takes_bulk(host->node));
    shard_events_disk(host->events,
                      (struct shard_disk_space){free_bytes, coming_bytes, needed_bytes}, now_ms());
    host->disk_full = full;
    host->turn_wanted |= full; /* The node may want to hand leadership over. */
}

/* libuv has read its clock when the wait ended, and not since. */
static void on_check(uv_check_t *check)
{
    struct host *host = check->data;
    host->woke_ms = uv_now(&host->loop);
}

/* Needs libuv's clock to be up to date. */
static void tell_busy(struct host *host)
{
    uint64_t busy_ms = uv_now(&host->loop) - host->woke_ms;
    if (busy_ms > 0)
        shard_node_was_busy(host->node, busy_ms, now_ms());
}

/* To the node, a probe is one more fetch. */
static void tell_reads(struct host *host)
{
    struct store_fetcher_stats stats = store_fetcher_stats(host->storage.fetcher);
    if (stats.reading == 0 && shard_node_speed(host->node).wants_read)
        shard_read_probe_start(&host->read_probe, store_rocks_readers(host->storage.rocks),
                               store_directory_state_path(host->storage.directory));
    stats.fetched += host->read_probe.ended_count;
    stats.reading += host->read_probe.is_running;
    shard_node_fetch_facts(host->node, stats);
}

/* The node paces at multiples of the interval, so it gets the facts in the same turn. */
static void tell_store_facts(struct host *host, uint64_t now)
{
    if (now / STORE_INTAKE_INTERVAL_MS == host->store_facts_ms / STORE_INTAKE_INTERVAL_MS)
        return;
    host->store_facts_ms = now;
    const struct store_intake_facts facts = store_rocks_intake_facts(host->storage.rocks);
    shard_node_store_facts(host->node, &facts, now);
    tell_reads(host);
}

static void take_turn(struct host *host)
{
    struct shard_node_ready ready;
    uint64_t now = now_ms(), wall = base_clock_ms(CLOCK_REALTIME);
    uint64_t copied_bytes =
        shard_node_counters(host->node)->snapshot_bytes - host->measured_snapshot_bytes;
    if (host->unmeasured_bytes + copied_bytes >= HOST_LOOK_SIZE)
        measure_disk(host);
    watch_clocks(host, (uint32_t)host->config->node, wall, now);
    tell_store_facts(host, now);
    lend_net(host, now);
    shard_node_work(host->node, now, wall);
    uv_update_time(&host->loop);
    tell_busy(host);
    shard_node_finish_turn(host->node, &ready);
    shard_busy_beacons_take_back(&host->busy_beacons);
    host->busy_since_ms = 0;
    if (ready.note.size > 0 && !shard_recovery_file_write(host->config, ready.note)) {
        stop(host, HOST_EXIT_REFUSED);
        return;
    }
    if (ready.fatal != NULL) {
        if (ready.fatal_expected != 0)
            shard_older_copy_mark(host->config);
        log_refusal(host, &ready);
        stop(host, HOST_EXIT_REFUSED);
        return;
    }
    if (ready.renewal != NULL) {
        base_log(
            BASE_LOG_WARN, "map_given_up",
            "node=%llu why=\"`torc-admin init` gives the cluster another initial configuration\"",
            (unsigned long long)host->config->node);
        stop(host, shard_renewal_note(host->config, ready.renewal) ? HOST_EXIT_RENEWED
                                                                   : HOST_EXIT_REFUSED);
        return;
    }
    host->unmeasured_bytes += ready.log == NULL ? 0 : ready.log->bytes;
    host->logged_bytes += ready.log == NULL ? 0 : ready.log->bytes;
    shard_disk_submit(host->disk, &ready);
    shard_access_file_follow(host->access_file);
    shard_audit_log(host->config->node, &ready);
    follow_map(host);
    send_messages(host, &ready);
    host->given_number = ready.number;
    host->taken_incarnation = ready.taken_incarnation;
    if (ready.number != 0 || ready.taken_incarnation != 0)
        stop(host, host->draining ? 0 : HOST_EXIT_RENEWED);
    uint64_t wait = ready.wake_at_ms > now ? ready.wake_at_ms - now : 0;
    uv_update_time(&host->loop);
    uv_timer_start(&host->wake, on_wake, wait, 0);
    if (host->draining && shard_node_is_drained(host->node))
        stop(host, 0);
}

/* Takes the turn right before the loop waits, when timers and everything that the last poll brought
 * are handled. A check handle would run after the wait, too late for a turn that a timer wants. */
static void on_prepare(uv_prepare_t *prepare)
{
    struct host *host = prepare->data;
    if (host->turn_wanted && !host->stopping) {
        host->turn_wanted = false;
        uint64_t began_ns = uv_hrtime();
        take_turn(host);
        monitor_histogram_add(&host->turn_times, (uv_hrtime() - began_ns) / 1000);
    }
    store_readers_start(store_rocks_readers(host->storage.rocks));
    tell_busy(host);
}

/* ---- Events ---- */

static void write_metrics(void *context, struct monitor_page *page);

/* Only the driver has the log lines. False: the sender may not ask, and the core refuses the message. */
static bool diagnose(struct host *host, const struct access_caller *caller, uint64_t route,
                     const struct wire_envelope *envelope)
{
    const struct store_superblock *superblock = host->storage.superblock;
    enum access_role role = access_caller_role(caller, shard_node_access(host->node));
    if (access_denial(role, envelope, NULL /* body */) != NULL ||
        memcmp(envelope->cluster.bytes, superblock->cluster_id, WIRE_ID_SIZE) != 0 ||
        !wire_envelope_is_for(envelope, superblock->node, superblock->incarnation))
        return false;
    const struct shard_answer answer = {.net = host->net, .superblock = superblock, .route = route};
    if (shard_answer_callers(&answer, envelope->body))
        return true;
    struct base_builder metrics = base_builder_empty(base_allocator_system());
    struct monitor_page page;
    monitor_page_init(&page, base_allocator_system());
    write_metrics(host, &page);
    monitor_page_finish(&page, &metrics);
    shard_answer_diagnostics(&answer, base_builder_bytes(&metrics));
    base_builder_fini(&metrics);
    return true;
}

/* `peer`: the connection of this node on which the message came. NULL: it came along `route`. */
static void receive(struct host *host, uint64_t route, struct net_peer *peer,
                    struct base_bytes message)
{
    struct wire_envelope envelope = {0};
    uint64_t now = now_ms();
    enum torc_status status = wire_envelope_read(message, &envelope);
    if (status == TORC_OK && peer != NULL) {
        net_peer_heard(peer, &envelope);
        /* Otherwise whoever has one peer's address could answer in the name of any other. */
        if (find_peer(host, envelope.node) != peer)
            status = TORC_FOREIGN;
    }
    if (status == TORC_OK) {
        /* A node dials only those who have the cluster key, or nodes that check no keys. */
        const struct access_caller caller =
            peer != NULL ? (struct access_caller){0} : shard_caller_of(host->net, &envelope);
        if (peer == NULL)
            net_sender_note(host->net, &envelope);
        if (envelope.type == WIRE_TYPE_DIAGNOSE && peer == NULL &&
            diagnose(host, &caller, route, &envelope))
            return;
        lend_net(host, now);
        status = shard_node_receive(host->node, &caller, route, peer != NULL, &envelope, now);
        shard_busy_beacons_take_back(&host->busy_beacons);
    }
    if (status == TORC_OK && envelope.node != 0)
        watch_clocks(host, envelope.node, envelope.wall_ms, now);
    if (status == TORC_OK || status == TORC_STALE)
        return;
    shard_events_refused(host->events, status, envelope.node);
    base_log(BASE_LOG_DEBUG, "message_refused", "node=%llu size=%zu why=\"%s\"",
             (unsigned long long)host->config->node, message.size, torc_status_text(status));
}

static void on_request(void *context, uint64_t route, struct base_bytes message)
{
    receive(context, route, NULL, message);
}

static void on_answer(void *context, struct net_peer *peer, struct base_bytes message)
{
    receive(context, 0, peer, message);
}

static bool admits(void *context, const struct net_key *key)
{
    const struct host *host = context;
    return access_record_find_key(shard_node_access(host->node), key->bytes) != NULL;
}

static void on_refused(void *context, const struct net_key *key, const char *address)
{
    const struct host *host = context;
    shard_node_key_refused(host->node, key->bytes, address);
}

static void on_trouble(void *context, const char *address, const char *why)
{
    const struct host *host = context;
    base_log(BASE_LOG_WARN, "peer_unreachable", "node=%llu address=%s why=\"%s\"",
             (unsigned long long)host->config->node, address, why);
}

static void on_net_turn(void *context)
{
    struct host *host = context;
    host->turn_wanted = true;
}

static void on_disk(uv_poll_t *poll, int status, int events)
{
    struct host *host = poll->data;
    TORC_ASSERT(status == 0);
    (void)events;
    if (shard_disk_collect(host->disk, host->node, now_ms()))
        host->turn_wanted = true;
    if (shard_disk_is_full(host->disk))
        stop(host, HOST_EXIT_FULL);
    if (shard_disk_is_damaged(host->disk))
        stop(host, HOST_EXIT_DAMAGED);
}

static void on_readers(uv_poll_t *poll, int status, int events)
{
    struct host *host = poll->data;
    TORC_ASSERT(status == 0);
    (void)events;
    store_readers_collect(store_rocks_readers(host->storage.rocks));
    host->turn_wanted = true;
}

/* Flushes the state on a full disk once clients have stopped writing. Deletes free space only when
 * they are flushed, and nothing else would flush the last of them. */
static void flush_last_deletes(struct host *host)
{
    bool quiet = host->logged_bytes - host->logged_before_bytes <= HOST_QUIET_SIZE;
    host->logged_before_bytes = host->logged_bytes;
    if (!host->disk_full || !quiet || host->logged_bytes - host->flushed_bytes < HOST_FLUSH_SIZE)
        return;
    host->flushed_bytes = host->logged_bytes;
    store_kv_flush(host->storage.kv);
}

static void on_facts(uv_timer_t *timer)
{
    struct host *host = timer->data;
    host_storage_watch(&host->storage, host->node);
    shard_disk_check_log(host->disk, host->config);
    shard_disk_ask_facts(host->disk);
    shard_identity_reload_ports(host->config);
    follow_settings(host);
    measure_disk(host);
    shard_processors_measure(&host->processors);
    shard_node_processors(host->node, host->processors.measured);
    shard_events_look(host->events, now_ms());
    uint64_t compaction_bytes = store_rocks_usage(host->storage.rocks).compaction_pending_bytes;
    shard_node_show_pacing(host->node,
                           shard_events_pacing(host->events, shard_disk_sync_times(host->disk),
                                               host->logged_bytes, compaction_bytes, now_ms()));
    flush_last_deletes(host);
    (void)shard_node_why_not_ready(host->node); /* The node remembers once that it has caught up. */
    uv_update_time(&host->loop);                /* For tell_busy. */
}

static void on_drain_timeout(uv_timer_t *timer)
{
    struct host *host = timer->data;
    base_log(BASE_LOG_WARN, "stop",
             "node=%llu why=\"no other node took over this node's shards in time: clients wait "
             "until new leaders are elected\" remedy=\"none if the whole cluster stops; else "
             "`torc-admin status` shows which nodes are missing or behind: start them\"",
             (unsigned long long)host->config->node);
    stop(host, 0);
}

static void on_signal(uv_signal_t *signal, int number)
{
    struct host *host = signal->data;
    if (host->draining) {
        stop(host, 0);
        return;
    }
    base_log(BASE_LOG_INFO, "stopping", "node=%llu signal=%d",
             (unsigned long long)host->config->node, number);
    host->draining = true;
    shard_node_stop(host->node, now_ms());
    uv_timer_start(&host->drain, on_drain_timeout, HOST_DRAIN_MS, 0);
    host->turn_wanted = true;
    uv_timer_start(&host->wake, on_wake, 0, 0);
}

/* ---- Metrics and health ---- */

static const char *why_not_ready(void *context)
{
    struct host *host = context;
    return host->draining ? "the node is stopping" : shard_node_why_not_ready(host->node);
}

static void write_metrics(void *context, struct monitor_page *page)
{
    struct host *host = context;
    const struct host_storage *storage = &host->storage;
    struct store_rocks_usage usage = store_rocks_usage(storage->rocks);
    struct store_cache_stats cache;
    store_cache_stats(storage->cache, &cache);
    shard_node_metrics(host->node, page);
    monitor_page_add_histogram(page, MONITOR_loop_turn_seconds, NULL, &host->turn_times);
    monitor_page_add_histogram(page, MONITOR_log_sync_seconds, NULL,
                               shard_disk_sync_times(host->disk));
    monitor_page_add(page, MONITOR_state_bytes, usage.files_bytes);
    monitor_page_add(page, MONITOR_compaction_pending_bytes, usage.compaction_pending_bytes);
    monitor_page_add_by(page, MONITOR_cache_lookups_total, "hit", cache.hits);
    monitor_page_add_by(page, MONITOR_cache_lookups_total, "miss", cache.misses);
    monitor_page_add_by(page, MONITOR_memory_bytes, "blocks", usage.blocks_bytes);
    monitor_page_add_by(page, MONITOR_memory_bytes, "rows", cache.bytes);
    monitor_page_add_by(page, MONITOR_memory_bytes, "unflushed", usage.unflushed_bytes);
    monitor_page_add_by(page, MONITOR_memory_bytes, "entries",
                        storage->pool.bytes_used + storage->leader_pool.bytes_used);
}

static bool open_endpoint(struct host *host)
{
    const struct monitor_endpoint_config config = {.listen = host->config->http_listen,
                                                   .public_address = host->config->listen,
                                                   .own_address = net_address(host->net),
                                                   .advertised = host->config->advertise,
                                                   .node = host->config->node,
                                                   .memory_budget = host->config->memory,
                                                   .net = host->net,
                                                   .why_not_ready = why_not_ready,
                                                   .write_metrics = write_metrics,
                                                   .context = host};
    return monitor_endpoint_open(&host->loop, &config, &host->endpoint);
}

/* ---- Life ---- */

/* The replicas of a shard log the same bytes. If their nodes began to count together, they would flush and
 * compact at the same moments, and a majority would be slow at once. A full write buffer also starts a flush,
 * usually after half of flush_bytes. So neighbouring numbers are about a third of that half apart. */
static uint64_t flush_lead_bytes(const struct shard_node_config *config)
{
    return config->flush_bytes / 32 * (config->id * UINT64_C(5) % 16);
}

static bool keeps_row(void *context, struct base_bytes state_key)
{
    return shard_node_keeps_row(context, state_key);
}

/* A sender whose route is forgotten comes back as a new one, without its window of duplicates. */
static_assert((int)NET_ROUTES_MAX >= 4 * (int)SHARD_NODE_REQUESTERS_MAX,
              "peers, tools and refused requesters need routes too");

static bool open_node(struct host *host, const struct cluster_map_witness *witness,
                      struct base_bytes note)
{
    const struct shard_driver_config *config = host->config;
    const struct store_superblock *superblock = host->storage.superblock;
    struct shard_node_config node = {.id = (uint32_t)config->node,
                                     .may_change_id = config->may_change_node,
                                     .witness = *witness,
                                     .incarnation = superblock->incarnation,
                                     .recovered_batch = host->storage.recovered_batch,
                                     .lease_max_ms = superblock->lease_max_ms,
                                     .level = superblock->feature_level,
                                     .note = note,
                                     .memory = config->split,
                                     .leader_pool = &host->storage.leader_pool,
                                     .apply_bytes_max = 256 << 10,
                                     .credit = 4096,
                                     .pending_max = 16384,
                                     .read_batches_max = 2048,
                                     .entries_max = 1,
                                     .entry_bytes_max =
                                         SHARD_LOG_BATCH_SIZE_MAX - STORE_RECORD_HEADER_SIZE,
                                     .has_key = config->keys != NULL,
                                     .checks_keys = net_keys_guard_listener(config->keys),
                                     .restless_groups_max = 32};
    node.refuses_users = !node.checks_keys && !config->insecure;
    node.lineage = base_builder_bytes(&host->storage.lineage.lineage);
    node.seen = base_builder_bytes(&host->storage.lineage.seen);
    give_settings(config, &node);
    node.flush_lead_bytes = flush_lead_bytes(&node);
    shard_identity_place(config, &node);
    memcpy(node.cluster.bytes, superblock->cluster_id, WIRE_ID_SIZE);
    memcpy(node.storage.bytes, superblock->storage_id, WIRE_ID_SIZE);
    /* The seed spreads elections. Storage ids are random, and each start has a new incarnation. */
    node.seed = base_get_le64(superblock->storage_id) + superblock->incarnation;
    const char *text = "";
    enum torc_status status = shard_node_new(&node, host->storage.recovery, host->storage.kv,
                                             &host->storage.pool, base_allocator_system(), now_ms(),
                                             base_clock_ms(CLOCK_REALTIME), &text, &host->node);
    if (status == TORC_DAMAGED)
        shard_refusal_begin(config, text);
    if (status != TORC_OK)
        base_log(BASE_LOG_ERROR, "refused",
                 "node=%llu dir=\"%s\" why=\"%s\" remedy=\"" BASE_ADVICE_LOST "\"",
                 (unsigned long long)config->node, config->dir, text);
    else
        store_cache_keep_written(host->storage.cache, keeps_row, host->node);
    host_storage_recovered(&host->storage);
    return status == TORC_OK;
}

/* A requester that reads must get all answers of a turn, and all that the relay allows it. */
static size_t answers_size_max(const struct host *host)
{
    size_t share = host->config->split.memory_other / HOST_QUEUE_SHARE;
    return share > WIRE_MESSAGE_SIZE_MAX ? share : WIRE_MESSAGE_SIZE_MAX;
}

static bool open_net(struct host *host)
{
    struct net_config config = {.listen = host->config->listen,
                                .keys = host->config->keys,
                                .queue_max = HOST_QUEUE_MAX,
                                .queue_size_max =
                                    host->config->split.memory_other / HOST_QUEUE_SHARE,
                                .answers_size_max = answers_size_max(host),
                                .message_size_max = WIRE_MESSAGE_SIZE_MAX,
                                .insecure = host->config->insecure};
    struct net_callbacks callbacks = {.on_request = on_request,
                                      .on_answer = on_answer,
                                      .on_turn = on_net_turn,
                                      .admits = admits,
                                      .on_refused = on_refused,
                                      .on_key_event = net_key_settings_log,
                                      .context = host};
    char text[NET_TEXT_SIZE], who[32];
    snprintf(who, sizeof(who), "node=%llu", (unsigned long long)host->config->node);
    net_key_settings_rename(who);
    enum torc_status status = net_open(&host->loop, &config, &callbacks, text, &host->net);
    if (status != TORC_OK)
        base_log(BASE_LOG_ERROR, "listen_failed",
                 "node=%llu why=\"%s\" remedy=\"" BASE_ADVICE_LISTEN "%s\"",
                 (unsigned long long)host->config->node, text,
                 status == TORC_LOCKED && shard_node_map(host->node)->version > 0
                     ? "; but if that process is a node that has replaced this one, this node was "
                       "removed from the cluster: delete its data directory"
                     : "");
    else
        net_report_troubles(host->net, on_trouble);
    if (status == TORC_OK && host->config->insecure && !net_keys_guard_listener(config.keys))
        base_log(BASE_LOG_WARN, "insecure",
                 "node=%llu why=\"anybody who can connect to %s can read and write all data\" "
                 "remedy=\"let only trusted machines connect\"",
                 (unsigned long long)host->config->node, host->config->listen);
    return status == TORC_OK;
}

static void open_handles(struct host *host)
{
    uv_loop_t *loop = &host->loop;
    uv_poll_init(loop, &host->disk_poll, store_thread_fd(host->storage.thread));
    uv_poll_init(loop, &host->readers_poll,
                 store_readers_fd(store_rocks_readers(host->storage.rocks)));
    uv_timer_init(loop, &host->wake);
    uv_timer_init(loop, &host->facts);
    uv_timer_init(loop, &host->drain);
    uv_prepare_init(loop, &host->prepare);
    uv_check_init(loop, &host->check);
    uv_signal_init(loop, &host->terminate);
    uv_signal_init(loop, &host->interrupt);
    host->disk_poll.data = host->readers_poll.data = host->wake.data = host->facts.data = host;
    host->drain.data = host->prepare.data = host->check.data = host;
    host->terminate.data = host->interrupt.data = host;
    uv_poll_start(&host->disk_poll, UV_READABLE, on_disk);
    uv_poll_start(&host->readers_poll, UV_READABLE, on_readers);
    /* libuv runs the prepare handle that was started last first. So net's own one runs after the
     * turn, and sends what the turn has queued. */
    uv_prepare_start(&host->prepare, on_prepare);
    uv_check_start(&host->check, on_check);
    uv_update_time(loop);
    host->woke_ms = uv_now(loop);
    uv_timer_start(&host->wake, on_wake, 0, 0);
    uv_timer_start(&host->facts, on_facts, 0, BASE_LOOK_INTERVAL_MS);
    uv_signal_start(&host->terminate, on_signal, SIGTERM);
    uv_signal_start(&host->interrupt, on_signal, SIGINT);
}

static void on_net_closed(void *context)
{
    struct host *host = context;
    host->net = NULL;
}

static void close_handle(uv_handle_t *handle, void *context)
{
    (void)context;
    if (!uv_is_closing(handle))
        uv_close(handle, NULL);
}

/* Closes the handle if it is one of the host's own. */
static void close_own_handle(uv_handle_t *handle, void *host)
{
    if (handle->data == host)
        close_handle(handle, NULL);
}

/* Leaves the storage open, so that the directory stays locked. */
static void close_node(struct host *host)
{
    /* The loop runs again below. A timer that is due by then would use the freed endpoint. */
    uv_walk(&host->loop, close_own_handle, host);
    monitor_endpoint_close(host->endpoint);
    if (host->net != NULL) {
        net_close(host->net, on_net_closed, host);
        while (host->net != NULL)
            uv_run(&host->loop, UV_RUN_NOWAIT);
    }
    uv_walk(&host->loop, close_handle, NULL);
    uv_run(&host->loop, UV_RUN_DEFAULT);
    uv_loop_close(&host->loop);
    struct store_request *stopped = host_storage_stop(&host->storage);
    if (host->disk != NULL)
        shard_disk_free(host->disk, stopped);
    shard_events_free(host->events);
    shard_access_file_free(host->access_file);
    shard_node_free(host->node);
}

/* Starts the node and runs it to its end. Returns the exit status, or less than 0 if the process
 * has to start the node again. `witness` lasts from one start to the next: a node that restarts for a
 * number must not forget that its cluster exists. */
static int run_once(struct shard_driver_config *config, struct shard_stored *stored,
                    struct cluster_map_witness *witness, struct base_bytes note)
{
    shard_stored_load(stored);
    if (shard_refusal_is_due(config))
        return shard_refusal_run(config);
    struct host host = {.config = config, .stored = stored, .exit_code = HOST_EXIT_REFUSED};
    uv_loop_init(&host.loop);
    if (host_storage_open(&host.storage, config) && open_node(&host, witness, note) &&
        open_net(&host) && open_endpoint(&host)) {
        host.logged_bytes = HOST_FLUSH_SIZE; /* The start may have replayed deletes: flush them. */
        host.disk =
            shard_disk_new(host.storage.thread, &host.storage.pool, base_allocator_system());
        host.events = shard_events_new(host.node, (uint32_t)config->node, config->dir);
        host.access_file = shard_access_file_open(&host.loop, config, host.node);
        open_handles(&host);
        base_log(BASE_LOG_INFO, "started", "node=%llu incarnation=%u listen=%s batch=%llu",
                 (unsigned long long)config->node, host.storage.superblock->incarnation,
                 net_address(host.net), (unsigned long long)host.storage.recovered_batch);
        if (config->node == 0)
            base_log(
                BASE_LOG_INFO, "no_number",
                "node=0 why=\"the data directory is new\" remedy=\"run `torc-admin init` for a "
                "new cluster, else `grow` or `replace`\"");
        base_notify_started();
        follow_map(&host);
        host.busy_beacons =
            (struct shard_busy_beacons){.send = send_busy_beacons, .context = &host};
        shard_busy_beacons_start(&host.busy_beacons, config->election_timeout_ms);
        uv_run(&host.loop, UV_RUN_DEFAULT);
        shard_busy_beacons_stop(&host.busy_beacons);
        shard_lineage_files_finish(&host.storage.lineage, host.node);
        *witness = host.given_number != 0 ? shard_node_map(host.node)->witness
                                          : (struct cluster_map_witness){0};
        if (host.draining)
            shard_events_look(host.events, now_ms());
        if (host.given_number == 0 && host.taken_incarnation == 0)
            base_log(BASE_LOG_INFO, "stopped", "node=%llu status=%d",
                     (unsigned long long)config->node, host.exit_code);
    }
    if (host.storage.full) /* A supervisor may start the node again: there may be room by then. */
        host.exit_code = HOST_EXIT_FULL;
    close_node(&host);
    if (host.given_number != 0 &&
        !shard_identity_store(config, host.storage.directory, host.given_number))
        host.exit_code = HOST_EXIT_REFUSED;
    if (host.taken_incarnation != 0 &&
        !shard_identity_skip_incarnations(config, host.storage.directory, host.taken_incarnation))
        host.exit_code = HOST_EXIT_REFUSED;
    host_storage_close(&host.storage);
    return host.exit_code;
}

/* An address may arrive after a boot has started the node, so a supervisor should try again. */
static bool lacks_address(const struct shard_driver_config *config)
{
    const struct {
        const char *name, *address;
    } settings[] = {{"listen", config->listen}, {"http.listen", config->http_listen}};
    for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
        if (settings[i].address == NULL || !net_tcp_address_is_missing(settings[i].address))
            continue;
        base_log(
            BASE_LOG_ERROR, "listen_failed",
            "node=%llu why=\"cannot listen on %s: this machine does not have that IP address\" "
            "remedy=\"start the node again when the address is there, as its systemd unit does, "
            "or correct the setting %s\"",
            (unsigned long long)config->node, settings[i].address, settings[i].name);
        return true;
    }
    return false;
}

int shard_host_run(struct shard_driver_config *config)
{
    struct cluster_map_witness witness = {0};
    struct shard_stored *stored = shard_stored_new(config);
    int exit_code;
    do {
        /* A lost node ends here, before a rebuild could empty its directory. */
        struct base_bytes note;
        if (shard_older_copy_refuses(config) || !shard_renewal_finish(config) ||
            !shard_recovery_file_read(config, &note)) {
            exit_code = HOST_EXIT_REFUSED;
            break;
        }
        /* The first check saves each futile start the replay of the log. The address may also go during a replay. */
        exit_code =
            lacks_address(config) ? HOST_EXIT_NO_ADDRESS : run_once(config, stored, &witness, note);
        if (exit_code == HOST_EXIT_REFUSED && lacks_address(config))
            exit_code = HOST_EXIT_NO_ADDRESS;
        store_note_free(note);
    } while (exit_code < 0);
    shard_stored_free(stored);
    return exit_code;
}
